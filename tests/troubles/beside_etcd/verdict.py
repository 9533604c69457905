"""Compares the records of the two sides (side.py)."""


def served_well(client):
    return client["Requests"] > 0 and not client["Errors"] and client["Slowest"] <= client["Timeout"] / 2


def describe(client):
    errors = "".join(f"; {e['Count']} times from {e['First']:.1f} s: {text}" for text, e in client["Errors"].items())
    return f"{client['Requests']} requests, the slowest {client['Slowest']:.2f} s of {client['Timeout']:g} s{errors}"


def failures(etcd, ours):
    """The details of each failure, by a name that is the same if the failure repeats."""
    found = {}
    for name, client in ours["clients"].items():
        if client["Errors"] and name in etcd["clients"] and served_well(theirs := etcd["clients"][name]):
            found[f"an error for the {name}"] = f"etcd: {describe(theirs)}\netcdpp: {describe(client)}"
    for moment, (seconds, taken) in ours["waits"].items():
        their_seconds, they_took = etcd["waits"].get(moment, (0, False))
        if they_took and seconds > 2 * their_seconds + 2:
            wait = f"{seconds:.1f} s" if taken else f"none within {seconds:.1f} s"
            found[f"a long wait for writes after {moment}"] = f"etcd: {their_seconds:.1f} s\netcdpp: {wait}"
    if ours["end"]:
        how, details = ours["end"]
        # If etcd's members lag too, the scenario has left them too little time.
        if how == "differ" or not etcd["end"]:
            found[f"members that {how} at the end"] = details
    return found


def compared(etcd, ours):
    """How many clients and waits could have failed."""
    clients = sum(served_well(client) for name, client in etcd["clients"].items() if name in ours["clients"])
    return clients, sum(taken for moment, (_, taken) in etcd["waits"].items() if moment in ours["waits"])
