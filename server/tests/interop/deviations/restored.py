"""Rows for watches that a library restores after a reconnect: the server checks their ACLs and limits, and must lose no event.

Kazoo and the crate zookeeper restore no watches. aiozk restores them before the application can repeat its login.
"""

from kazoo.security import make_digest_acl

from harness import equal, eventually
from libraries import Session
from servers import Server
from table import AIOZK, C, GOZK, JAVA, NODE, NODE_CLIENT, RUST_CLIENT, each, results

WANT = dict.fromkeys((JAVA, C, GOZK, RUST_CLIENT, NODE, NODE_CLIENT, AIOZK), "ok")


def restored_watch_on_private_node(server: Server, sessions: list[Session]) -> list[str]:
    def outcome(session: Session) -> str:
        path = session.root + "/a"
        server.admin.set_acls(path, [make_digest_acl("test", "test", all=True)])
        results([session.call("auth", "test:test")])
        equal(results([session.call("get", "a")]), ["ok a"], "a read by " + session.library.name)
        sent = session.spy.requests
        event = session.call("watch", "a")
        eventually(lambda: session.spy.requests > sent, "the watch of " + session.library.name)
        results([session.call("get", "a")])  # its reply follows that of the watch
        with session.spy.offline():
            server.admin.set(path, b"changed")
        if session.library.name == AIOZK:
            sent = session.spy.requests
            results([session.call("resume", "a")])
            eventually(lambda: session.spy.requests > sent, "the restored watch of aiozk")
            session.call("auth", "test:test")
        return results([event])[0]

    return each(sessions, outcome)


def restore_cut_short_by_a_limit(server: Server, sessions: list[Session]) -> list[str]:
    """The Java client restores these watches in four parts, and the lower limit closes its connection before the last one."""
    [session] = sessions
    nodes = ["%02000d" % number for number in range(200)]
    for node in nodes:
        server.admin.create(session.root + "/" + node)
    sent = session.spy.requests
    events = {node: session.call("watch", node) for node in nodes}
    eventually(lambda: session.spy.requests >= sent + len(nodes), "the watches")
    results([session.call("get", "a")])  # its reply follows those of the watches
    changed = nodes[::10]
    with session.spy.offline():
        for node in changed:
            server.admin.set(session.root + "/" + node, b"changed")
        server.restart({"maxWatchesPerConnection": "30"})
        connections = len(session.spy.sessions)
    eventually(lambda: len(session.spy.sessions) >= connections + 2, "a reconnect because of the limit")
    with session.spy.offline():
        server.restart({})
    missed = [result for result in results([events[node] for node in changed]) if result != "ok"]
    return ["%d events missed" % len(missed) if missed else "ok"]
