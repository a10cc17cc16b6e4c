"""A row for watches that a library restores after a reconnect: the server checks their ACLs, and must lose no event of the owner.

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
