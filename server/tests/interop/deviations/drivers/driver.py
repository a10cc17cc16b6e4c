"""The driver for Kazoo. ../libraries.py describes the protocol."""

import logging
import os
import sys
import threading

from kazoo.client import KazooClient
from kazoo.exceptions import RolledBackError, ZookeeperError

sessions = {}


def execute(verb, name, argument, number):
    if verb == "connect":
        sessions[name] = KazooClient(argument, timeout=number / 1000)
        sessions[name].start(60)
    elif verb == "get":
        return sessions[name].get(argument)[0].decode()
    elif verb == "set":
        sessions[name].set(argument, b"x" * number)
    elif verb == "multi":
        transaction = sessions[name].transaction()
        transaction.set_data(argument, b"x" * number)
        for result in transaction.commit():
            if isinstance(result, Exception) and not isinstance(result, RolledBackError):
                raise result
    elif verb == "with":
        with sessions[name].transaction() as transaction:
            transaction.set_data(argument, b"x" * number)
    elif verb == "put_all":
        sessions[name].LockingQueue(argument).put_all([b"x" * number, b"y"])
    elif verb == "auth":
        sessions[name].add_auth("digest", argument)
    return ""


def serve(key, verb, name, argument, number):
    try:
        result = "ok " + execute(verb, name, argument, int(number))
    except ZookeeperError as error:
        result = "error %d" % error.code
    except Exception as error:
        result = "error %r" % error
    os.write(1, ("%s %s\n" % (key, result)).encode())


logging.disable(logging.WARNING)
for line in sys.stdin:
    threading.Thread(target=serve, args=line.split(), daemon=True).start()
