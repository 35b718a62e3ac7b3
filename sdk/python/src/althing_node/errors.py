"""Errors, and the warnings in a result."""

from __future__ import annotations

import functools
import re
import sys
import warnings
from typing import Any

# Other organizations choose names and levels, and a terminal obeys control characters.
CONTROLS = re.compile("[\x00-\x1f\x7f-\x9f\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]")


def printable(text: str) -> str:
    return CONTROLS.sub("\ufffd", text)


class AlthingError(Exception):
    """The node refused a call or could not be reached.

    `code` is stable across versions. The message says what went wrong and what to do.
    """

    def __init__(self, message: str, *, code: str, facts: dict[str, Any] | None = None, status: int | None = None):
        super().__init__(message)
        self.code = code
        self.facts = facts or {}
        self.status = status

    def __reduce__(self) -> tuple[Any, ...]:
        """Ray pickles a worker's error to raise it in the driver."""
        return functools.partial(type(self), code=self.code), self.args, vars(self)


class RefusedError(AlthingError):
    """A policy, a member or a disclosure guard refused a study or one of its analyses, or a fit has no estimate."""


class AnswerWarning(UserWarning):
    """A reason why a result may be inaccurate. `code` is stable across versions."""

    def __init__(self, message: str, code: str = ""):
        super().__init__(message)
        self.code = code


def warn_about(result: Any) -> None:
    """Issues an `AnswerWarning` for each warning in the `answer` of a job or query, or about a trained model."""
    if not isinstance(result, dict):
        return
    for notice in result.get("codedNotices", []):
        if notice["code"] == "job.earlier_version":
            warn(notice["message"], notice["code"])
    _warn_about_model(result)
    if isinstance(result.get("against"), dict):
        _warn_about_model(result["against"], "against: ")
    # A release of several queries has one list of warnings beside its answers, and a validation beside its measures.
    answer = result if "answers" in result or "measures" in result else result.get("answer")
    if answer is None and result.get("state") == "completed":
        answer = result.get("coverage")
    for one in answer.get("warnings", []) if isinstance(answer, dict) else []:
        warn(one["message"], one["code"])


def _warn_about_model(model: dict[str, Any], prefix: str = "") -> None:
    for field, code in (
        ("versionWarning", "job.earlier_version"),
        ("erasureWarning", "model.erased_records"),
        ("unfinishedWarning", "model.unfinished"),
        ("inputWarning", "model.input_gaps"),
    ):
        if field in model:
            warn(prefix + model[field], code)


def warn(message: str, code: str) -> None:
    """Issues an `AnswerWarning` at the user's call."""
    warnings.warn(AnswerWarning(printable(f"{message} ({code})"), code), stacklevel=_caller_level())


def _caller_level() -> int:
    """The `stacklevel` of the nearest frame outside this package, for a warning that the caller issues."""
    level, frame = 1, sys._getframe(1)
    while frame.f_back is not None and str(frame.f_globals.get("__package__")).partition(".")[0] == __package__:
        level, frame = level + 1, frame.f_back
    return level
