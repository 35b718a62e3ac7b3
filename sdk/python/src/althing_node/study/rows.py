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


def with_site_names(value: Any, names: Mapping[str, str]) -> Any:
    """Returns a copy in which organizations' names replace their peer IDs. A shared name gets the end of the ID."""
    if isinstance(value, Mapping):
        return {key: with_site_names(one, names) for key, one in value.items()}
    if isinstance(value, list):
        return [with_site_names(one, names) for one in value]
    if isinstance(value, str):
        for peer, name in names.items():
            if peer in value:
                value = value.replace(peer, name if [*names.values()].count(name) == 1 else f"{name} ({peer[-6:]})")
    return value


def study_rows(analyses: Sequence[Answer]) -> list[Row]:
    """Returns the rows of all analyses. `analysis` is an analysis's name, or else its index."""
    return [
        {"analysis": one.get("name", index), "kind": one["kind"], **row}
        for index, one in enumerate(analyses)
        for row in analysis_rows(one)
    ]


def analysis_rows(analysis: Answer) -> list[Row]:
    """Returns no rows for a kind that is newer than this package."""
    if "refused" in analysis:
        return [{"refused": analysis["refused"]["reason"]}]
    if analysis["kind"] == "table_one":
        return [row for column in analysis["rows"] for row in _column_rows(column, analysis["groups"])]
    if analysis["kind"] == "meta_analysis":
        return [row for term in analysis["pooled"] for row in _pooled_rows(term, "ratio" in analysis)]
    if analysis["kind"] == "validation":
        return list(_performance_rows(analysis))
    if analysis["kind"] == "event_rates":
        return [row for group in (analysis, *(analysis["groups"] if "by" in analysis else ())) for row in _rate_rows(group)]
    if analysis["kind"] == "two_by_two":
        return [row for group in analysis["groups"] for row in _association_rows(group)]
    if analysis["kind"] in ("kaplan_meier", "cumulative_incidence"):
        return curve_rows(analysis, "points", ("time", "atRisk", "events", "censored", *ESTIMATE))
    return [_coefficient_row(one, "ratio" in analysis) for one in analysis.get("coefficients", ())]


def labeled_curves(analysis: Answer) -> Iterator[tuple[Row, Answer]]:
    """Yields each curve with its `group`, and under competing risks its `cause`."""
    for part in analysis.get("causes", [analysis]):
        cause = {"cause": part["cause"]} if "cause" in part else {}
        yield from (({**cause, "group": curve["group"]}, curve) for curve in part["curves"])


def curve_rows(analysis: Answer, field: str, keys: Sequence[str]) -> list[Row]:
    return [{**labels, **numbers(point, keys)} for labels, curve in labeled_curves(analysis) for point in curve.get(field, ())]


def _measure_rows(group: Answer, counts: Sequence[str], measures: Mapping[str, Answer]) -> list[Row]:
    place = {"group": group.get("group"), **numbers(group, counts)}
    return [{**place, "measure": name, **numbers(one, (*ESTIMATE, "statistic", "pValue"))} for name, one in measures.items() if one]


def _rate_rows(group: Answer) -> list[Row]:
    ratio = {**group["ratio"], "pValue": group["pValue"]} if "ratio" in group else {}
    return _measure_rows(group, ("records", "events", "personTime"), {"rate": group["rate"], "rate ratio": ratio})


def _association_rows(group: Answer) -> list[Row]:
    crude, pooled = group.get("crude", {}), group.get("mantelHaenszel", {})
    measures = {
        "risk": {"estimate": number(group["events"]) / number(group["records"])},
        "risk difference": crude.get("riskDifference", {}),
        "risk ratio": crude.get("riskRatio", {}),
        "odds ratio": {**crude.get("oddsRatio", {}), **crude.get("test", {})},
        "Mantel-Haenszel odds ratio": {**pooled.get("oddsRatio", {}), **pooled.get("test", {})},
        "homogeneity": pooled.get("homogeneity", {}),
    }
    return _measure_rows(group, ("records", "events"), measures)


