"""Command lines for etcdctl, most of them made of a command, a selection, an option and an output format.

A line looks as in a shell: `NAME=value` before it is an environment variable, `< text` gives text (with \\n) on standard input, and
`<closed` starts the program without one. `^C` at the end interrupts the program when it prints nothing more.

LIVE and DEAD are the ports of the member and of nobody, FOLDER is a directory for files, and LEASE is the lease that was granted last.
Lines run in their order on one new member, so a line may use what those before it wrote."""

FORMATS = ("simple", "json", "fields", "table", "protobuf")
ALL_FORMATS = (*FORMATS, "bogus")


def in_formats(lines, formats=ALL_FORMATS):
    return [f"{line} -w {form}" for line in lines for form in formats]


def combined(*parts):
    """Every line that takes one word from each part."""
    lines = [""]
    for part in parts:
        lines = [" ".join(filter(None, (line, word))) for line in lines for word in part]
    return lines


def split(text):
    return [line for line in text.strip().splitlines() if line]


# Keys with versions, a lease, an empty value, and bytes that need quotes.
FILL = split(r"""
put k1 one
put k1 two
put k2 b
put k3 'a "b"'
put k3/x ''
put k4 < line\nline\n
put k5 ü
put zz last
lease grant 7000
put k6 leased --lease=LEASE
del k5
""")

SELECTIONS = ("k1", "k1 k4", "k --prefix", "k3 --from-key", "'' --prefix", "nothing", "k9 k1")
GET_OPTIONS = ("", "--keys-only", "--limit 2", "--sort-by MODIFY --order DESCEND", "--rev 5", "--rev 1", "--print-value-only", "--count-only", "--consistency s",
               "--stream", "--hex", "--hex --keys-only --limit 1", "--min-mod-rev 5", "--max-create-rev 4")

READS = [
    *combined(["get"], SELECTIONS, GET_OPTIONS, ["", "-w json"]),
    *combined(["get k --prefix", "get k1"], GET_OPTIONS, ["-w fields", "-w protobuf", "-w table"]),
    *combined(["get k --prefix --keys-only"], ["--sort-by CREATE", "--sort-by KEY", "--sort-by MODIFY", "--sort-by VALUE", "--sort-by VERSION --limit 3", "--sort-by version"],
              ["", "--order ASCEND", "--order DESCEND", "--order descend"]),
    *split(r"""
get
get a b c
get a --nosuch
get k --prefix --from-key
get k k4 --prefix
get k1 --keys-only --count-only
get k1 --rev 99999
get k1 --limit x
get k1 --order up
get k1 --sort-by name
get k1 --consistency eventual
ETCDCTL_WRITE_OUT=json get k1
ETCDCTL_WRITE_OUT=json get k1 -w simple
ETCDCTL_WRITE_OUT=nonsense get k1
ETCDCTL_HEX=true get k1
ETCDCTL_HEX=maybe get k1
ETCDCTL_API=3 get k1
ETCDCTL_NOSUCH=1 get k1
ETCDCTL_COMMAND_TIMEOUT=3s get k1
ETCDCTL_COMMAND_TIMEOUT=soon get k1
ETCDCTL_ENDPOINTS=127.0.0.1:LIVE get k1
ETCDCTL_ENDPOINTS=127.0.0.1:DEAD,127.0.0.1:LIVE get k1
ETCDCTL_ENDPOINTS=127.0.0.1:LIVE get k1 --endpoints 127.0.0.1:LIVE
ETCDCTL_DIAL_TIMEOUT=1s ETCDCTL_KEEPALIVE_TIME=3s get k1
ETCDCTL_DEBUG=true version
ETCDCTL_WATCH_KEY=k1 get k2
""")]

WRITES = [
    *in_formats(["put p1 v", "put p1 w --prev-kv", "put p1 --ignore-value --prev-kv", "put p1 x --lease=LEASE --prev-kv", "put p1 y --ignore-lease --prev-kv", "put p2 --hex v --prev-kv"]),
    *in_formats(["del p1 --prev-kv", "del p --prefix --prev-kv", "del nothing"]),
    *split(r"""
put d1 a
put d2 b
put d3 c
put e1 d
del d1 d3 --range --prev-kv
del d --prefix
put d1 a
del d1 --from-key --prev-kv -w fields --hex
put
put a
put a b --lease zz
put a b --lease 123
put a b --ignore-value
put nothing --ignore-value
put nothing b --ignore-lease
put -- -dash -v
get -- -dash
put in < from\nstdin\n
get in -w json
put in <closed
put '' empty
del
del a b c
del a b --prefix
del a --prefix --from-key
del -- -dash
""")]

