"""Runs one embedded ClickHouse in the directory that its argument names. A process can hold only one engine.

Each line of standard input is a query as a JSON string. Each reply is a line with a JSON object that has "rows" or "error".
"""

import importlib.util
import json
import os
import sys


def main(directory):
    replies = os.fdopen(os.dup(1), "w", buffering=1)
    os.dup2(2, 1)  # the engine prints to standard output too
    # Importing the package would start and stop an engine, which leaves S3Queue unusable. Only the native module is needed.
    sys.path.extend(importlib.util.find_spec("chdb").submodule_search_locations)
    connection = importlib.import_module("_chdb").connect("%s/data?config-file=%s/config.xml" % (directory, directory))
    for line in sys.stdin:
        try:
            reply = {"rows": connection.query(json.loads(line), "TSV").bytes().decode().splitlines()}
        except Exception as error:  # the test decides whether the query may fail
            reply = {"error": str(error).splitlines()[0]}
        replies.write(json.dumps(reply) + "\n")
    os._exit(0)


main(sys.argv[1])
