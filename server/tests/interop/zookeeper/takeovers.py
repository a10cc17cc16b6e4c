"""Follow and take over: Troupe is ZooKeeper's observer, serves clients meanwhile, and goes on when ZooKeeper has ended."""

import contextlib
import re
import signal

from harness import equal, eventually, test
from servers import PIDS, ask, run, troupe, troupes, zookeepers
from work import at_work

# Takes a step of `troupe takeover` with a ZooKeeper of this test.
HOOK = 'kill -$SIGNAL "$(cat %s/"${MEMBER_CLIENT##*:}")"' % PIDS


@contextlib.contextmanager
def following(name, release="3.8", settings=""):
    """Yields (ZooKeepers, servers of Troupe that follow them)."""
    with zookeepers(name, release, settings=settings) as old:
        with troupes(name + "-new", settings=settings + "followZookeeper=%s\n" % ",".join(server.quorum for server in old)) as new:
            old.start().ready()
            new.start().ready()
            yield old, new


@contextlib.contextmanager
def followed(name, release="3.8", know=("new", "old,new")):
    """Yields both, and clients at work. `know` says whom the clients of each side know, and where they begin: the old servers, the new ones."""
    with following(name, release) as (old, new):
        with at_work(release, *(side.replace("old", old.hosts).replace("new", new.hosts) for side in know)) as work:
            yield old, new, work.goes_on()


def take_over(old, new, trouble="", code=0):
    """Runs the command with a hook, as an operator's script would; `trouble` is one more command for the shell of each step."""
    where = ("takeover", "--server", new.hosts, "--admin", new[0].http, "--zookeeper", old.hosts, "--force")
    if any(server.mode() == "leader" for server in old):
        eventually(lambda: run(*where, "--dry-run").returncode == 0, "troupe takeover --dry-run is content", 60)
    return troupe(*where, "--yes", "--hook", HOOK + trouble, code=code)


def serve_alone(old, new):
    """Nothing is left of ZooKeeper, and one of ours leads."""
    eventually(lambda: not any(server.runs() for server in old), "the end of ZooKeeper")
    equal(sorted(server.mode() for server in new if server.runs()), ["follower"] * (sum(server.runs() for server in new) - 1) + ["leader"], "roles")


def under_load(release):
    """Clients of Troupe keep their connections all the time, those of ZooKeeper come over, and all have what they had."""
    with followed("takeover-" + release, release) as (old, new, work):
        take_over(old, new)
        serve_alone(old, new)
        work.goes_on().unbroken()


@test(needs=("troupe",))
def takeover_3_8():
    under_load("3.8")


@test(needs=("troupe",), slow=True)
def takeover_3_4():
    under_load("3.4")


@test(needs=("troupe",), slow=True)
def takeover_3_9():
    under_load("3.9")


@test(needs=("troupe",), slow=True)
def takeover_3_10():
    under_load("3.10")


@test(needs=("troupe",), slow=True)
def leaders_of_zookeeper_go():
    """Killed or cut off: Troupe's clients see a pause, no more."""
    with followed("leaders") as (old, new, work):
        leader = old.leader()
        leader.kill()
        work.goes_on()
        leader.start().ready()
        leader = old.leader()
        leader.freeze()
        eventually(lambda: any(server.mode() == "leader" for server in old if server is not leader), "another leader")
        work.goes_on()
        leader.thaw()
        leader.ready()
        work.goes_on().unbroken()
        take_over(old, new)


@test(needs=("troupe",), slow=True)
def members_of_troupe_go():
    """Killed or cut off while they follow: they come back by themselves, and their clients go to others meanwhile."""
    with followed("members") as (old, new, work):
        new[0].kill()
        work.goes_on()
        new[0].start().ready()
        work.goes_on()
        new[1].freeze()
        leader = old.leader()
        eventually(lambda: "zk_synced_observers\t2\n" in ask(leader.address, "mntr"), "ZooKeeper has lost an observer")
        new[1].thaw()
        eventually(lambda: "zk_synced_observers\t3\n" in ask(leader.address, "mntr"), "the observer has come back")
        work.goes_on()
        take_over(old, new)
        serve_alone(old, new)