COMPARES = [f'{target}("k1") {operator} "{value}"'
            for target, value in (("ver", 2), ("version", 1), ("c", 2), ("create", 3), ("m", 3), ("mod", 2), ("val", "two"), ("value", "one"))
            for operator in ("=", "!=", "<", ">")]
TXNS = [
    *(rf"txn < {compare}\n\nget k1\n\nget k2\n\n" for compare in COMPARES),
    *combined(["txn -w"], FORMATS, [r"""< val("k1") = "two"\n\nput t1 a --prev-kv\nget k --prefix --keys-only\ndel k9\n\nget k1\n\n"""]),
    *combined(["txn --hex -w"], FORMATS, [r"""< mod("k1") > "99"\n\nget k1\n\nput t1 'b c' --prev-kv\nget k1 --limit 1\ndel t9 --prev-kv\n\n"""]),
    *split(r"""
txn -i < ver("k1") = "2"\n\nget k1\n\nget k2\n\n
txn --interactive < \n\nget k2\n\n
txn < val("k1") = "two"\nmod("k2") > "1"\n\nput t2 "a\tb"\nput t3 'x "y"'\n\n\n
txn < val("k1") = "two"\nmod("k2") < "1"\n\nput t2 1\n\nget t2\nget t3 --hex\n\n
txn < \nget k1 k4\nget k3 --from-key --count-only\n\n\n
txn < \nput t4 v --lease 123\n\n\n
txn < \nput t4\n\n\n
txn < \nput t4 1\nput t4 2\n\n\n
txn < \ndel t --prefix --prev-kv\n\n\n
txn < val(k1) = "two"\n\n\n\n
txn < val("k1") "two"\n\n\n\n
txn < size("k1") = "3"\n\n\n\n
txn < ver("k1") = "two"\n\n\n\n
txn < val("k1") = "two"\n
txn < \nget k1
txn extra
txn --nosuch
""")]

WATCHES = [
    *combined(["watch"], ["k1", "k1 k4", "k --prefix", "'' --prefix"], ["--rev 2", "--rev 2 --prev-kv", "--rev 5 --hex"], ["^C", "-w json ^C", "-w fields ^C"]),
    *split(r"""
watch k1 --rev 2 -w protobuf ^C
watch k --prefix --rev 2 -w protobuf ^C
watch k1 --rev 2 -w table ^C
watch k1 --rev 2 -w bogus
watch -i < watch nothing\n
--rev 2 get k1
--limit 1 --sort-by MODIFY get k --prefix
--limit 2 get k --prefix --sort-by VALUE
--keys-only=true --order DESCEND get k --prefix
--rev 2 watch k1 ^C
watch -i < bogus\n
watch -i < \n
watch --interactive <closed
watch
watch a b c
watch k1 --
watch k1 k4 --prefix
watch k1 --rev x
watch k1 --nosuch
watch k1 --rev 2 -- sh -c 'echo $ETCD_WATCH_REVISION $ETCD_WATCH_EVENT_TYPE $ETCD_WATCH_KEY $ETCD_WATCH_VALUE' ^C
watch k1 k4 --rev 2 -- sh -c 'exit 3'
watch k1 --rev 2 -- /nosuch/program
ETCDCTL_WATCH_KEY=k1 watch --rev 2 ^C
ETCDCTL_WATCH_KEY=k1 ETCDCTL_WATCH_RANGE_END=k4 watch --rev 2 -w json ^C
ETCDCTL_WATCH_KEY=k1 watch k2 --rev 2
ETCDCTL_WATCH_KEY=k1 watch --rev 2 -- echo changed ^C
ETCDCTL_WATCH_RANGE_END=k4 watch --rev 2
""")]

