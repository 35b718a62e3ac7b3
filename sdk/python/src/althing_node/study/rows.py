"""Turns the analyses of a study into flat rows. Columns have the names of the answer's fields."""

from __future__ import annotations

import math
from typing import Any, Iterator, Mapping, Sequence

Row = dict[str, Any]
Answer = Mapping[str, Any]

ESTIMATE = ("estimate", "lower", "upper")
COEFFICIENT = ("estimate", "standardError", "statistic", "pValue", "lower", "upper")
NUMBER_SUMMARY = ("mean", "standardDeviation", "lowerQuartile", "median", "upperQuartile")


def number(value: float | None) -> float:
    """Returns NaN for a value that is withheld or does not apply."""
    return math.nan if value is None else value


def numbers(answer: Answer, keys: Sequence[str]) -> Row:
    return {key: number(answer.get(key)) for key in keys}


def study_rows(analyses: Sequence[Answer]) -> list[Row]:
    """Returns the rows of all analyses. `analysis` is an analysis's name, or else its index."""
    return [
        {"analysis": one.get("name", index), "kind": one["kind"], **row}
        for index, one in enumerate(analyses)
        for row in analysis_rows(one)
    ]


def analysis_rows(analysis: Answer) -> list[Row]:
    if "refused" in analysis:
        return [{"refused": analysis["refused"]["reason"]}]
    if analysis["kind"] == "table_one":
        return [row for column in analysis["rows"] for row in _column_rows(column, analysis["groups"])]
    if analysis["kind"] == "kaplan_meier":
        keys = ("time", "atRisk", "events", "censored", *ESTIMATE)
        return [{"group": curve["group"], **numbers(point, keys)} for curve in analysis["curves"] for point in curve["points"]]
    return [_coefficient_row(one, "ratio" in analysis) for one in analysis["coefficients"]]


def _coefficient_row(coefficient: Answer, has_ratio: bool) -> Row:
    row = {"term": coefficient["term"], **numbers(coefficient, COEFFICIENT)}
    if has_ratio:
        row.update(zip(("ratio", "ratioLower", "ratioUpper"), numbers(coefficient.get("ratio", {}), ESTIMATE).values()))
    if "withheld" in coefficient:
        row["withheld"] = coefficient["withheld"]
    return row


def _column_rows(column: Answer, groups: Sequence[Answer]) -> Iterator[Row]:
    """Yields a row for each group and level. The rows of all groups together have no `group`, and hold the comparison."""
    name = column["column"]
    if column["kind"] == "withheld":
        yield {"column": name, "withheld": column["reason"]}
        return
    test = column.get("test", {})
    comparison = {**numbers(column, ["standardizedDifference"]), "test": test.get("name"), **numbers(test, ["pValue"])}
    for row in _summary_rows(column["overall"]):
        yield {"column": name, "group": None, **row, **comparison}
    for group, summary in zip(groups, column["groups"], strict=True):
        for row in _summary_rows(summary):
            yield {"column": name, "group": group["group"], **row}


def _summary_rows(summary: Answer) -> Iterator[Row]:
    if "levels" not in summary:
        interval = dict(zip(("lower", "upper"), summary.get("meanInterval", ())))
        yield {"level": None, **numbers(summary, ("count", "missing", *NUMBER_SUMMARY)), **interval}
        return
    for level in summary["levels"]:
        counts = numbers({**level, "missing": summary["missing"]}, ("count", "missing", "proportion"))
        yield {"level": level["level"], **counts, **dict(zip(("lower", "upper"), level.get("interval", ())))}
