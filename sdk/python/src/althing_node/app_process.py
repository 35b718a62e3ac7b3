"""What concerns the process of a Flower app or a FLARE script as a whole: its stated records and its restart."""

from __future__ import annotations

import logging
import os
import sys
from typing import NoReturn

from .errors import AlthingError

_MAX_RECORDS = 2**32 - 1
# The app may change these before its trial ends.
_START_DIRECTORY, _START_ENVIRONMENT = os.getcwd(), dict(os.environ)

_log = logging.getLogger("althing_node")


def read_record_count() -> int | None:
    """Returns the number of training records that the operator has stated in `ALTHING_RECORD_COUNT`.

    Raises:
        AlthingError: `trainer.cannot_start` if it is not a count.
    """
    text = os.environ.get("ALTHING_RECORD_COUNT")
    if text is None:
        return None
    if not (text.isascii() and text.isdigit() and int(text) <= _MAX_RECORDS):
        message = "ALTHING_RECORD_COUNT must be the number of this organization's training records."
        raise AlthingError(message, code="trainer.cannot_start")
    return int(text)


def can_restart() -> bool:
    """Whether this process can replace itself. One of several ranks cannot, because the others keep their state."""
    return os.environ.get("WORLD_SIZE", "1") == "1" and bool(getattr(sys, "orig_argv", None))


def discard_trial() -> NoReturn:
    """Replaces this process by a new one, or else ends it, so that no job sees what a trial has left in memory."""
    _log.warning("The trial round has ended. This process %s.", "starts again" if can_restart() else "ends")
    sys.stdout.flush()
    sys.stderr.flush()
    if not can_restart():
        # A status of 0 would leave the other ranks waiting.
        os._exit(1)
    os.chdir(_START_DIRECTORY)
    os.execve(sys.executable, [sys.executable, *vars(sys)["orig_argv"][1:]], _START_ENVIRONMENT)
