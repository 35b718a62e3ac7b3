"""Calls a project's function with invented values, which must not end up among its real results."""

from __future__ import annotations

import builtins
import contextlib
import fcntl
import io
import json
import logging
import os
import sys
from collections.abc import Callable
from typing import Any

_WRITING = os.O_WRONLY | os.O_RDWR


def try_apart(function: Callable[[], Any]) -> tuple[Any, str | None]:
    """Calls a function in a copy of this process, and discards what it prints, logs or writes.

    Returns:
        Its result as JSON gives it back, and None; or None and its error.
    """
    reading, writing = os.pipe()
    if (child := os.fork()) == 0:
        try:
            with open(writing, "w", encoding="utf-8") as pipe:
                _discard_writes(writing)
                pipe.write(_outcome_of(function))
        finally:
            os._exit(0)

    os.close(writing)
    with open(reading, encoding="utf-8") as pipe:
        outcome = pipe.read()
    os.waitpid(child, 0)
    result, error = json.loads(outcome) if outcome else (None, "an exit")
    return result, error


def _outcome_of(function: Callable[[], Any]) -> str:
    try:
        with contextlib.redirect_stdout(io.StringIO()):
            return json.dumps([function(), None])
    except Exception as error:
        return json.dumps([None, repr(error)])


def _discard_writes(kept_descriptor: int) -> None:
    """Sends this process's output nowhere: that to files and sockets which are open, and to files which it opens."""
    nowhere = os.open(os.devnull, os.O_RDWR)
    for descriptor in {*map(int, os.listdir("/dev/fd"))} - {kept_descriptor, nowhere}:
        # The listing's own descriptor is closed by now.
        with contextlib.suppress(OSError):
            if fcntl.fcntl(descriptor, fcntl.F_GETFL) & _WRITING:
                os.dup2(nowhere, descriptor)
    # A handler may rotate its file, or open it with the `open` that it has kept.
    logging.disable(sys.maxsize)

    real_open, real_os_open = open, os.open

    def open_unless_writing(file: Any, mode: str = "r", *args: Any, **options: Any) -> Any:
        is_real = isinstance(file, int) or not {*"wax+"} & {*mode}
        return real_open(file if is_real else os.devnull, mode.replace("x", "w"), *args, **options)

    def os_open_unless_writing(path: Any, flags: int, *args: Any, **options: Any) -> int:
        # `tempfile` removes what it creates.
        is_real = not flags & _WRITING or flags & os.O_EXCL
        return real_os_open(path if is_real else os.devnull, flags, *args, **options)

    vars(builtins)["open"] = vars(io)["open"] = open_unless_writing
    vars(os)["open"] = os_open_unless_writing
