"""The arguments and lines of the programs for Python."""

import os
import sys
import threading

ROLE, BOOTSTRAP, REGISTRY = sys.argv[1:]
PROTOCOL, _, AUTO_OFFSET_RESET = ROLE.partition("-")


def say(*words):
    print(*words, flush=True)


def send_of(line):
    """Returns the key and the values of a line `send`."""
    _, key, *values = line.encode().split()
    return key, values


def _exit_at_end_of_input():
    while os.read(0, 1):
        pass
    os._exit(0)


def run(consume, produce):
    try:
        if AUTO_OFFSET_RESET:
            threading.Thread(target=_exit_at_end_of_input, daemon=True).start()
            consume()
        else:
            produce()
    except Exception as error:
        say("error", repr(error))
        raise
