"""The driver for aiozk. ../libraries.py describes the protocol."""

import asyncio
import logging
import os
import sys

import aiozk
from aiozk import exc, protocol
from aiozk.states import States
from aiozk.transaction import TransactionFailed

sessions = {}


async def execute(verb, name, argument, number):
    if verb == "connect":
        # By default, aiozk repeats a request after each connection loss.
        sessions[name] = aiozk.ZKClient(argument, session_timeout=number / 1000, retry_policy=aiozk.RetryPolicy.once())
        await sessions[name].start()
    elif verb == "get":
        return (await sessions[name].get_data(argument)).decode()
    elif verb == "watch":
        changed = sessions[name].wait_for_events([aiozk.WatchEvent.DATA_CHANGED], argument)
        await sessions[name].get_data(argument, watch=True)
        await changed
    elif verb == "set":
        await sessions[name].set_data(argument, b"x" * number, force=True)
    elif verb == "multi":
        transaction = sessions[name].begin_transaction()
        transaction.set_data(argument, b"x" * number)
        for result in (await sessions[name].send(transaction.request)).responses:  # commit() would discard the codes
            if isinstance(result, Exception):
                raise result
    elif verb == "with":
        async with sessions[name].begin_transaction() as transaction:
            transaction.set_data(argument, b"x" * number)
    elif verb == "resume":
        sessions[name].session.state.transition_to(States.SUSPENDED)
        await sessions[name].session.ensure_safe_state()
    elif verb == "auth":
        await sessions[name].send(protocol.AuthRequest(type=0, scheme="digest", auth=argument.encode()))
    return ""


async def serve(key, verb, name, argument, number):
    try:
        result = "ok " + await execute(verb, name, argument, int(number))
    except (exc.UnknownError, TransactionFailed):
        result = "error unknown"
    except exc.ResponseError as error:
        result = "error %d" % error.error_code
    except (exc.FailedRetry, exc.TimeoutError):  # it notices a closed connection only when a ping times out
        result = "error -4"
    except Exception as error:
        result = "error %r" % error
    os.write(1, ("%s %s\n" % (key, result)).encode())


async def main():
    calls = []  # the event loop has only weak references to them
    while line := await asyncio.to_thread(sys.stdin.readline):
        calls.append(asyncio.create_task(serve(*line.split())))
    os._exit(0)


logging.disable(logging.ERROR)
sys.stdout = sys.stderr  # aiozk prints unknown codes
asyncio.run(main())
