"""Turns a fit's crude effects, counts of levels and subgroups into rows. The node has hidden the small counts."""

from __future__ import annotations

from collections.abc import Sequence

from .rows import COEFFICIENT, Answer, Row, number, numbers

COUNTS = ("records", "events")


def crude_rows(crude: Sequence[Answer]) -> list[Row]:
    return [{"term": one["term"], **numbers(one, COEFFICIENT)} for model in crude for one in model["coefficients"]]


def count_rows(terms: Sequence[Answer]) -> list[Row]:
    return [
        {"term": one["term"], "level": level["level"], **numbers(level, COUNTS)}
        for one in terms
        for level in one["levels"]
    ]


def subgroup_rows(subgroups: Answer) -> list[Row]:
    return [
        {
            "by": one["term"],
            "level": level["level"],
            **numbers(level, COUNTS),
            "term": coefficient["term"],
            **numbers(coefficient, COEFFICIENT),
            "interactionPValue": number(one.get("interaction", {}).get("pValue")),
        }
        for one in subgroups["by"]
        for level in one["levels"]
        for coefficient in level["coefficients"]
    ]


def label_subgroups(subgroups: Answer, overall: Answer, index: int, table: Answer) -> list[tuple[str, Answer]]:
    """Pairs the rows of the node's table, which are in the answer's order, with the effect's coefficient at `index`."""
    blank = dict.fromkeys(COEFFICIENT)
    coefficients = [overall]
    for one in subgroups["by"]:
        coefficients += [blank, *(level["coefficients"][index] for level in one["levels"])]

    labels = []
    for at, (label, *counts, _, interaction) in enumerate(table["rows"]):
        if at > 0 and at not in table["indented"]:
            detail = interaction and f"interaction p {interaction}"
        else:
            detail = "/".join(reversed(counts))
        labels.append(f"{label} ({detail})" if detail else label)
    return list(zip(labels, coefficients, strict=True))
