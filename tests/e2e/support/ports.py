"""Ports in the text of a command, a file or an answer."""

import re


def replace_ports(text, replacements):
    """Replaces each port that is a key of `replacements`. A port is a whole number after a colon, so the same digits stay in a
    duration, a hash or a longer port.

    >>> replace_ports("m1:2379 took 3.002379s, and m2:23790 0.2379s", {2379: "LIVE"})
    'm1:LIVE took 3.002379s, and m2:23790 0.2379s'
    >>> replace_ports("m1:2379 m1:2380", {2379: 23801, 2380: 17000})
    'm1:23801 m1:17000'
    """
    names = {str(port): str(name) for port, name in replacements.items()}
    return re.sub(r"(?<=:)\d+", lambda number: names.get(number[0], number[0]), text)