LEASES = [
    *in_formats(["lease grant 5000", "lease timetolive LEASE", "lease timetolive LEASE --keys", "lease timetolive 123", "lease keep-alive --once LEASE", "lease keep-alive --once 123"]),
    *in_formats(["lease list"]),
    *split(r"""
lease grant 6000
put l1 v --lease=LEASE
put l2 v --lease=LEASE
lease timetolive LEASE --keys
lease timetolive LEASE --keys -w json
lease timetolive LEASE --keys -w fields
lease timetolive LEASE --hex -w json
lease keep-alive LEASE ^C
lease keep-alive LEASE -w json ^C
lease revoke LEASE
lease revoke LEASE
get l --prefix
lease keep-alive LEASE
lease grant 6000
lease revoke LEASE -w json
lease grant 6000
lease revoke LEASE -w fields
lease revoke LEASE -w table
lease grant
lease grant x
lease list extra
lease grant 0
lease revoke
lease revoke zz
lease timetolive
lease timetolive zz
lease keep-alive
lease keep-alive zz
lease nosuch
lease
""")]

MEMBER = [
    *in_formats(["member list", "member list --hex", "endpoint health", "endpoint status", "endpoint hashkv", "endpoint status --hex", "endpoint hashkv --hex", "alarm list", "alarm disarm"]),
    *in_formats(["endpoint health --cluster", "endpoint status --cluster", "endpoint hashkv --cluster", "endpoint hashkv --rev 5"], FORMATS[:4]),
    *in_formats(["downgrade validate 3.6", "move-leader 1", "defrag", "member remove 1", "member promote 1"], FORMATS[:3]),
    *split(r"""
member list --consistency s
member list --consistency x
member list extra
member add
member add m2
member add m2 --peer-urls nowhere
member add m2 http://127.0.0.1:1
member remove
member remove zz
member update 1
member update 1 --peer-urls http://127.0.0.1:1
member promote
member promote zz
member nosuch
endpoint health --endpoints 127.0.0.1:DEAD --command-timeout 300ms
endpoint status --endpoints 127.0.0.1:DEAD --command-timeout 300ms
endpoint hashkv --endpoints 127.0.0.1:DEAD --command-timeout 300ms
endpoint health --endpoints 127.0.0.1:LIVE,127.0.0.1:DEAD --command-timeout 3s -w json
endpoint health --endpoints 127.0.0.1:LIVE,127.0.0.1:DEAD --command-timeout 3s -w table
endpoint status --endpoints 127.0.0.1:LIVE,127.0.0.1:DEAD --command-timeout 3s -w table
endpoint health extra
endpoint hashkv --rev x
endpoint hashkv --rev 99999
endpoint nosuch
defrag --cluster
defrag extra
alarm nosuch
move-leader
move-leader zz
downgrade validate
downgrade validate x
downgrade validate 3.5
downgrade validate 3.7
downgrade enable
downgrade enable x
downgrade cancel
downgrade cancel x
downgrade nosuch
check perf --load huge
check datascale --load huge
check nosuch
make-mirror
make-mirror a b
make-mirror --dest-prefix x --no-dest-prefix 127.0.0.1:DEAD
make-mirror --max-txn-ops x 127.0.0.1:DEAD
version
version -w json
version extra
completion
completion nosuch
completion powershell
compaction
compaction x
compaction 6
compaction 6
compaction 7 --physical
compaction 8 -w json
compaction 99999
get k1 --rev 3
watch k1 --rev 3
watch k1 --rev 3 -w json
watch k --prefix --rev 3 -w fields
endpoint hashkv --rev 3
endpoint hashkv
endpoint hashkv -w json
nosuch
ge k1
g k1
mem list
--nosuch
-w
''
snapshot
snapshot save
snapshot save FOLDER/nosuch/x.db
snapshot save FOLDER/a.db FOLDER/b.db
snapshot save FOLDER/a.db --endpoints 127.0.0.1:LIVE,127.0.0.1:DEAD
snapshot save FOLDER/saved.db
snapshot save FOLDER/saved.db -w json
snapshot nosuch
""")]

HELP = [*split("""
help
help nosuch
help lease nosuch
options
options extra
--help
-h
lease --help
check --help
get --help extra
help lease grant
l
"""), *(f"{command} --help" for command in (
    "put", "get", "del", "txn", "compaction", "watch", "lease grant", "lease revoke", "lease timetolive", "lease list", "lease keep-alive", "member add", "member remove",
    "member update", "member list", "member promote", "endpoint health", "endpoint status", "endpoint hashkv", "alarm list", "alarm disarm", "defrag", "snapshot save",
    "downgrade validate", "downgrade enable", "downgrade cancel", "move-leader", "make-mirror", "check perf", "check datascale", "version", "completion"))]

