"""Restates the node's questions in a function's arguments, because a notebook cannot pass flags."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from contextlib import contextmanager

from .errors import AlthingError

# The value is a shell word, which ends the sentence or precedes the other choice.
_CHOICE = re.compile(r"--(person|event)[ =]('(?:[^']|'\\'')*'|\S+?)(?=\.(?:\s|$)| or --)")


def restate_choices(message: str) -> str:
    """Restates the choice of a person or an event, and the confirmation of a file."""
    message = _CHOICE.sub(_spell_choice, message).replace("--no-person", "person=False")
    return re.sub(r"(?<=[Pp]ass )--accept(?!-)", "accept=True", message).replace("--person", "`person`")


def _spell_choice(flag: re.Match[str]) -> str:
    value = flag[2].removeprefix("'").removesuffix("'").replace("'\\''", "'")
    return f"{flag[1]}={json.dumps(value, ensure_ascii=False)}"


@contextmanager
def restating_choices() -> Iterator[None]:
    try:
        yield
    except AlthingError as error:
        error.args = (restate_choices(str(error)),)
        raise
