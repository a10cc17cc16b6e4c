"""Every refusal of a write, against every idiom of every library. A cell of this matrix is named LIBRARY.IDIOM and has its own session.

    set, multi   a single write, and a multi whose results are checked
    async        a multi with a callback
    with         a transaction as a context manager
    put_all      Kazoo's recipe LockingQueue
    resumed      a multi after a reconnect, when the server cannot recognize aiozk

The outcome is the code that the caller gets, `unknown` if the library has no name for it, and `unnoticed` if the call returns normally. The
session must work afterward, on the same connection unless the outcome ends in `+reconnects`. The manual's page `limits` describes these
outcomes, so change them together.
"""

import contextlib
import dataclasses
from typing import Callable

from kazoo.exceptions import ZookeeperError

from libraries import TIMEOUT
from servers import Server
from table import AIOZK, C, GOZK, JAVA, KAZOO, NODE, NODE_CLIENT, RUST, RUST_CLIENT, admission, results, survives

LEGACY = GOZK, NODE_CLIENT  # their handshake lacks the read-only field
RESUMED = "aiozk.resumed"
RATELIMIT = {"stages": "ratelimit", **{"stage.ratelimit." + k: v for k, v in dict(prefix="/test", rate=1, wait=0, writes="true").items()}}


def idioms(library):
    if library in (RUST, NODE):  # they have no multi
        return ["set"]
    further = {JAVA: ["async"], C: ["async"], "curator": ["async"], KAZOO: ["with", "put_all"], AIOZK: ["with", "resumed"]}
    return ["set", "multi"] + further.get(library, [])


@dataclasses.dataclass
class Refusal:
    name: str
    code: str
    exceptions: dict = dataclasses.field(default_factory=dict)  # maps tuples of libraries to another code
    keys: dict = dataclasses.field(default_factory=dict)
    prepare: Callable = None
    node: str = "a"
    size: int = 1
    attempts: int = 1
    in_results: bool = False  # the header of a multi's reply has no error
    closes: bool = False
    readable: bool = True

    def want(self, cell):
        library = cell.partition(".")[0]
        code = next((other for names, other in self.exceptions.items() if library in names), self.code)
        if self.in_results:
            return {"kazoo.with": "unnoticed", "kazoo.put_all": "unnoticed", "aiozk.with": "unknown"}.get(cell, code)
        if not self.readable:
            return code, "-4"  # a ping without a login also closes the connection
        return code + "+reconnects" if self.closes or cell == RESUMED else code

    def timeout(self, cell):
        """Returns the session timeout in seconds. aiozk needs that long to notice a broken connection."""
        return TIMEOUT if self.closes or cell == RESUMED else 40

    def outcome(self, cell, session):
        verb = cell.partition(".")[2]
        if cell == RESUMED:
            results([session.call("resume", self.node)])
            verb = "multi"
        connections = len(session.spy.sessions)
        for _ in range(self.attempts):
            [result] = results([session.call(verb, self.node, self.size)])
            if result != "ok":
                break
        code = "unnoticed" if result == "ok" else result.removeprefix("error ")
        if not self.readable:
            return code
        if not survives(session):
            return code + "+broken"
        return code + "+reconnects" if len(session.spy.sessions) > connections else code


def fill_tree(server):
    with contextlib.suppress(ZookeeperError):
        for _ in range(100):
            server.admin.create("/filler-", b"x" * 500_000, sequence=True)


def set_quota(server):
    server.admin.create("/zookeeper/quota/test/zookeeper_limits", b"count=-1,bytes=-1=;byteHardLimit=100;countHardLimit=-1", makepath=True)
    server.admin.create("/zookeeper/quota/test/zookeeper_stats", b"count=0,bytes=0")


ROWS = [
    Refusal("refusal_full_disk", "-119", {LEGACY: "-8"}, prepare=Server.fill_disk),
    Refusal("refusal_full_tree", "-8", keys={"maxTreeMemory": "16MiB"}, prepare=fill_tree, size=600_000),
    # ZooKeeper reports a quota only in the results, where Kazoo's context manager and recipes lose it.
    Refusal("refusal_quota", "-125", {LEGACY: "-8", (C, RUST, NODE, AIOZK): "unknown"}, prepare=set_quota, size=1000),
    Refusal("refusal_quota_in_results", "-125", {LEGACY: "-8", (C, RUST, NODE, AIOZK): "unknown"}, keys={"refusedMulti": "results"},
            prepare=set_quota, size=1000, in_results=True),
    Refusal("refusal_missing_login", "-124", {(*LEGACY, RUST_CLIENT): "-115", (RUST, AIOZK): "unknown"},
            keys={"enforce.auth.enabled": "true", "enforce.auth.schemes": "digest"}, readable=False),
    Refusal("refusal_throttling", "-127", {LEGACY: "-8", (RUST, AIOZK): "unknown"}, keys=RATELIMIT, attempts=100),
    Refusal("refusal_by_stage", "-8", keys=admission.keys, node="b"),
    Refusal("refusal_by_failed_stage", "-1", {(GOZK, RUST_CLIENT): "unknown"}, keys=admission.keys, node="c"),
    Refusal("refusal_in_results", "-8", keys={**admission.keys, "refusedMulti": "results"}, node="b", in_results=True),
    Refusal("refusal_oversized", "-8", keys={"jute.maxbuffer": 10_000, "oversizedRequests": "error"}, size=20_000),
    Refusal("oversized", "-4", keys={"jute.maxbuffer": 10_000}, size=20_000, closes=True),
]
