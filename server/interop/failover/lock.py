"""Recipes on a follower see no state change when the leader is killed.

All clients know only the first member, which is never killed: if it wins an election, it transfers leadership before the next kill.
"""

import contextlib
import logging
import os
import signal
import socket
import subprocess

import harness
from clients import Record, close, connect, spawn
from harness import equal, eventually, run, test

KILLS = 10
MEMBERS = harness.SERVER.split(",")
BINARY, WORK = os.environ["INTEROP_BINARY"], os.environ["INTEROP_TMP"]


def mode(member):
    """Returns the mode that a member reports, or None if it does not serve."""
    host, port = member.split(":")
    with contextlib.suppress(OSError), socket.create_connection((host, int(port)), timeout=30) as connection:
        connection.sendall(b"srvr")
        with connection.makefile() as reply:
            return next((line.split()[1] for line in reply if line.startswith("Mode: ")), None)
    return None


def await_leader(members=MEMBERS):
    """Waits until one of the members leads and the others follow, and returns the leader."""

    def leader():
        modes = [mode(member) for member in members]
        return modes.count("follower") == len(members) - 1 and "leader" in modes and members[modes.index("leader")]

    return eventually(leader, "one of %s leads and the others follow" % members)


def kill_leader(stack):
    """Kills a leader other than the first member, and restarts it when the others have elected a successor."""
    if await_leader() == MEMBERS[0]:
        command = [BINARY, "cli", "--server", MEMBERS[0], "move-leader", "3"]
        subprocess.run(command, env={**os.environ, "TROUPE_AUTH": "digest:super:secret"}, stdout=subprocess.DEVNULL, check=True, timeout=60)
    leader = eventually(lambda: (found := await_leader()) != MEMBERS[0] and found, "the first member follows")
    directory = os.path.join(WORK, "member%d" % (MEMBERS.index(leader) + 1))
    with open(os.path.join(directory, "pid")) as file:
        os.kill(int(file.read()), signal.SIGKILL)
    await_leader([member for member in MEMBERS if member != leader])
    with open(os.path.join(directory, "server.log"), "a") as log:
        process = subprocess.Popen([BINARY, "serve", os.path.join(directory, "zoo.cfg")], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    stack.callback(process.wait)
    stack.callback(process.kill)
    with open(os.path.join(directory, "pid"), "w") as file:
        print(process.pid, file=file)
    await_leader()


class KazooLock:
    """One client holds a lock and writes continuously, while another one waits for the lock."""

    def __init__(self, stack):
        self.states, self.writes = Record(), 0
        holder, waiter = connect(MEMBERS[0], timeout=30), connect(MEMBERS[0], timeout=30)
        for client in holder, waiter:
            stack.callback(close, client)
            client.add_listener(self.states.append)
        self.lock = holder.Lock("/lock", "holder")
        equal(self.lock.acquire(timeout=30), True, "the first client holds the lock")
        self.waiting = spawn(waiter.Lock("/lock", "waiter").acquire)
        eventually(lambda: self.lock.contenders() == ["holder", "waiter"], "the second client waits")
        self.writing = spawn(self._write, holder, holder.create("/kazoo-counter"))

    def _write(self, client, path):
        """Each write expects the version of the previous one, so a lost or repeated write fails."""
        while True:
            client.set(path, b"", version=self.writes)
            self.writes += 1

    def check(self, when):
        before = self.writes
        eventually(lambda: self.writes > before + 1 or self.writing.done(), "Kazoo's writes continue " + when)
        equal(self.states, [], "Kazoo's state changes " + when)
        equal(self.writing.done() and self.writing.exception(), False, "the error of Kazoo's writes " + when)
        equal(self.waiting.done(), False, "the second client has stopped waiting " + when)
        equal(self.lock.contenders(), ["holder", "waiter"], "the contenders " + when)

    def release(self):
        self.lock.release()
        equal(self.waiting.result(30), True, "the second client holds the lock")
        equal(self.states, [], "Kazoo's state changes at the end")


class CuratorLatch:
    """Controls latch/Main.java, which does the same with a LeaderLatch."""

    def __init__(self, stack):
        command = ["java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", os.environ["INTEROP_CLASSPATH"], "latch.Main"]
        self.process = subprocess.Popen([*command, MEMBERS[0]], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        stack.enter_context(self.process)
        stack.callback(self.process.kill)
        self._expect("[first leads]", "at the start")

    def _expect(self, events, when):
        equal(self.process.stdout.readline().strip(), events, "Curator's events " + when)

    def check(self, when):
        print("check", file=self.process.stdin, flush=True)
        self._expect("[first leads]", when)

    def release(self):
        print("release", file=self.process.stdin, flush=True)
        self._expect("[first leads, second leads]", "at the end")


@test()
def latch_and_lock_outlast_ten_leader_kills():
    with contextlib.ExitStack() as servers, contextlib.ExitStack() as clients:
        recipes = CuratorLatch(clients), KazooLock(clients)
        for kill in range(1, KILLS + 1):
            kill_leader(servers)
            for recipe in recipes:
                recipe.check("after kill %d" % kill)
        # The waiting clients set their watches before the first kill.
        for recipe in recipes:
            recipe.release()


logging.getLogger("kazoo").setLevel(logging.CRITICAL)
run("failover")
