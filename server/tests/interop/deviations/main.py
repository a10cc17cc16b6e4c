"""Runs each row of table.py and refusals.py on a server of its own, with sessions of each library, and prints the outcomes."""

import contextlib
import os

import harness
import libraries
import refusals
import restored
import table
from servers import Server

drivers, missing = libraries.start()


def register(name, function):
    function.__name__ = name
    harness.test()(function)


def connect(driver, server, stack, timeout=libraries.TIMEOUT):
    session = driver.connect(server.port, timeout)
    stack.callback(session.spy.retire)
    return session


def run_row(function, want, keys, unrequested):
    with Server(keys, False) as server, contextlib.ExitStack() as stack:
        sessions = {driver.name: connect(driver, server, stack) for driver in drivers if driver.name in want}
        outcomes = function(server, list(sessions.values()))
    check(function.__name__, sessions, outcomes, want, unrequested)


def run_refusal(row):
    with Server(row.keys, row.prepare is Server.fill_disk) as server, contextlib.ExitStack() as stack:
        cells = {driver.name + "." + idiom: driver for driver in drivers for idiom in refusals.idioms(driver.name)}
        sessions = dict.fromkeys(cells)

        def session(cell):
            sessions[cell] = sessions[cell] or connect(cells[cell], server, stack, row.timeout(cell))
            return sessions[cell]

        # A full disk refuses new sessions. Otherwise no cell waits for another, because a session without a login ends at its first ping.
        if row.prepare:
            table.each(cells, session)
            row.prepare(server)
        outcomes = table.each(cells, lambda cell: row.outcome(cell, session(cell)))
    check(row.name, sessions, outcomes, {cell: row.want(cell) for cell in cells}, False)


def check(row, sessions, outcomes, want, unrequested):
    cells, wrong = [], []
    for (name, session), outcome in zip(sessions.items(), outcomes):
        cells.append("%s=%s" % (name, outcome))
        if outcome not in (want[name] if isinstance(want[name], tuple) else [want[name]]):
            wrong.append("%s: got %s, want %s" % (name, outcome, want[name]))
        if session.spy.unrequested and not unrequested:
            wrong.append("%s: got %d replies without a request" % (name, session.spy.unrequested))
    os.write(1, ("outcomes of %s: %s\n" % (row, " ".join(cells))).encode())
    if wrong:
        raise AssertionError("; ".join(wrong))


def run_raw(function):
    with Server({}, False) as server:
        function(server)


def skip(reason):
    raise harness.Skip(reason)


for entry in table.ROWS:
    register(entry[0].__name__, lambda entry=entry: run_row(*entry))
for refusal in refusals.ROWS:
    register(refusal.name, lambda refusal=refusal: run_refusal(refusal))
register("restored_watch", lambda: run_row(restored.restored_watch_on_private_node, restored.WANT, {}, False))
register("restore_cut_short", lambda: run_row(restored.restore_cut_short_by_a_limit, {table.JAVA: "ok"}, {}, False))
register("ping_after_idle_period", lambda: run_raw(table.ping_after_idle_period))
for library, why in missing.items():
    register(library, lambda why=why: skip(why))
harness.run("deviations", parallel=12)
