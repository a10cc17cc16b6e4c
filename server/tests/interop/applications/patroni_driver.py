"""Patroni's ZooKeeper layer for two members, without PostgreSQL. An item is a configuration that the leader publishes."""

import json
import logging
import pathlib

import yaml
from patroni.dcs import get_dcs

import driver
from harness import equal, eventually

logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")


def connect(name):
    settings = yaml.safe_load(pathlib.Path("patroni.yaml").read_text())
    return get_dcs({"scope": "demo", "name": name, "ttl": 30, "loop_wait": 10, "retry_timeout": 10, **settings})


primary = connect("primary")
replica = connect("replica")


def replica_sees(item):
    config = replica.get_cluster().config
    return config and config.data.get("item") == item


def work(item):
    if not primary.get_cluster().leader:
        assert primary.attempt_to_acquire_leader(), "the primary cannot take the leader key"
    assert primary.touch_member({"state": item}), "the primary cannot register"
    assert primary.set_config_value(json.dumps({"item": item})), "the primary cannot write the configuration"
    eventually(lambda: replica_sees(item), "the replica sees the configuration")
    equal(replica.get_cluster().leader.name, "primary", "the leader")


driver.serve(work)
