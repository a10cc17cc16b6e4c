"""ClickHouse's embedded engine. An item is a row of a KeeperMap table."""

import importlib.util
import pathlib
import sys

import driver

CONFIG = """<clickhouse>
  <logger><level>information</level><console>1</console></logger>
  <send_crash_reports><enabled>false</enabled></send_crash_reports>
  <background_schedule_pool_size>16</background_schedule_pool_size>
  <keeper_map_path_prefix>/clickhouse/maps</keeper_map_path_prefix>
  %s
</clickhouse>
"""

pathlib.Path("config.xml").write_text(CONFIG % pathlib.Path("clickhouse.xml").read_text())
# Only the native module is needed, and the package's dependencies are not installed.
sys.path.extend(importlib.util.find_spec("chdb").submodule_search_locations)
connection = importlib.import_module("_chdb").connect("data?config-file=config.xml")
inserted = set()


def query(text):
    return connection.query(text, "TSV").bytes().decode().split()


def work(item):
    query("CREATE TABLE IF NOT EXISTS items (name String, n UInt8) ENGINE = KeeperMap('/items') PRIMARY KEY name")
    query("INSERT INTO items VALUES ('%s', 1)" % item)
    inserted.add(item)
    rows = query("SELECT name FROM items")
    assert inserted.issubset(rows), "the table has only %s" % rows


driver.serve(work)
