"""Checks that no application's login can read or change the nodes of another."""

from kazoo.exceptions import BadVersionError, KazooException, NoAuthError, NoNodeError
from kazoo.security import OPEN_ACL_UNSAFE

# The server checks permissions before versions, so a write with this version shows the permission and changes nothing.
WRONG_VERSION = 2**31 - 1


def walk(zk, path):
    try:
        children = zk.get_children(path)
    except NoNodeError:
        return
    yield path
    for child in children:
        yield from walk(zk, path + "/" + child)


def outcome(call):
    """Returns the class of a call's error, or None."""
    try:
        call.get(timeout=60)
    except KazooException as error:
        return type(error)
    return None


def check(admin, owner, sessions):
    """Tries every kind of access to each of the owner's nodes with the other sessions. Returns the numbers of nodes and refusals."""
    paths = []
    for subtree in owner.subtrees:
        found = list(walk(admin, subtree))
        assert len(found) > 1, "%s has created nothing in %s" % (owner.name, subtree)
        paths += found
    others = {user: zk for user, zk in sessions.items() if user != owner.user}
    refusals = 0
    for path in paths:
        # The applications are running, so a node can disappear.
        result = outcome(sessions[owner.user].set_async(path, b"", WRONG_VERSION))
        assert result in (BadVersionError, NoNodeError), "the owner's write to %s: got %s" % (path, result)
        for user, zk in others.items():
            calls = {
                "get": zk.get_async(path),
                "list": zk.get_children_async(path),
                "getAcl": zk.get_acls_async(path),
                "set": zk.set_async(path, b"", WRONG_VERSION),
                "setAcl": zk.set_acls_async(path, OPEN_ACL_UNSAFE, WRONG_VERSION),
                "delete": zk.delete_async(path, WRONG_VERSION),
                "create below": zk.create_async(path + "/foreign", ephemeral=True),
            }
            for operation, call in calls.items():
                result = outcome(call)
                assert result in (NoAuthError, NoNodeError), "%s may %s %s: got %s" % (user, operation, path, result)
                refusals += result is NoAuthError
    assert refusals or not others, "no request for a node of %s was refused" % owner.name
    return len(paths), refusals
