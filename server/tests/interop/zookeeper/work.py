"""Applications at work on the data that move. What they were told must hold, whichever server told them."""

import contextlib
import os
import subprocess
import threading
import time

from kazoo.client import KazooState
from kazoo.exceptions import KazooException, NodeExistsError

import harness
from chaos import Room, add_one
from clients import Record, close, connect, fresh, spawn
from harness import equal, eventually
from servers import JAVA

# Long enough for three servers of Java to start on a busy machine.
SESSION_SECONDS = 60
# Between the requests of one client, so that servers and clients share the processors.
PAUSE_SECONDS = 0.004


class Side:
    """The clients that know one list of addresses."""

    def __init__(self, hosts):
        self.hosts, self.breaks, self.lost = hosts, Record(), Record()
        self.made, self.unsure = Record(), Record()
        self.writer, self.locker, self.idle = (self._connect(first) for first in range(3))
        self.sessions = [client.client_id[0] for client in self.clients]

    @property
    def clients(self):
        return self.writer, self.locker, self.idle

    def _connect(self, first):
        """Each client begins with another address."""
        hosts = self.hosts.split(",")
        first %= len(hosts)
        endless = {"max_tries": -1, "delay": 0.05, "backoff": 1, "max_delay": 0.2}
        client = connect(",".join(hosts[first:] + hosts[:first]), timeout=SESSION_SECONDS, command_retry=endless, randomize_hosts=False)

        def heard(state):
            if state == KazooState.SUSPENDED:
                self.breaks.append(time.monotonic())
            elif state == KazooState.LOST:
                self.lost.append(time.monotonic())

        client.add_listener(heard)
        return client


class Work:
    """Clients of each side write, hold ephemeral nodes and take turns at one lock until `finish`."""

    def __init__(self, *hosts):
        self.root, self._ended, self._room = harness.unique("move"), threading.Event(), Room(1)
        self.sides = [Side(side) for side in hosts]
        first = self.sides[0].writer
        for name in ("", "/writes", "/idle", "/lock"):
            first.create(self.root + name, b"")
        first.create(self.root + "/number", b"0")
        for number, side in enumerate(self.sides):
            for client in side.clients:
                fresh(client)
            side.idle.create("%s/idle/%d" % (self.root, number), b"", ephemeral=True)
        self._running = [spawn(work, n, side) for n, side in enumerate(self.sides) for work in (self._write, self._lock)]

    def _write(self, number, side):
        count = 0
        while not self._ended.wait(PAUSE_SECONDS):
            count += 1
            name = "w%d-%d-" % (number, count)
            try:
                side.made.append(side.writer.create("%s/writes/%s" % (self.root, name), sequence=True).rpartition("/")[2])
            except KazooException:
                side.unsure.append(name)

    def _lock(self, _, side):
        lock = side.locker.Lock(self.root + "/lock")
        while not self._ended.wait(PAUSE_SECONDS):
            with lock, self._room:
                fresh(side.locker)
                add_one(side.locker, self.root + "/number")

    def goes_on(self, count=20):
        """Waits until a client of each side has got so many answers more, and the lock has changed hands."""
        before, turns = [len(side.made) for side in self.sides], self._room.turns
        for side, had in zip(self.sides, before):
            eventually(lambda s=side, h=had: len(s.made) > h + count or self._failed(), "writes at %s" % side.hosts, SESSION_SECONDS)
        eventually(lambda: self._room.turns > turns + 2 or self._failed(), "turns at the lock", SESSION_SECONDS)
        return self

    def _failed(self):
        for running in self._running:
            if running.done():
                running.result()
        return False

    def unbroken(self):
        """Fails if a client of the first side has ever lost its connection."""
        equal(list(self.sides[0].breaks), [], "connections that broke at %s" % self.sides[0].hosts)

    def finish(self):
        """Ends the work and compares what is there with what the clients were told."""
        self._ended.set()
        for running in self._running:
            running.result(40)
        reader = self.sides[0].writer
        there = set(reader.retry(lambda: fresh(reader).get_children(self.root + "/writes")))
        made = {name for side in self.sides for name in side.made}
        equal(made - there, set(), "acknowledged nodes that are missing")
        unsure = {name for side in self.sides for name in side.unsure}
        equal({name[:-10] for name in there - made} - unsure, set(), "nodes that nobody has made")
        equal(len({name[-10:] for name in there}), len(there), "different sequence numbers")
        equal(int(reader.retry(reader.get, self.root + "/number")[0]), self._room.turns, "increments under the lock")
        for number, side in enumerate(self.sides):
            equal(len(side.lost), 0, "sessions that were lost at %s" % side.hosts)
            equal([client.client_id[0] for client in side.clients], side.sessions, "sessions")
            stat = reader.retry(reader.exists, "%s/idle/%d" % (self.root, number))
            equal(stat and stat.ephemeralOwner, side.idle.client_id[0], "owner of an ephemeral node")

    def close(self):
        """Ends the clients in whatever state they are."""
        self._ended.set()
        for side in self.sides:
            for client in side.clients:
                close(client)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()


class Curator:
    """Curator's recipes and ZooKeeper's own Java client at work in a process of their own; apps/Apps.java tells what they do.
    Curator 5 wants ZooKeeper 3.5 or later."""

    def __init__(self, *hosts):
        path = os.environ.get("INTEROP_CURATOR")
        if not path:
            raise harness.Skip("Curator can't be had here")
        command = (*JAVA, "-cp", path, "apps.Apps", *hosts)
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def ready(self):
        """Waits until every recipe is at work."""
        self._answer("ready")
        return self

    def finish(self):
        """Lets it compare what is there with what the recipes were told."""
        self._process.stdin.write("finish\n")
        self._process.stdin.flush()
        self._answer("well")

    def _answer(self, want):
        line = self._process.stdout.readline()
        if line.strip() != want:
            self._process.kill()
            raise AssertionError("the recipes of Curator: " + line + self._process.stdout.read())

    def __enter__(self):
        return self

    def __exit__(self, *_):
        with contextlib.suppress(OSError):
            self._process.stdin.close()
        self._process.kill()
        self._process.wait()


@contextlib.contextmanager
def at_work(release, *hosts):
    """Yields Work for each connection string, with Curator beside it where the release can do that; what is wrong at the end fails the test."""
    with Work(*hosts) as work, contextlib.ExitStack() as stack:
        curator = stack.enter_context(Curator(*hosts)).ready() if release != "3.4" else None
        yield work
        work.goes_on().finish()
        if curator:
            curator.finish()
