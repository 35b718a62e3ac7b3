"""Converts RPC results to pandas data frames."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Any, Mapping

from .extras import require
from .result_rows import result_of, result_rows

if TYPE_CHECKING:
    import pandas

    from .study import Analysis, Study

INTERVALS = ("accuracyInterval", "evaluationLossInterval", "meanErrorInterval")


def frame(answer: Mapping[str, Any] | Analysis | Study, key: str | None = None) -> pandas.DataFrame:
    """Returns a data frame: the result of a statistics job or query, a training job's rounds, or an RPC result's list.

    In a result, a value with noise is split into columns such as `mean`, `meanStandardError`, `meanLow` and `meanHigh`,
    and a withheld value is NaN. `attrs` holds the result's other fields. A job without a result gives its rounds.

    In a list, times become timestamps. A metric's interval, such as `accuracyInterval`, is also split into
    `accuracyLow` and `accuracyHigh`. The columns `tooNoisy` and `lossTooNoisy` mark metrics that are mostly noise.

    >>> frame(node.job.list())                      # one row per job
    >>> frame(node.job.show(job="3f2a"))            # the result, or one row per round of training
    >>> frame(node.job.show(job="3f2a"), "history") # one row per round of any job
    >>> frame(node.model.evaluate(job="3f2a", against="own"))  # one row per measure; the verdict is in `attrs`
    >>> frame(node.model.validate(job="3f2a", path="/srv/new.csv"))  # one row per measure, group, class and horizon

    Args:
        key: the list to convert, in place of the default.

    Raises:
        ModuleNotFoundError: pandas is not installed.
        ValueError: the RPC result has no such list, or has several and `key` is missing.
    """
    require("notebook", "pandas")
    import pandas

    if not isinstance(answer, Mapping):
        return answer.frame() if key is None else frame(answer.answer, key)
    if key is None and "measures" in answer and "excluded" in answer:
        return _validation_frame(answer)
    if key in (None, "comparison") and "comparison" in answer:
        return _comparison_frame(answer["comparison"])
    if "measures" in answer and "performance" in answer and key not in (None, "notes"):
        report = {"model": answer["model"], "notes": answer.get("notes", []), **answer["performance"]}
        return _validation_frame(report) if key == "performance" else frame(report, key)
    result = result_of(answer) if key is None else None
    if result is not None:
        found, rest = result_rows(result, {one["peer"]: one["organization"] for one in answer.get("participants", [])})
        table = pandas.DataFrame(found)
        table.attrs.update(rest)
        return table
    lists = {name: value for name, value in answer.items() if isinstance(value, list) and name != "warnings"}
    if key is not None and key not in lists:
        raise ValueError(f"There is no list {key!r}. The lists are: {', '.join(lists) or 'none'}.")
    for name in ("history", "rows") if key is None else (key,):
        if name in lists:
            lists = {name: lists[name]}
    if len(lists) != 1:
        names = ", ".join(lists) or "none"
        raise ValueError(f"Expected exactly one list of rows, but found {names}. Choose one with frame(answer, NAME).")
    rows = pandas.json_normalize(next(iter(lists.values())))
    for name in list(rows.columns):
        if name in INTERVALS:
            for end, suffix in enumerate(("Low", "High")):
                rows[name.removesuffix("Interval") + suffix] = rows[name].str[end].astype(float)
        if name.endswith("At"):
            rows[name] = pandas.to_datetime(rows[name], utc=True)
    return rows


def _validation_frame(answer: Mapping[str, Any]) -> pandas.DataFrame:
    """Returns every measure of a validation. `group`, `class` and `horizon` are empty where a row is about all."""
    import pandas

    rows = [
        {
            "group": group.get("name"),
            "class": None if part is group else part.get("name"),
            "horizon": part.get("time"),
            "measure": measure,
            "value": estimate["value"],
            "standardError": estimate["standardError"],
            "low": estimate["interval"][0],
            "high": estimate["interval"][1],
        }
        for group in [answer, *answer.get("groups", [])]
        for part in [group, *group.get("classes", []), *group.get("horizons", [])]
        for measure, estimate in part["measures"].items()
    ]
    columns = ["group", "class", "horizon", "measure", "value", "standardError", "low", "high"]
    table = pandas.DataFrame(rows, columns=columns)
    kept = ("model", "records", "excluded", "warnings", "notes")
    table.attrs.update({name: answer[name] for name in kept if name in answer})
    return table


def _comparison_frame(comparison: Mapping[str, Any]) -> pandas.DataFrame:
    """Returns two models' measures side by side. A gain that is too uncertain for an interval is NaN."""
    import pandas

    rows = []
    for part in [comparison, *comparison.get("horizons", [])]:
        for measure, both in part["measures"].items():
            gain = both.get("gain", {"value": math.nan, "interval": [math.nan, math.nan]})
            rows.append([measure, both["model"], both["other"], gain["value"], *gain["interval"], part.get("time")])
    table = pandas.DataFrame(rows, columns=["measure", "model", "other", "gain", "gainLow", "gainHigh", "horizon"])
    if not comparison.get("horizons"):
        del table["horizon"]
    table.attrs.update({name: value for name, value in comparison.items() if name != "measures"})
    return table
