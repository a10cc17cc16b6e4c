"""ClickHouse's features that use Keeper. Two engines in one test connect to different members."""

import concurrent.futures
import logging
import os
import signal
import subprocess
import threading

from bucket import bucket
from engine import COLLECTIONS, MEMBERS, WORK, QueryError, Site, kazoo, serving_members, word
from harness import equal, eventually, raises, run, test

MAP = "CREATE TABLE map (key UInt64, value String) ENGINE = KeeperMap('/map') PRIMARY KEY key"

# The flags that the client knows and Troupe does not implement. They follow the 16 others in the client's log.
UNIMPLEMENTED = {"pipelined_requests": False}
FLAG_STATES = [True] * 16 + list(UNIMPLEMENTED.values())


def advertised(member):
    """Returns whether each feature flag is on according to the four-letter word ftfl."""
    return {line.split("\t")[0]: line.endswith("\t1") for line in word(member, "ftfl").splitlines()}


def await_flags(members):
    eventually(lambda: all(advertised(member).get("multi_read") for member in members), "the members advertise the feature flags")


@test()
def client_enables_all_advertised_flags():
    with Site() as site:
        engine = site.engine()
        engine.query(MAP)
        equal(engine.flags(), advertised(MEMBERS[0]) | UNIMPLEMENTED, "the client's flags, compared with ftfl")
        equal(list(engine.flags().values()), FLAG_STATES, "flags")
        with kazoo(MEMBERS[0]) as zk:
            equal("keeper" in zk.get_children("/"), False, "ZooKeeper's clients see /keeper in the root")


@test()
def keeper_map_is_shared():
    with Site() as site:
        one, two = site.engine(0), site.engine(1)
        one.query(MAP, "INSERT INTO map VALUES (1, 'one'), (2, 'two')")
        equal(one.query("SELECT value FROM map WHERE key IN (1, 404)"), ["one"], "a lookup with a missing key")
        error = raises(QueryError, one.query, "INSERT INTO map SETTINGS keeper_map_strict_mode = 1 VALUES (1, 'again')")
        equal("exists" in str(error), True, "the error %s names an existing key" % error)
        site.children("", MEMBERS[1])  # makes that member catch up
        two.query(MAP, "ALTER TABLE map UPDATE value = 'changed' WHERE key = 1", "DELETE FROM map WHERE key = 2")
        one.await_rows("SELECT * FROM map", ["1\tchanged"])
        two.query("TRUNCATE TABLE map")
        one.await_rows("SELECT count() FROM map", ["0"])
        one.query("DROP TABLE map SYNC")
        site.children("", MEMBERS[1])
        two.query("DROP TABLE map SYNC")
        equal(site.children("/maps"), [], "nodes after the drop")


@test()
def insert_above_one_mebibyte():
    with Site() as site:
        engine = site.engine()
        engine.query(MAP, "INSERT INTO map SETTINGS insert_keeper_max_retries = 2 SELECT number, 'row' FROM numbers(30000)")
        engine.await_rows("SELECT count(), sum(key) FROM map", ["30000\t%d" % sum(range(30000))])


@test()
def transactions_commit_and_roll_back():
    with Site() as site:
        engine = site.engine()
        engine.query("CREATE TABLE numbers (n UInt64) ENGINE = MergeTree ORDER BY n")
        for n, end in (1, "COMMIT"), (2, "ROLLBACK"), (3, "COMMIT"):
            engine.query("BEGIN TRANSACTION", "INSERT INTO numbers SELECT %d" % n, end)
        equal(engine.query("SELECT n FROM numbers ORDER BY n"), ["1", "3"], "rows")


@test()
def handshake_options():
    with Site() as site:
        options = "use_compression", "use_xid_64", "pass_opentelemetry_tracing_context"
        for engine, option in [(site.engine(i, [option]), option) for i, option in enumerate(options)]:
            ids = engine.query("SET opentelemetry_start_trace_probability = 1", "SELECT generateSerialID('%s') FROM numbers(3)" % option)
            equal(ids, ["0", "1", "2"], "ids with " + option)
            # The client reports this before it falls back to an uncompressed connection.
            equal("Unexpected protocol version" in engine.log(), False, "the server refused " + option)


@test(slow=True)
def serial_ids_are_unique():
    def draw(engine):
        return [int(row) for _ in range(20) for row in engine.query("SELECT generateSerialID('ids') FROM numbers(10)")]

    with Site() as site, concurrent.futures.ThreadPoolExecutor() as pool:
        one, two = pool.map(draw, [site.engine(0), site.engine(1)])
        equal(sorted(one + two), list(range(400)), "ids")


@test(slow=True)
def collections_and_workloads_are_stored():
    with Site() as site:
        one = site.engine(0, extra=COLLECTIONS)
        one.query("CREATE NAMED COLLECTION shared AS answer = 42", "CREATE WORKLOAD everything")
        site.engine(1, extra=COLLECTIONS).await_rows("SELECT name FROM system.named_collections", ["shared"])
        with kazoo(MEMBERS[2]) as zk:
            zk.sync(site.root)
            equal(b"WORKLOAD everything" in zk.get(site.root + "/workloads")[0], True, "the workload is stored")