@test(needs=("troupe",), slow=True)
def takeover_dies_at_each_step():
    """Before the kill ZooKeeper goes on, later the command does when it is run again."""
    with followed("dies") as (old, new, work):
        take_over(old, new, "; [ $STEP != freeze ] || kill -9 $PPID", code=-signal.SIGKILL)
        eventually(lambda: all(server.mode() for server in old), "ZooKeeper goes on")
        work.goes_on()
        take_over(old, new, "; [ $STEP != freeze ] || exit 1", code=1)
        eventually(lambda: all(server.mode() for server in old), "ZooKeeper goes on")
        work.goes_on()
        leader = old.leader()
        take_over(old, new, "; [ $STEP != kill ] || kill -9 $PPID", code=-signal.SIGKILL)
        eventually(lambda: not leader.runs(), "the end of ZooKeeper's leader")
        # The two that are left are a majority.
        old.leader()
        work.goes_on()
        leader = old.leader()
        take_over(old, new, "; [ $STEP != kill ] || [ $MEMBER_CLIENT = %s ] || kill -9 $PPID" % leader.address, code=-signal.SIGKILL)
        take_over(old, new)
        serve_alone(old, new)
        work.goes_on()


def without_one(step, trouble):
    """One of ours is killed or cut off at a step of the take-over, and comes back when all is done."""
    with followed("without-%s-%s" % (step, trouble)) as (old, new, work):
        lost = new[2]
        take_over(old, new, "; [ $STEP != %s ] || kill -%s %d 2>/dev/null; true" % (step, trouble, lost.pid), code=None)
        if any(server.runs() for server in old):
            # Who waits for a silent member may run out of the time that ZooKeeper can be frozen. Then nothing has changed.
            equal(step, "freeze", "step after which ZooKeeper goes on")
            lost.thaw()
            work.goes_on()
            take_over(old, new)
        if trouble == "KILL":
            eventually(lambda: not lost.runs(), "the end of a member")
            work.goes_on()
            lost.start().ready()
        lost.thaw()
        eventually(lambda: lost.mode() in ("follower", "leader"), "the member is back")
        serve_alone(old, new)


@test(needs=("troupe",), slow=True)
def member_dies_in_the_freeze():
    without_one("freeze", "KILL")


@test(needs=("troupe",), slow=True)
def member_dies_at_the_kill():
    without_one("kill", "KILL")


@test(needs=("troupe",), slow=True)
def member_is_cut_off_in_the_freeze():
    without_one("freeze", "STOP")


@test(needs=("troupe",), slow=True)
def member_is_cut_off_at_the_kill():
    without_one("kill", "STOP")


@test(needs=("troupe",), slow=True)
def leader_of_zookeeper_is_cut_off_in_the_freeze():
    """Nobody can tell whether something is under way, so ZooKeeper goes on."""
    with followed("cut") as (old, new, work):
        leader = old.leader()
        take_over(old, new, "; [ $STEP != freeze ] || kill -STOP %d" % leader.pid, code=1)
        leader.thaw()
        eventually(lambda: all(server.mode() for server in old), "ZooKeeper goes on", 60)
        work.goes_on().unbroken()
        take_over(old, new)
        serve_alone(old, new)


def same_data(release):
    """`troupe compare` finds no difference between ZooKeeper and who follows it."""
    with following("same-" + release, release) as (old, new):
        with at_work(release, new.hosts, old.hosts) as work:
            work.goes_on(200)
        troupe("compare", old.hosts, new.hosts, "--rate", "0")


@test(needs=("troupe",), slow=True)
def followers_have_the_same():
    same_data("3.9")


@test(needs=("troupe",), slow=True)
def followers_of_3_10_have_the_same():
    same_data("3.10")


@test(needs=("troupe",), slow=True)
def nobody_looks_back():
    """After the take-over all of ours die at once and start again, beside old ZooKeepers that somebody has started, too. In one's zoo.cfg
    there is no word of them any more."""
    with followed("back", know=("new",)) as (old, new, work):
        take_over(old, new)
        work.goes_on()
        new.kill()
        new[0].configure(lambda text: re.sub("followZookeeper=.*\n", "", text))
        old.start().ready()
        new.start().ready()
        work.goes_on()
        equal(sorted(server.mode() for server in new), ["follower", "follower", "leader"], "roles")
