"""Runs each row of table.py on a server of its own, with one session of each library, and prints the outcomes."""

import contextlib
import os

import harness
import libraries
import table
from servers import Server

drivers, missing = libraries.start()


def register(name, function):
    function.__name__ = name
    harness.test()(function)


def run_row(function, want, keys, small_disk, unrequested):
    with Server(keys, small_disk) as server, contextlib.ExitStack() as stack:
        sessions = []
        for driver in drivers:
            sessions.append(driver.connect(server.port))
            stack.callback(sessions[-1].spy.retire)
        outcomes = function(server, sessions)
    cells, wrong = [], []
    for session, outcome in zip(sessions, outcomes):
        name = session.library.name
        cells.append("%s=%s" % (name, outcome))
        if outcome not in (want[name] if isinstance(want[name], tuple) else [want[name]]):
            wrong.append("%s: got %s, want %s" % (name, outcome, want[name]))
        if session.spy.unrequested and not unrequested:
            wrong.append("%s: got %d replies without a request" % (name, session.spy.unrequested))
    os.write(1, ("outcomes of %s: %s\n" % (function.__name__, " ".join(cells))).encode())
    if wrong:
        raise AssertionError("; ".join(wrong))


def run_raw(function):
    with Server({}, False) as server:
        function(server)


def skip(reason):
    raise harness.Skip(reason)


for entry in table.ROWS:
    register(entry[0].__name__, lambda entry=entry: run_row(*entry))
register("ping_after_idle_period", lambda: run_raw(table.ping_after_idle_period))
for library, why in missing.items():
    register(library, lambda why=why: skip(why))
harness.run("deviations", parallel=12)
