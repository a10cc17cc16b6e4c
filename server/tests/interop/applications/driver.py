"""The protocol of application.py, for the drivers in Python."""

import os
import sys
import traceback

REPLIES = os.fdopen(os.dup(1), "w", buffering=1)
os.dup2(2, 1)  # the application's own output belongs in its log


def serve(work):
    for line in sys.stdin:
        try:
            work(line.strip())
            print("ok", file=REPLIES)
        except Exception as error:  # the caller decides whether to retry
            traceback.print_exc()
            print(repr(error), file=REPLIES)
    os._exit(0)
