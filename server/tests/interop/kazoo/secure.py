"""Kazoo with credentials: the part of the suite `secure` that is in Python. The addresses and the credentials are that suite's."""

import os
import queue

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import NoAuthError, SessionClosedRequireSaslError
from kazoo.handlers.threading import KazooTimeoutError
from kazoo.protocol.states import KeeperState
from kazoo.security import CREATOR_ALL_ACL, make_digest_acl

from clients import close
from harness import equal, raises, test, unique

OPEN, OPEN_TLS = os.environ["INTEROP_OPEN"], os.environ["INTEROP_OPEN_TLS"]
CLOSED, UNIFIED = os.environ["INTEROP_CLOSED"], os.environ["INTEROP_UNIFIED"]
# No test is about expiry, and a machine may be busy.
SESSION_SECONDS = 30


def sasl(password="amy-secret"):
    return {"sasl_options": {"mechanism": "DIGEST-MD5", "username": "amy", "password": password}}


def tls(name="amy"):
    """Options for TLS, with a certificate unless the name is None."""
    folder = os.environ["INTEROP_CREDENTIALS"]
    options = {"use_ssl": True, "ca": folder + "/authority.pem"}
    if name:
        options.update(certfile="%s/%s.crt" % (folder, name), keyfile="%s/%s.key" % (folder, name))
    return options


def owners(hosts, **options):
    """Who the server takes a client for, as the ACL of a node shows it that is for its creator."""
    client = KazooClient(hosts=hosts, timeout=SESSION_SECONDS, **options)
    try:
        client.start(timeout=30)
        node = client.create(unique("kazoo"), acl=CREATOR_ALL_ACL)
        acls, _ = client.get_acls(node)
        client.delete(node)
        return sorted("%s:%s" % (acl.id.scheme, acl.id.id) for acl in acls)
    finally:
        close(client)


def rejected(error, hosts, timeout=30, **options):
    """Expects that a client doesn't get as far as a first answer."""
    client = KazooClient(hosts=hosts, timeout=SESSION_SECONDS, **options)
    try:
        raises(error, lambda: (client.start(timeout=timeout), client.exists("/")))
    finally:
        close(client)


@test()
def kazoo_sasl():
    equal(owners(OPEN, **sasl()), ["sasl:amy"])
    equal(owners(CLOSED, **sasl()), ["sasl:amy"])


@test()
def kazoo_sasl_wrong_password():
    client = KazooClient(hosts=OPEN, timeout=SESSION_SECONDS, **sasl("guessed"))
    ends = queue.SimpleQueue()
    client.add_listener(lambda state: ends.put(client.client_state) if state == KazooState.LOST else None)
    try:
        # The client connects, authenticates, and soon forgets why that failed: start() and requests may come too late to be told.
        client.start_async()
        equal(ends.get(timeout=30), KeeperState.AUTH_FAILED)
    finally:
        close(client)


@test()
def kazoo_sasl_required():
    rejected(SessionClosedRequireSaslError, CLOSED)


@test()
def kazoo_tls():
    equal(owners(OPEN_TLS, **tls()), ["x509:CN=amy,O=interop"])
    equal(owners(UNIFIED, **tls()), ["x509:CN=amy,O=interop"])


@test()
def kazoo_tls_and_sasl():
    equal(owners(OPEN_TLS, **tls(), **sasl()), ["sasl:amy", "x509:CN=amy,O=interop"])


@test()
def kazoo_tls_receives_every_frame():
    """Kazoo overlooks frames that OpenSSL has already decrypted, until more bytes arrive."""
    client = KazooClient(hosts=OPEN_TLS, timeout=SESSION_SECONDS, **tls())
    client._connection._send_ping = lambda *_: None  # the reply to a ping would hide the problem
    try:
        client.start(timeout=30)
        node = client.create(unique("kazoo"))
        for number in range(10):
            for result in [client.set_async(node, b"x") for _ in range(20)]:
                result.get(timeout=SESSION_SECONDS)
            child, events = "%s/%d" % (node, number), queue.SimpleQueue()
            client.get_children(node, watch=events.put)
            client.exists(child, watch=events.put)
            client.create_async(child).get(timeout=SESSION_SECONDS)
            equal(sorted(events.get(timeout=SESSION_SECONDS).type for _ in range(2)), ["CHILD", "CREATED"])
        client.delete(node, recursive=True)
    finally:
        close(client)


@test()
def kazoo_tls_without_certificate():
    rejected(KazooTimeoutError, OPEN_TLS, timeout=2, **tls(None))


@test()
def kazoo_tls_stranger():
    rejected(KazooTimeoutError, OPEN_TLS, timeout=2, **tls("stranger"))


@test()
def kazoo_digest():
    acl = make_digest_acl("amy", "pw", all=True)
    equal(owners(UNIFIED, auth_data=[("digest", "amy:pw")]), ["digest:" + acl.id.id])
    owner, other = (KazooClient(hosts=OPEN, timeout=SESSION_SECONDS, auth_data=[("digest", "amy:" + password)]) for password in ("pw", "wrong"))
    try:
        owner.start(timeout=30)
        other.start(timeout=30)
        node = owner.create(unique("kazoo"), b"v", acl=[acl])
        equal(owner.get(node)[0], b"v")
        raises(NoAuthError, other.get, node)
        owner.delete(node)
    finally:
        close(owner)
        close(other)
