"""Calls a project's function with invented values, which must not end up among its real results."""

from __future__ import annotations

import builtins
import contextlib
import io
import json
import os
from collections.abc import Callable
from typing import Any


def try_apart(function: Callable[[], Any]) -> tuple[Any, str | None]:
    """Calls a function in a copy of this process, and discards what it prints, or writes to files that it opens.

    Returns:
        Its result as JSON gives it back, and None; or None and its error.
    """
    reading, writing = os.pipe()
    if (child := os.fork()) == 0:
        try:
            with open(writing, "w", encoding="utf-8") as pipe:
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
    real_open = open

    def open_unless_writing(file: Any, mode: str = "r", *args: Any, **options: Any) -> Any:
        is_read = not {*"wax+"} & {*mode}
        return real_open(file if is_read else os.devnull, mode.replace("x", "w"), *args, **options)

    vars(builtins)["open"] = vars(io)["open"] = open_unless_writing
    for stream in (1, 2):
        os.dup2(os.open(os.devnull, os.O_WRONLY), stream)
    try:
        with contextlib.redirect_stdout(io.StringIO()):
            return json.dumps([function(), None])
    except Exception as error:
        return json.dumps([None, repr(error)])
