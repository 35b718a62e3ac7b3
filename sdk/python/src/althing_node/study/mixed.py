"""The variances and the predicted effects in the answer of a mixed model."""

from __future__ import annotations

from itertools import combinations
from math import sqrt
from typing import TYPE_CHECKING, Any

from .rows import Answer, number
from .study import data_frame

if TYPE_CHECKING:
    import pandas

_REQUEST = "fit the model again with `cluster_effects=True`, or with `clusterEffects: true` in a job file."
_REASONS = {
    "person": "They describe individual people, so they stay at their organizations.",
    "site": f"They name the organizations, so you must ask for them: {_REQUEST}",
    "column": (
        "Its clusters' labels stay at their organizations unless the schema also lists the column as a category under "
        f"`features`. If it does, {_REQUEST}"
    ),
}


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
    cluster, deviation = intercepts["cluster"], intercepts["standardDeviation"]
    return [{"group": group, "cluster": cluster, "terms": ["(Intercept)"], "standardDeviations": [deviation]}]


def explain_missing_effects(answer: Answer) -> list[str]:
    """Returns the reason for each group whose predicted effects the answer lacks."""
    effects = {one["group"]: one for one in answer.get("clusterEffects", [])}
    clusters = {one["group"]: one["cluster"] for one in _list_components(answer)}
    return [
        f"The fit does not report the effects of {group}. {effects.get(group, {}).get('withheld', _REASONS[cluster])}"
        for group, cluster in clusters.items()
        if "clusters" not in effects.get(group, {})
    ]


def tabulate_effects(effects: Answer) -> pandas.DataFrame:
    """Returns a row for each cluster of one entry of `clusterEffects`, and a column for each effect."""
    clusters = effects["clusters"]
    keys = {"organization": [one["site"] for one in clusters]}
    if clusters[0]["labels"]:
        keys["label"] = [":".join(one["labels"]) for one in clusters]
    frame = data_frame([one["estimates"] for one in clusters], columns=effects["terms"])
    return frame.assign(**keys).set_index(list(keys)).sort_index()
