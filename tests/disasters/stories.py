"""Disasters that must never be left to chance. Each plays its steps, and returns cases: the directories for `recover`,
and words that its report must have."""

import files
from world import Wrong, attempts


def lag(world, name):
    """The other members acknowledge writes without this one."""
    world.write_with_all()
    world.kill(name)
    world.write()


def lose_beginning(world):
    """Only the newest entries and revisions are left, and their term is high."""
    for _ in range(3):
        world.restart_all()
    while len(world.cluster.acknowledged) < 40:
        world.write()
    world.write_with_all()
    world.compact()
    world.write_with_all()
    world.stop_all()
    for directory in world.cluster.members.values():
        directory.purged = files.purge(directory.path)


def directory_from_before_a_restore(world):
    world.save_backup()
    lose_beginning(world)
    old = list(world.cluster.members.values())
    world.restore_backup()
    new = list(world.cluster.members.values())
    return [([*new, old[0]], "Nothing was written"), ([new[0], *old], "Nothing was written")]


def member_that_was_away_for_long(world):
    away, *others = world.cluster.members.values()
    world.kill(away.name)
    del world.cluster.members[away.name]
    lose_beginning(world)
    return [([away, *others], "To go on with the history of"), ([away, others[0]], "Nothing was written")]


def emptied_member(world):
    behind = world.cluster.members["m1"]
    lag(world, "m1")
    world.stop_all()
    emptied = world.start_empty(world.cluster.members["m2"])
    return [([behind, emptied], "does not count, because it has no request")]


def emptied_member_that_has_voted(world):
    ((directories, _),) = emptied_member(world)
    del world.cluster.members["m3"]
    world.start_majority()
    if not any(world.put("m2", limit) for limit in attempts()):
        raise Wrong("a majority does not accept writes")
    return [(directories, "So the member has lost its data and gone on")]


def forced_member_that_lagged(world):
    behind, *others = world.cluster.members.values()
    lag(world, behind.name)
    world.force(behind)
    return [([behind, *others], "went on by --force-new-cluster"), ([behind], "before a start with --force-new")]


def member_under_a_floor(world):
    """Only the files that it has set aside have the last writes."""
    if world.site.etcd:
        return []
    behind, damaged, donor = world.cluster.members.values()
    lag(world, behind.name)
    world.stop_all()
    files.lose_database(damaged.path, world.rng)
    first_state = next(record for record in files.records(damaged.path) if record.type == files.STATE)
    files.change_log(damaged.path, world.rng, first_state)
    world.start(behind.name, campaigns=False)
    world.start(donor.name, campaigns=False)
    world.start(damaged.name)
    if not any("is refilling" in world.log_path(damaged.name).read_text() for _ in attempts()):
        raise Wrong("a damaged member is not refilled", world.log_path(damaged.name).read_text()[-1500:])
    world.stop_all()
    return [([behind, damaged], "its member was being refilled")]


STORIES = {
    story.__name__: story
    for story in (
        directory_from_before_a_restore,
        member_that_was_away_for_long,
        emptied_member,
        emptied_member_that_has_voted,
        forced_member_that_lagged,
        member_under_a_floor,
    )
}