def _omissions(sites: Sequence[Answer]) -> Row:
    terms = dict.fromkeys(term for one in sites for term in one.get("notAdjustedFor", ()))
    return {"notAdjustedFor": ", ".join(terms)} if terms else {}


def _pooled_rows(term: Answer, has_ratio: bool) -> Iterator[Row]:
    for one in term["sites"]:
        yield {"model": "site", "site": one["site"], **_coefficient_row(one, has_ratio), **numbers(one, ("fixedWeight", "randomWeight")), **_omissions([one])}

    for suffix, pooled, sites in (("", term, term["sites"]), ("FullyAdjusted", term.get("fullyAdjusted"), ())):
        if pooled is not None:
            heterogeneity = numbers(pooled.get("heterogeneity", {}), ("tauSquared", "iSquared"))
            yield {"model": f"fixed{suffix}", **_coefficient_row(pooled["fixed"], has_ratio), **_omissions(sites)}
            yield {"model": f"random{suffix}", **_coefficient_row(pooled["random"], has_ratio), **heterogeneity, **_omissions(sites)}


def _performance_rows(validation: Answer) -> Iterator[Row]:
    samples = [(name, None, validation.get(name, {})) for name in ("apparent", "crossValidated")]
    samples += [("external" if "excluded" in one else "site", one["site"], one.get("performance", {})) for one in validation["sites"]]
    for sample, site, performance in samples:
        for measure, value in performance.items():
            if isinstance(value, Mapping):
                yield {"sample": sample, "site": site, "measure": measure, **numbers(value, ESTIMATE)}


def _coefficient_row(coefficient: Answer, has_ratio: bool) -> Row:
    row = {"term": coefficient["term"], **numbers(coefficient, COEFFICIENT)}
    if has_ratio:
        row.update(zip(("ratio", "ratioLower", "ratioUpper"), numbers(coefficient.get("ratio", {}), ESTIMATE).values()))
    return row | {key: coefficient[key] for key in ("missingInformation", "caution", "withheld") if key in coefficient}


def _column_rows(column: Answer, groups: Sequence[Answer]) -> Iterator[Row]:
    """Yields a row for each group and level. The rows of all groups together have no `group`, and hold the comparison."""
    name = column["column"]
    if column["kind"] == "withheld":
        yield {"column": name, "withheld": column["reason"]}
        return
    test = column.get("test", {})
    comparison = {**numbers(column, ["standardizedDifference"]), "test": test.get("name"), **numbers(test, ["pValue"])}
    comparison |= dict(zip(("pValueLower", "pValueUpper"), test.get("pValueBounds", ())))
    comparison |= dict(zip(("likelyPValueLower", "likelyPValueUpper"), test.get("likelyPValues", ())))
    for row in _summary_rows(column["overall"]):
        yield {"column": name, "group": None, **row, **comparison}
    for group, summary in zip(groups, column["groups"], strict=True):
        for row in _summary_rows(summary):
            yield {"column": name, "group": group["group"], **row}


def _summary_rows(summary: Answer) -> Iterator[Row]:
    mark = {"hasFewMissing": True} if summary.get("hasFewMissing") else {}
    if "levels" not in summary:
        interval = dict(zip(("lower", "upper"), summary.get("meanInterval", ())))
        yield {"level": None, **numbers(summary, ("count", "missing", *NUMBER_SUMMARY)), **interval, **mark}
        return
    for level in summary["levels"]:
        counts = numbers({**level, "missing": summary["missing"]}, ("count", "missing", "proportion"))
        counts |= {f"{key}WithMissing": value for key, value in level.get("withMissing", {}).items()}
        yield {"level": level["level"], **counts, **dict(zip(("lower", "upper"), level.get("interval", ()))), **mark}
