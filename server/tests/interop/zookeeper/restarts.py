"""Stop and start: Troupe takes up the folders that ZooKeeper has left, at the same addresses."""

from harness import test
from servers import successors, troupe, zookeepers
from work import at_work


def taken_up(release, count):
    """Clients at work come back with their sessions, and nothing is missing."""
    old = zookeepers("restart-%s-%d" % (release, count), release, count)
    with old, successors(old) as new:
        old.start().ready()
        with at_work(release, old.hosts, old.hosts) as work:
            work.goes_on()
            old.stop()
            new.start().ready()


@test(needs=("troupe",))
def lone_3_8_is_taken_up():
    taken_up("3.8", 1)


@test(needs=("troupe",), slow=True)
def lone_3_4_is_taken_up():
    taken_up("3.4", 1)


@test(needs=("troupe",), slow=True)
def ensemble_3_4_is_taken_up():
    taken_up("3.4", 3)


@test(needs=("troupe",), slow=True)
def ensemble_3_8_is_taken_up():
    taken_up("3.8", 3)


@test(needs=("troupe",), slow=True)
def ensemble_3_9_is_taken_up():
    taken_up("3.9", 3)


@test(needs=("troupe",), slow=True)
def lone_3_10_is_taken_up():
    taken_up("3.10", 1)


@test(needs=("troupe",), slow=True)
def ensemble_3_10_is_taken_up():
    taken_up("3.10", 3)
