"""The absolute effects in an analysis's answer, as one data frame."""

from __future__ import annotations

from typing import TYPE_CHECKING

from .rows import Answer, numbers
from .study import data_frame

if TYPE_CHECKING:
    import pandas

NUMBERS = ("time", "estimate", "standardError", "lower", "upper", "pValue")


def list_effects(answer: Answer) -> pandas.DataFrame | None:
    """Returns the standardized predictions, risk contrasts and restricted means, or None if the answer has none."""
    standardized = answer.get("standardized", {})
    comparisons = [
        (standardized.get("quantity"), standardized),
        ("risk", {"contrasts": answer.get("riskContrasts", ())}),
        ("restricted mean", answer.get("restrictedMeans", {})),
    ]
    rows = [
        {
            "quantity": quantity,
            "measure": one.get("measure", "estimate"),
            "group": one["group"],
            "reference": one.get("reference"),
            **numbers(one, NUMBERS),
        }
        for quantity, comparison in comparisons
        for one in [*comparison.get("estimates", ()), *comparison.get("contrasts", ())]
    ]
    return data_frame(rows) if rows else None
