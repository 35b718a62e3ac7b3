"""The variances and the predicted effects in the answer of a mixed model."""

from __future__ import annotations

from itertools import combinations
from math import sqrt
from typing import TYPE_CHECKING, Any

from .rows import Answer, number
from .study import data_frame

if TYPE_CHECKING:
    import pandas


def list_variance_rows(answer: Answer) -> list[list[Any]]:
    """Returns rows of a group, one effect or two, their variance or covariance, and its root or their correlation."""
    rows: list[list[Any]] = []
    for component in _list_components(answer):
        group, terms, deviations = component["group"], component["terms"], component["standardDeviations"]
        rows += [[group, term, None, deviations[i] ** 2, deviations[i]] for i, term in enumerate(terms)]
        for i, j in combinations(range(len(terms)), 2):
            correlation = component["correlations"][i][j]
            rows.append(
                [group, terms[i], terms[j], (correlation or 0) * deviations[i] * deviations[j], number(correlation)]
            )

    if rows and answer["family"] == "gaussian":
        rows.append(["Residual", None, None, answer["dispersion"], sqrt(answer["dispersion"])])
    return rows


def _list_components(answer: Answer) -> list[Answer]:
    intercepts = answer.get("randomIntercepts")
    if intercepts is None:
        return list(answer.get("varianceComponents", {}).get("components", []))
    effects = answer.get("clusterEffects")
    group = effects[0]["group"] if effects else intercepts.get("column", intercepts["cluster"])
    return [{"group": group, "terms": ["(Intercept)"], "standardDeviations": [intercepts["standardDeviation"]]}]


def tabulate_effects(effects: Answer) -> pandas.DataFrame:
    """Returns a row for each cluster of one entry of `clusterEffects`, and a column for each effect."""
    clusters = effects["clusters"]
    keys = {"organization": [one["site"] for one in clusters]}
    if clusters[0]["labels"]:
        keys["label"] = [":".join(one["labels"]) for one in clusters]
    frame = data_frame([one["estimates"] for one in clusters], columns=effects["terms"])
    return frame.assign(**keys).set_index(list(keys)).sort_index()
