"""`troupe compare` with a ZooKeeper on one side."""

from clients import connect
from harness import equal, test
from servers import troupe, troupes, zookeepers


def fill(client):
    """Nodes as an application copies them from one service to another."""
    for number in range(200):
        client.ensure_path("/app/%d" % number)
        client.set("/app/%d" % number, b"%d" % number)


@test(needs=("troupe",))
def copy_is_compared():
    """A copy that a client has made is the same; what changes in it afterwards is found."""
    with zookeepers("compared", "3.8", 1) as old, troupes("compared-new", 1) as new:
        old.start()
        new.start().ready()
        old.ready()
        for servers in (old, new):
            fill(connect(servers.hosts))
        same = ("compare", old.hosts, new.hosts, "--only", "data,acl")
        troupe(*same)
        client = connect(new.hosts)
        client.set("/app/7", b"other")
        client.delete("/app/8")
        client.create("/app/new")
        found = [line.partition(":")[0] for line in troupe(*same, code=1).splitlines() if line.startswith("/")]
        equal(sorted(found), ["/app/7", "/app/8", "/app/new"], "nodes that differ")
