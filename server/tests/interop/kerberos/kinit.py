"""Kazoo, which logs in by MIT's Kerberos library with the tickets of kinit."""

import os

from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError
from kazoo.security import CREATOR_ALL_ACL

import harness


def connect(**options):
    client = KazooClient(hosts=os.environ["INTEROP_WHOLE"], timeout=10, **options)
    client.start(timeout=30)
    return client


@harness.test()
def kazoo_kinit():
    root = harness.unique("kazoo")
    owner = connect(sasl_options={"mechanism": "GSSAPI"})
    owner.create(root, b"mine", acl=CREATOR_ALL_ACL, ephemeral=True)
    acl = owner.get_acls(root)[0][0]
    harness.equal((acl.id.scheme, acl.id.id), ("sasl", "alice@TROUPE.TEST"), "owner")
    harness.equal(owner.get(root)[0], b"mine", "data for the owner")
    stranger = connect()
    harness.raises(NoAuthError, stranger.get, root)
    stranger.stop()
    owner.stop()


harness.run("kazoo")