@test()
def replicated_table_is_created_and_dropped():
    """The embedded engine's replicas stay read-only, so inserts cannot be tested."""
    with Site() as site:
        engines = [site.engine(0), site.engine(1)]
        for i, engine in enumerate(engines):
            site.children("", MEMBERS[i])
            engine.query("CREATE TABLE events (n UInt64) ENGINE = ReplicatedMergeTree('/tables/events', 'r%d') ORDER BY n" % i)
        equal(site.children("/tables/events/replicas"), ["r0", "r1"], "replicas")
        for i, engine in enumerate(engines):
            site.children("", MEMBERS[i])
            engine.query("DROP TABLE events SYNC")
        equal(site.children("/tables"), [], "nodes after the drop")


def consume_queue(settings):
    """Checks that two engines that share an S3Queue process each file exactly once."""
    count = 30
    with bucket({"%02d.csv" % n: "%d\n" % n for n in range(count)}) as url, Site() as site:
        engines = [site.engine(first, python=os.environ["CHDB_QUEUE_PYTHON"]) for first in (0, 1)]
        for i, engine in enumerate(engines):
            site.children("", MEMBERS[i])
            engine.query(
                "CREATE TABLE queue (n UInt64) ENGINE = S3Queue('%s/*.csv', NOSIGN, 'CSV') SETTINGS %s, keeper_path = '/queues/files', "
                "processing_threads_num = 2, polling_min_timeout_ms = 100, polling_max_timeout_ms = 300" % (url, settings),
                "CREATE TABLE target (n UInt64) ENGINE = MergeTree ORDER BY n",
            )
        for engine in engines:
            engine.query("CREATE MATERIALIZED VIEW consumer TO target AS SELECT n FROM queue")

        def consumed():
            return sorted(int(row) for engine in engines for row in engine.query("SELECT n FROM target"))

        eventually(lambda: len(set(consumed())) == count, "all files are processed", 60)
        # A file whose engine stops between the insert and the commit would be processed again.
        eventually(lambda: not site.children("/queues/files/processing"), "all files are committed")
        for i, engine in enumerate(engines):
            site.children("", MEMBERS[i])
            engine.query("DROP TABLE consumer SYNC", "DROP TABLE queue SYNC")
        equal(consumed(), list(range(count)), "rows")
        equal(site.children("/queues"), [], "nodes after the drop")


@test()
def unordered_queue_processes_each_file_once():
    consume_queue("mode = 'unordered'")


@test(slow=True)
def ordered_queue_processes_each_file_once():
    consume_queue("mode = 'ordered', buckets = 4")


def insert_until(stop, engine, keys):
    """Inserts consecutive keys, repeats each insert until it succeeds, and appends the acknowledged keys to a list."""
    while not stop.is_set():
        try:
            engine.query("INSERT INTO map VALUES (%d, '')" % len(keys))
            keys.append(len(keys))
        except QueryError:
            stop.wait(0.05)


@test()
def leader_is_killed_during_inserts():
    leader = eventually(lambda: [i for i, member in enumerate(MEMBERS) if "Mode: leader" in word(member, "srvr")], "a leader")[0]
    directory = WORK / ("member%d" % (leader + 1))
    with Site() as site, concurrent.futures.ThreadPoolExecutor() as pool:
        writer, keys, stop = site.engine(leader), [], threading.Event()
        writer.query(MAP)
        inserts = pool.submit(insert_until, stop, writer, keys)
        try:
            eventually(lambda: len(keys) >= 20, "inserts before the kill")
            os.kill(int((directory / "pid").read_text()), signal.SIGKILL)
            (directory / "pid").unlink()
            eventually(lambda: MEMBERS[leader] not in serving_members(), "the leader has exited")
            before = len(keys)
            eventually(lambda: len(keys) >= before + 20, "inserts after the kill", 60)
        finally:
            stop.set()
        inserts.result()

        reader = site.engine(leader)
        reader.query(MAP)
        equal(list(reader.flags().values()), FLAG_STATES, "flags while the former leader is down")
        reader.await_rows("SELECT count() FROM map WHERE key < %d" % len(keys), [str(len(keys))])

        with open(directory / "server.log", "a") as log:
            member = subprocess.Popen([os.environ["INTEROP_BINARY"], "serve", directory / "zoo.cfg"], stdout=log, stderr=log)
        site.callback(member.wait)
        site.callback(member.kill)
        await_flags(MEMBERS)
        equal(site.children("/maps/map/data", MEMBERS[leader]), site.children("/maps/map/data"), "rows on the restarted member")


logging.getLogger("kazoo").setLevel(logging.CRITICAL)
await_flags(MEMBERS)
run("clickhouse", parallel=1)  # the last test leaves the ensemble with two members
