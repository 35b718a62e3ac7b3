"""Converts pandas durations to numbers, by the node's rules (src/data/features/durations.ts)."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any

_DAY_SECONDS = 86_400
_UNITS = {
    ("nanosecond", "ns"): 1e-9,
    ("microsecond", "us", "\u03bcs"): 1e-6,
    ("millisecond", "ms"): 1e-3,
    ("second", "s", "sec", "secs"): 1,
    ("minute", "min", "mins"): 60,
    ("hour", "h", "hr", "hrs"): 3600,
    ("day", "d"): _DAY_SECONDS,
    ("week", "wk", "wks"): 7 * _DAY_SECONDS,
    ("month", "mo"): 365.25 / 12 * _DAY_SECONDS,
    ("year", "y", "yr", "yrs"): 365.25 * _DAY_SECONDS,
}
_SECONDS = {name: seconds for names, seconds in _UNITS.items() for name in (*names, f"{names[0]}s")}


def holds_durations(column: Any) -> bool:
    """Whether a series holds timedeltas: those of NumPy, of Arrow or of Python."""
    import pandas

    if column.dtype == object:
        return bool(column.notna().any()) and pandas.api.types.infer_dtype(column.dropna()).startswith("timedelta")
    return bool(column.dtype.kind == "m")


def seconds_of(column: Any) -> list[float]:
    """Returns the length of each duration, and NaN for a missing one."""
    import pandas

    second = pandas.Timedelta(seconds=1)
    return [math.nan if pandas.isna(one) else pandas.Timedelta(one) / second for one in column]


def in_schema_unit(column: Mapping[str, Any], cells: Any) -> list[float]:
    """Returns durations in the unit of a schema's column. Categories of durations are days.

    Raises:
        ValueError: the schema gives the column no unit of time.
    """
    unit = column.get("unit", "") if column["kind"] == "number" else "days"
    unit_seconds = _SECONDS.get(unit.strip().casefold())
    if unit_seconds is None:
        raise ValueError(
            f'Column "{column["name"]}" holds durations, but the schema gives it no unit of time. '
            "Pass numbers in the unit that the model was trained on."
        )
    return [seconds / unit_seconds for seconds in seconds_of(cells)]
