"""Runs Kazoo participants on behalf of the Go tests, until standard input ends. process_test.go describes the protocol."""

import collections
import concurrent.futures
import os
import sys
import threading

from kazoo.client import KazooClient
from kazoo.recipe.lock import Lock


class SharedLock(Lock):
    """The lock with which Python shares a path with Curator."""

    _NODE_NAME = "-lock-"
    _EXCLUDE_NAMES = ["-lock-"]


class Participant:
    """One Kazoo session and its recipes. Each method is a command; participant_test.go lists them."""

    def __init__(self):
        self.thread = concurrent.futures.ThreadPoolExecutor(1)
        self.library = self.client = self.id = self.unlock = self.double_barrier = self.queue = None

    def do_open(self, library, address, identifier):
        self.library, self.id = library, identifier
        self.client = KazooClient(hosts=address, timeout=30)
        self.client.start(timeout=60)

    def do_close(self):
        self.client.stop()
        self.client.close()

    def do_acquire(self, recipe, path, leases=None):
        if recipe == "election":
            self.elect(path)
            return
        if recipe == "semaphore":
            lock = self.client.Semaphore(path, self.id, int(leases))
        elif self.library == "kazoo-subclass":
            lock = SharedLock(self.client, path, self.id)
        elif self.library == "kazoo-pattern":
            lock = self.client.Lock(path, self.id, extra_lock_patterns=["-lock-"])
        else:
            lock = {"mutex": self.client.Lock, "read": self.client.ReadLock, "write": self.client.WriteLock}[recipe](path, self.id)
        if not lock.acquire():
            raise RuntimeError("acquire returned False")
        self.unlock = lock.release

    def elect(self, path):
        leading, resign = threading.Event(), threading.Event()

        def lead():
            leading.set()
            resign.wait()

        threading.Thread(target=self.client.Election(path, self.id).run, args=(lead,), daemon=True).start()
        leading.wait()
        self.unlock = resign.set

    def do_release(self):
        self.unlock()

    def do_try(self, path, leases):
        semaphore = self.client.Semaphore(path, self.id, int(leases))
        if not semaphore.acquire(blocking=False):
            return "full"
        semaphore.release()
        return "free"

    def do_leader(self, _recipe, path):
        return self.client.Election(path).contenders()[0]

    def do_set(self, path):
        self.client.Barrier(path).create()

    def do_remove(self, path):
        self.client.Barrier(path).remove()

    def do_wait(self, path):
        self.client.Barrier(path).wait()

    def do_enter(self, path, size):
        self.double_barrier = self.client.DoubleBarrier(path, int(size), self.id)
        self.double_barrier.enter()
        if not self.double_barrier.participating:
            raise RuntimeError("enter failed")

    def do_leave(self):
        self.double_barrier.leave()

    def do_add(self, recipe, path, delta):
        counter = self.client.Counter(path, support_curator=recipe == "shared")
        counter += int(delta)
        return counter.post_value

    def do_put(self, recipe, path, item, priority="100"):
        queue = self.client.Queue(path) if recipe == "simple" else self.client.LockingQueue(path)
        queue.put(item.encode(), int(priority))

    def do_take(self, recipe, path):
        self.queue = self.client.Queue(path) if recipe == "simple" else self.client.LockingQueue(path)
        return self.queue.get().decode()

    def do_ack(self):
        if hasattr(self.queue, "consume") and not self.queue.consume():
            raise RuntimeError("the item's lock was lost")

    def do_join(self, path, _data):
        self.party(path).join()

    def do_members(self, path):
        return " ".join(sorted(member + "=" for member in self.party(path)))

    def party(self, path):
        return (self.client.ShallowParty if self.library == "kazoo-shallow" else self.client.Party)(path, self.id)


output = threading.Lock()


def reply(tag, participant, verb, *arguments):
    try:
        result = getattr(participant, "do_" + verb)(*arguments)
        line = "%s ok %s" % (tag, "" if result is None else result)
    except Exception as error:  # reported to the test
        line = "%s error %r" % (tag, error)
    with output:
        print(line, flush=True)


def main():
    participants = collections.defaultdict(Participant)
    for line in sys.stdin:
        tag, name, *command = line.split()
        if command == ["close"]:
            participant = participants.pop(name)
            participant.thread.shutdown(wait=False)
            threading.Thread(target=reply, args=(tag, participant, "close")).start()
        else:
            participants[name].thread.submit(reply, tag, participants[name], *command)
    os._exit(0)  # after a failed test, a thread may still be blocked in a recipe


main()
