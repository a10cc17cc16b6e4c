"""Kazoo's clients and recipes while the data of their ensemble are replaced by a backup."""

import contextlib
import json
import os
import subprocess
import threading

from kazoo.client import KazooState

import harness
from clients import Record, close, connect, fresh, spawn
from harness import equal, eventually, test

HERE = os.path.dirname(os.path.abspath(__file__))
COMMAND_SECONDS_MAX = 60


def run(*command):
    """Runs a program to its end and returns what it prints; an exit code other than 0 is a failure, with all that it said."""
    done = subprocess.run(command, capture_output=True, text=True, timeout=COMMAND_SECONDS_MAX, check=False)
    if done.returncode:
        raise AssertionError("%s: exit code %d: %s%s" % (" ".join(command), done.returncode, done.stdout, done.stderr))
    return done.stdout


@contextlib.contextmanager
def three():
    """Yields (addresses for clients, addresses for HTTP) of an ensemble of three that this test has to itself."""
    with subprocess.Popen([os.path.join(HERE, "..", "three")], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        yield tuple(process.stdout.readline().strip().split(",") for _ in range(2))
        process.stdin.close()


class Holder:
    """Wants a lock, and wants it anew whenever its session has ended, as Kazoo's manual tells an application to."""

    def __init__(self, hosts, path, name):
        self.client = connect(hosts)
        self.sessions = Record([self.client.client_id[0]])
        self.holds = False
        self._lost = threading.Event()
        self._path, self._name = path, name
        self.client.add_listener(self._heard)
        spawn(self._work)

    def _heard(self, state):
        if state == KazooState.LOST:
            self._lost.set()
        elif state == KazooState.CONNECTED:
            self.sessions.append(self.client.client_id[0])

    def _work(self):
        while True:
            self._lost.clear()
            with self.client.Lock(self._path, self._name):
                self.holds = True
                self._lost.wait()
                self.holds = False


class Scene:
    """An application at work: configuration that is watched, members that are watched, a lock, and somebody who writes."""

    def __init__(self, hosts):
        self.root = harness.unique("restore")
        self.writer, self.watcher = connect(hosts), connect(hosts)
        for name in ("", "/config", "/kids", "/kids/old", "/queue", "/lock", "/ticks"):
            self.writer.create(self.root + name, b"0")
        fresh(self.watcher)
        self.data, self.children = Record(), Record()
        self.watcher.DataWatch(self.root + "/config", lambda data, stat: self.data.append(data))
        self.watcher.ChildrenWatch(self.root + "/kids", lambda children: self.children.append(sorted(children)))
        self.holders = [Holder(hosts, self.root + "/lock", name) for name in ("one", "two")]
        self.ticks = 0
        self._ended = threading.Event()
        self.ticking = spawn(self._tick)

    def _tick(self):
        while not self._ended.is_set():
            self.writer.retry(self.writer.set, self.root + "/ticks", b"%d" % (self.ticks + 1))
            self.ticks += 1

    def queue(self):
        """Adds to a queue; returns the number that the server has given the entry."""
        return int(self.watcher.retry(self.watcher.create, self.root + "/queue/n", sequence=True)[-10:])

    def one_holds(self):
        """Waits until one holds the lock and the other one waits, both with nodes of the sessions that they have now."""
        reader = self.watcher

        def owners():
            names = reader.retry(reader.get_children, self.root + "/lock")
            stats = [reader.retry(reader.exists, self.root + "/lock/" + name) for name in names]
            return sorted(stat.ephemeralOwner for stat in stats if stat)

        eventually(lambda: owners() == sorted(h.client.client_id[0] for h in self.holders if h.client.client_id), "a node for each that wants the lock")
        eventually(lambda: sum(h.holds for h in self.holders) == 1, "one that holds the lock")

    def survives(self, restore):
        """Changes everything that is watched, lets `restore` take it back, and looks how all go on by themselves."""
        entry = self.queue()
        before = [h.sessions[-1] for h in self.holders]
        fresh(self.writer).set(self.root + "/config", b"a mistake")
        self.writer.delete(self.root + "/kids/old")
        self.writer.create(self.root + "/kids/new")
        eventually(lambda: self.data[-1] == b"a mistake" and self.children[-1] == ["new"], "the watches of the mistake")
        restore()
        eventually(lambda: self.data[-1] == b"0", "the watched data are those of the backup; last seen: %r" % self.data[-1:])
        eventually(lambda: self.children[-1] == ["old"], "the watched children are those of the backup")
        for holder, session in zip(self.holders, before):
            eventually(lambda h=holder, s=session: h.sessions[-1] != s, "a new session")
        self.one_holds()
        equal(self.queue() > entry, True, "the next entry has a new number")
        ticks = self.ticks
        eventually(lambda: self.ticks > ticks + 10 or self.ticking.done(), "writing goes on")
        # The watches work in the new session, too.
        self.writer.retry(self.writer.set, self.root + "/config", b"later")
        eventually(lambda: self.data[-1] == b"later", "the next change of the watched data")

    def close(self):
        """Ends the clients, and fails if a write did."""
        self._ended.set()
        self.ticking.result(30)
        equal(int(fresh(self.writer).get(self.root + "/ticks")[0]), self.ticks, "the last write")
        for client in (self.writer, self.watcher, *(h.client for h in self.holders)):
            close(client)


@test(needs=("troupe",))
def restore_of_a_running_ensemble():
    """`troupe backup restore` as an operator types it, and then ZooKeeper's commands over HTTP, which scripts give to each server."""
    with three() as (hosts, https):
        binary, file = os.environ["INTEROP_BINARY"], os.path.join(os.environ["INTEROP_TMP"], "kazoo.backup")
        where = ("--server", ",".join(hosts), "--admin", https[0])
        scene = Scene(",".join(hosts))
        scene.one_holds()
        run(binary, "backup", "save", file, *where)
        scene.survives(lambda: run(binary, "backup", "restore", file, "--yes", *where))

        # The way of ZooKeeper's own manual.
        scene.writer.set(scene.root + "/config", b"0")
        curl = ("curl", "-sS", "--fail-with-body", "-H", "Authorization: digest super:secret")
        run(*curl, "-o", file, "http://%s/commands/snapshot?streaming=true" % https[1])

        def each():
            answers = [
                json.loads(run(*curl, "-H", "Content-Type: application/octet-stream", "--data-binary", "@" + file, "http://%s/commands/restore" % address))
                for address in https
            ]
            equal([answer["error"] for answer in answers], [None] * 3, "errors")
            equal(len({answer["last_zxid"] for answer in answers}), 1, "states that were restored")

        scene.survives(each)
        scene.close()
