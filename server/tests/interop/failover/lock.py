"""Runs two contenders for Kazoo's Lock on one server. holder_test.go describes the arguments and the protocol."""

import logging
import os
import sys

from clients import connect, spawn
from harness import eventually

events, writes = [], 0


def contender(name):
    client = connect(sys.argv[1], timeout=int(sys.argv[2]) / 1000)
    client.add_listener(lambda state: events.append("%s %s" % (name, state)))
    return client, client.Lock("/kazoo-lock", name)


def lead(lock, name):
    lock.acquire()
    events.append(name + " leads")


def write(client, path):
    """Each write expects the version of the previous one, so a lost or repeated write fails."""
    global writes
    try:
        while True:
            client.set(path, b"", version=writes)
            writes += 1
    except Exception as error:  # every failure is an event
        events.append("write failed: %r" % error)


def report():
    print("[%s]" % ", ".join(events), flush=True)


def main():
    (client, first), (_, second) = contender("first"), contender("second")
    lead(first, "first")
    waiting = spawn(lead, second, "second")
    eventually(lambda: first.contenders() == ["first", "second"], "the second client waits")
    writing = spawn(write, client, client.create("/kazoo-counter"))
    report()
    for command in sys.stdin:
        if command.strip() == "release":
            first.release()
            waiting.result(30)
        else:
            before = writes
            eventually(lambda: writes > before + 1 or writing.done(), "writes continue")
            if first.contenders() != ["first", "second"]:
                events.append("the contenders have changed")
        report()
    os._exit(0)


logging.getLogger("kazoo").setLevel(logging.CRITICAL)
main()
