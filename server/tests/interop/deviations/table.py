"""The situations in which Troupe behaves differently from ZooKeeper, and what each library must see in them.

The outcome of a request that waits is one of these:

    waits        every call gets its own reply, on the first connection
    reconnects   calls fail with ConnectionLoss, and the session continues on another connection
    broken       a call gets another one's value or none, or the session is lost

The manual's pages `differences` and `client-limits` describe these outcomes, so change them together. refusals.py has further rows.
"""

import socket
import struct
import threading
from concurrent import futures

from harness import equal, eventually
from libraries import NAMES, PING, TIMEOUT, frame, read_frame
from servers import NODES, Admission

HOLD = TIMEOUT * 3 / 2  # seconds, after which the session of a silent client would have expired
ROWS = []
JAVA, C, KAZOO, GOZK, RUST, RUST_CLIENT, NODE, NODE_CLIENT, AIOZK = NAMES
admission = Admission()


def row(outcome, exceptions=None, *, keys=None, unrequested=False):
    """Registers a function that returns the outcome of each session. `exceptions` maps libraries to another outcome, or to several."""

    def register(function):
        want = dict.fromkeys(NAMES, outcome)
        for names, other in (exceptions or {}).items():
            want.update(dict.fromkeys(names if isinstance(names, tuple) else [names], other))
        ROWS.append((function, want, keys or {}, unrequested))
        return function

    return register


def hold(seconds):
    """Lets time pass. Requests that wait are the subject of these rows."""
    threading.Event().wait(seconds)


def results(calls):
    futures.wait(calls, 2 * TIMEOUT)
    return [call.result() if call.done() else "no reply" for call in calls]


def survives(session):
    """Reports whether the session can read again. A library may fail calls while it reconnects."""
    for _ in range(10 * TIMEOUT):
        [result] = results([session.call("get", "c")])
        if not result.startswith("error"):
            return result == "ok c" and len(set(session.spy.sessions)) == 1
        hold(0.1)
    return False


def after_waiting(session, calls):
    """Returns the outcome of pairs of a call and its right result."""
    got = results([call for call, _ in calls])
    failures = {result for result, (_, right) in zip(got, calls) if result != right}
    if not failures <= {"error -4", "error -7"} or not survives(session):  # the C client reports its own timeout as -7
        return "broken"
    if len(session.spy.sessions) > 1:
        return "reconnects"
    return "broken" if failures else "waits"


def each(sessions, function):
    with futures.ThreadPoolExecutor(len(sessions)) as pool:
        return list(pool.map(function, sessions))


def read(session, node):
    return session.call("get", node), "ok " + node


def blocked(server, sessions, *flags, busy=False):
    """Blocks the reads of three nodes. A busy client issues another read every second, so it has no reason to ping."""
    server.limit("add", "--path", "/test", "--block", *flags)
    calls = {session: [read(session, node) for node in NODES] for session in sessions}
    for second in range(int(HOLD)):
        hold(1)
        for session in sessions if busy else ():
            calls[session].append(read(session, NODES[second % len(NODES)]))
    server.limit("remove", "--all")
    return each(sessions, lambda session: after_waiting(session, calls[session]))


@row("waits", {(C, NODE): "reconnects"})
def block(server, sessions):
    outcomes = blocked(server, sessions)
    for session in sessions:
        if session.library.name in (JAVA, KAZOO, GOZK, RUST_CLIENT, NODE_CLIENT):
            equal(session.spy.early_pings > 0, True, "early ping replies to " + session.library.name)
    return outcomes


@row("waits", {RUST: "broken", RUST_CLIENT: ("waits", "reconnects")}, unrequested=True)
def block_with_keep_alive(server, sessions):
    return blocked(server, sessions, "--keep-alive")


@row("waits", {(JAVA, C, RUST_CLIENT, NODE): "reconnects"})
def busy_block(server, sessions):
    return blocked(server, sessions, busy=True)


@row("waits", {RUST: "broken", RUST_CLIENT: "reconnects"}, unrequested=True)
def busy_block_with_keep_alive(server, sessions):
    return blocked(server, sessions, "--keep-alive", busy=True)


@row("waits")
def rate(server, sessions):
    for session in sessions:
        server.limit("add", "--path", session.root, "--rate", "1")
    calls = {session: [read(session, node) for node in NODES * int(HOLD / len(NODES))] for session in sessions}
    return each(sessions, lambda session: after_waiting(session, calls[session]))


@row("waits")
def auth_behind_block(server, sessions):
    server.limit("add", "--path", "/test", "--block")
    calls = {session: [read(session, node) for node in NODES] for session in sessions}
    eventually(lambda: all(session.spy.requests >= len(NODES) for session in sessions), "the reads")
    for session in sessions:
        calls[session].append((session.call("auth", "ann:secret"), "ok"))
    eventually(lambda: all(session.spy.requests > len(NODES) for session in sessions), "the auth packets")
    server.limit("remove", "--all")
    return each(sessions, lambda session: after_waiting(session, calls[session]))


@row("waits", {(C, NODE): "reconnects"}, keys=admission.keys)
def held_by_stage(server, sessions):
    calls = {session: [(session.call("set", "a", 1), "ok"), read(session, "b"), read(session, "c")] for session in sessions}
    hold(TIMEOUT * 5 / 6)  # a stage does not keep sessions alive
    admission.release.set()
    return each(sessions, lambda session: after_waiting(session, calls[session]))


def ping_after_idle_period(server):
    """The crate zookeeper pairs a ping reply by its order. Its ping follows requests only in a race, so this test sends its frames."""

    def get(xid):
        return frame(struct.pack(">iii", xid, 4, 5) + b"/test\0")

    server.limit("add", "--path", "/test", "--block")
    with socket.create_connection(("127.0.0.1", server.port), 60) as client:
        replies = client.makefile("rb")
        client.sendall(frame(struct.pack(">iqiqi17x", 0, 0, TIMEOUT * 1000, 0, 16)))
        read_frame(replies)
        hold(TIMEOUT * 2 / 3)
        client.sendall(get(1) + get(2) + frame(struct.pack(">ii", PING, 11)) + get(3))
        server.limit("remove", "--all")
        equal([struct.unpack_from(">i", read_frame(replies))[0] for _ in range(4)], [1, 2, PING, 3], "the xids of the replies")
