"""Converts RPC results to pandas data frames."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Mapping

from .extras import require

if TYPE_CHECKING:
    import pandas

INTERVALS = ("accuracyInterval", "evaluationLossInterval", "meanErrorInterval")


def frame(answer: Mapping[str, Any]) -> pandas.DataFrame:
    """Returns a result's rows as a data frame: its only list, a job's `history`, or a report's `rows`.

    Times become timestamps. A metric's interval, such as `accuracyInterval`, is also split into `accuracyLow` and
    `accuracyHigh`. The columns `tooNoisy` and `lossTooNoisy` mark metrics that are mostly noise.

    >>> frame(node.job.list())                  # one row per job
    >>> frame(node.job.show(job="3f2a"))        # one row per round

    Raises:
        ModuleNotFoundError: pandas is not installed.
        ValueError: the result has no list, or several. Choose one with `pandas.DataFrame(answer["..."])`.
    """
    require("notebook", "pandas")
    import pandas

    lists = {name: value for name, value in answer.items() if isinstance(value, list) and name != "warnings"}
    for name in ("history", "rows"):
        if name in lists:
            lists = {name: lists[name]}
    if len(lists) != 1:
        names = ", ".join(lists) or "none"
        raise ValueError(f"Expected exactly one list of rows, but found {names}. Choose one with pandas.DataFrame(answer[...]).")
    rows = pandas.json_normalize(next(iter(lists.values())))
    for name in list(rows.columns):
        if name in INTERVALS:
            for end, suffix in enumerate(("Low", "High")):
                rows[name.removesuffix("Interval") + suffix] = rows[name].str[end].astype(float)
        if name.endswith("At"):
            rows[name] = pandas.to_datetime(rows[name], utc=True)
    return rows
