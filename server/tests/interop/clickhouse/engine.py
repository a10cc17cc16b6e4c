"""Embedded ClickHouse engines, and access to the members that they use."""

import contextlib
import json
import os
import pathlib
import re
import socket
import subprocess
import tempfile

from kazoo.client import KazooClient

from harness import SERVER, eventually, unique

MEMBERS = SERVER.split(",")
WORK = pathlib.Path(os.environ["INTEROP_TMP"])

# All embedded engines have the same server UUID, so each needs its own sessions_path.
CONFIG = """<clickhouse>
  <logger><level>debug</level><log>{directory}/engine.log</log><console>0</console><async>false</async></logger>
  <send_crash_reports><enabled>false</enabled></send_crash_reports>
  <background_schedule_pool_size>16</background_schedule_pool_size>
  <zookeeper>
    {nodes}{options}
    <zookeeper_load_balancing>in_order</zookeeper_load_balancing>
    <root>{root}</root>
    <sessions_path>/sessions/{directory.name}</sessions_path>
  </zookeeper>
  <keeper_map_path_prefix>/maps</keeper_map_path_prefix>
  <allow_experimental_transactions>1</allow_experimental_transactions>
  <workload_zookeeper_path>/workloads</workload_zookeeper_path>
  {extra}
</clickhouse>
"""

# With this setting, the embedded engine 26.12 opens its session before it has a server UUID. It then looks for its session node under
# another name than it has created, and fails transactions and drops with "Session was killed". Use it only to test collections.
COLLECTIONS = "<named_collections_storage><type>zookeeper</type><path>/collections</path></named_collections_storage>"


class QueryError(Exception):
    """ClickHouse's error for a query."""


class Engine:
    """A ClickHouse process that connects to the first available member in a list. Options are boolean settings of its client."""

    def __init__(self, root, members, options, extra, python):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="engine", dir=WORK))
        nodes = "".join("<node><host>%s</host><port>%s</port></node>" % tuple(member.split(":")) for member in members)
        options = "".join("<%s>true</%s>" % (option, option) for option in options)
        config = CONFIG.format(directory=self.directory, nodes=nodes, options=options, root=root, extra=extra)
        (self.directory / "config.xml").write_text(config)
        command = [python, pathlib.Path(__file__).with_name("worker.py"), self.directory]
        with open(self.directory / "stderr", "w") as stderr:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=stderr, text=True)

    def query(self, *queries):
        """Runs queries in order, and returns the rows of the last one as tab-separated strings."""
        for text in queries:
            with contextlib.suppress(BrokenPipeError):  # reported below
                self.process.stdin.write(json.dumps(text) + "\n")
                self.process.stdin.flush()
            line = self.process.stdout.readline()
            if not line:
                raise AssertionError("ClickHouse exited: " + (self.directory / "stderr").read_text()[-2000:])
            reply = json.loads(line)
            if "error" in reply:
                raise QueryError("%s: %s" % (text, reply["error"]))
        return reply["rows"]

    def await_rows(self, text, want):
        """Repeats a query until it returns the given rows, because the engine's member may lag or may have lost its leader."""
        last = None

        def matches():
            nonlocal last
            try:
                last = self.query(text)
            except QueryError as error:
                last = error
            return last == want

        try:
            eventually(matches, text)
        except AssertionError as error:
            raise AssertionError("%s: got %r, want %r" % (error, last, want)) from None

    def log(self):
        return (self.directory / "engine.log").read_text(errors="replace")

    def flags(self):
        """Returns whether each feature flag is on in the engine's latest session, by the flag's name in lowercase."""
        return {name.lower(): state == "enabled" for name, state in re.findall(r"Keeper feature flag (\w+): (\w+)", self.log())}

    def stop(self):
        self.process.kill()
        self.process.wait()


class Site(contextlib.ExitStack):
    """The root node of one test, with the engines that use it and a Kazoo client that inspects it."""

    def __init__(self):
        super().__init__()
        self.root = unique("clickhouse")
        with kazoo(SERVER) as zk:
            zk.create(self.root)
        for member in serving_members():  # ClickHouse refuses to start if its member does not have the root yet
            with kazoo(member) as zk:
                zk.sync(self.root)

    def engine(self, first=0, options=(), extra="", python=os.environ["CHDB_PYTHON"]):
        """Starts an engine that prefers the member with the index `first`, with the XML in `extra` added to its configuration."""
        engine = Engine(self.root, MEMBERS[first:] + MEMBERS[:first], options, extra, python)
        self.callback(engine.stop)
        return engine

    def children(self, path, member=SERVER):
        """Returns the sorted children of a node below the root, after all writes that were acknowledged before the call."""
        with kazoo(member) as zk:
            zk.sync(self.root)
            return sorted(zk.get_children(self.root + path))


@contextlib.contextmanager
def kazoo(hosts):
    zk = KazooClient(hosts, timeout=30)
    zk.start(30)
    try:
        yield zk
    finally:
        zk.stop()
        zk.close()


def word(member, text):
    """Returns a member's reply to a four-letter word, or "" if the member is down."""
    host, port = member.split(":")
    try:
        with socket.create_connection((host, int(port)), timeout=30) as connection:
            connection.sendall(text.encode())
            with connection.makefile() as reply:
                return reply.read()
    except OSError:
        return ""


def serving_members():
    return [member for member in MEMBERS if "Mode: " in word(member, "srvr")]