# For a member whose quota is smaller than one value.
FULL = split(r"""
put small v
put large < LARGE
put small v
get small
del small
alarm list
alarm list -w json
alarm list -w fields
alarm list -w table
alarm list -w protobuf
alarm list --hex
endpoint health
endpoint health -w json
endpoint health -w fields
endpoint health -w table
endpoint status -w json
endpoint status
endpoint status -w fields
lease grant 100
txn < \nput a b\n\n\n
txn < \nget small\n\n\n
compaction 2
defrag
alarm disarm
alarm disarm -w json
alarm list
""")

USERS = split(r"""
auth
user
role nosuch
user add --help
role grant-permission --help
auth enable
auth disable
auth enable x
auth disable x
auth status x
user add
user add :pw
user add ''  --no-password
user add ann:pw:x
user add ann:pw
user add cn:1 --no-password
user add bob --new-user-password 'a b'
user add carl --interactive=false < first second\n
user add dora < pw \npw\n
user add emil < one\ntwo\n
user add emil < \n
user passwd bob --interactive=false < pw\n
user passwd nobody --interactive=false < pw\n
user passwd
user delete
user get
user get nobody
user list x
user grant-role ann
user revoke-role ann
role add
role add ''
role delete
role get
role get nobody
role list x
role add shop
role grant-permission shop read
role grant-permission shop all k
role grant-permission nobody read k
role grant-permission shop read k
role grant-permission shop WRITE a c
role grant-permission shop read c a
role grant-permission shop ReadWrite /shop/ --prefix
role grant-permission shop read z --from-key
role grant-permission shop write '' x
role grant-permission shop read k l --prefix
role grant-permission shop read k l --from-key
role grant-permission shop read k --prefix --from-key
role grant-permission shop read '' --prefix --from-key
role revoke-permission shop
role revoke-permission shop nokey
role add all
role grant-permission all read '' --prefix
user grant-role ann shop
user grant-role bob all
user grant-role bob shop
user revoke-role ann all
""") + in_formats(["auth status", "user list", "role list", "user get bob", "user get bob --detail", "role get shop"]) + [
    f"{line} -w {form}" for form in FORMATS for line in (
        "user add u:p", "role add r", "user grant-role u r", "role grant-permission r read k", "role revoke-permission r k",
        "user revoke-role u r", "role delete r", "user delete u")
] + split(r"""
role revoke-permission shop a c
role revoke-permission shop z --from-key
role revoke-permission all '' --prefix
user add root:pw
auth enable
auth status
user list
get k
watch k
get k --user root:wrong
watch k --user root:wrong
lock l true --user root:wrong
endpoint status --user root:wrong
endpoint health --user root:wrong
defrag --user root:wrong
get k --user cn:1:x
get k --auth-jwt-token nonsense
watch k --auth-jwt-token nonsense
get k --user carl:first
get k --user dora:pw
role get root --user root:pw
user get root --detail --user root --password pw
user list --user bob:pw
user get bob --user bob:pw
put /shop/a 1 --user ann:pw:x
put k 1 --user ann:pw:x
watch other --user bob:pw
watch other --user bob:pw -w json
watch /shop/a --rev 1 --user bob:pw ^C
endpoint health --user bob:pw
lock /shop/l --user bob:pw echo mine
lock other --user bob:pw echo mine
ETCDCTL_USER=root:pw auth disable
get /shop/a --user root:wrong
""")

LOCKS = split(r"""
lock
lock --help
lock l true
lock l echo held < unread
lock l cat < unread
lock l --ttl 0 -- sh -c 'echo $ETCD_LOCK_KEY $ETCD_LOCK_REV; exit 7'
lock l -- sh -c 'kill -TERM $$'
lock l no-such-program
lock l --ttl x
lock l ls -l
lock queue ^C
lock queue -w json ^C
lock queue -w fields ^C
elect
elect --help
elect queue
elect queue a -l
elect queue a b
elect queue me ^C
elect queue me -w json ^C
get '' --prefix
put queue/1 old
elect queue -l ^C
elect queue --listen -w json ^C
elect queue -l -w fields ^C
watch b a
""")

# The id of a lease would change the hash of its keys.
WITHOUT_LEASE = [line for line in FILL if "lease" not in line]
GROUPS = {"reads": FILL + READS, "writes": FILL + WRITES + TXNS, "watches and leases": FILL + WATCHES + LEASES, "member": WITHOUT_LEASE + MEMBER + HELP, "full": FULL,
          "users": USERS, "locks": LOCKS}
