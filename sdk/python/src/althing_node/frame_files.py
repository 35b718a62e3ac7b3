"""Writes a pandas data frame as a CSV file that a node reads."""

from __future__ import annotations

import math
import sys
from pathlib import Path
from typing import IO, Any

from .durations import holds_durations, seconds_of
from .errors import printable


def write_frame(frame: Any, to: Path | IO[bytes]) -> None:
    # pandas would spell some categories, such as intervals and dates, in another way than `str`.
    spelled = frame.copy(deep=False)
    for name in frame.select_dtypes("category"):
        spelled[name] = frame[name].cat.rename_categories(str)
    for at, (name, column) in enumerate(frame.items()):
        if holds_durations(column):
            spelled.isetitem(at, [_duration_text(seconds) for seconds in seconds_of(column)])
        elif column.dtype.kind not in "biufM" and any(isinstance(one, str) and not one.strip() for one in column):
            print(printable(f'In column "{name}", empty strings are treated as missing.'), file=sys.stderr)
    spelled.to_csv(to, index=False)


def _duration_text(seconds: float) -> str:
    """Writes a duration as in ISO 8601, which a node converts to one unit."""
    return "" if math.isnan(seconds) else f"{'-' if seconds < 0 else ''}PT{abs(seconds):.9f}S"
