"""The result of one analysis, and the descriptive kinds: Table 1 and Kaplan-Meier curves."""

from __future__ import annotations

import os
from pathlib import Path
from typing import TYPE_CHECKING, Any, Sequence

from ..extras import require
from .rows import ESTIMATE, Answer, analysis_rows, numbers
from .summary import Summary

if TYPE_CHECKING:
    import pandas

    from .study import Study


def data_frame(rows: Sequence[Any], **options: Any) -> pandas.DataFrame:
    """Builds a data frame. pandas is optional, so it is imported on first use."""
    require("notebook", "pandas")
    import pandas

    return pandas.DataFrame(rows, **options)


class Analysis:
    """The result of one analysis. Only its data frames and series need pandas, and a withheld value in them is NaN.

    Attributes:
        job: the study that it belongs to.
        answer: its entry in the `answer.analyses` of `job.show`.
        nobs: the number of rows used. Like every count, it is noisy in a differentially private study.
        dropped: the number of rows dropped for missing values.
    """

    def __init__(self, job: Study, answer: Answer, summary: Summary):
        self.job, self.answer, self._summary = job, answer, summary
        self.nobs: float = answer["records"]
        self.dropped: float = answer["dropped"]

    def __repr__(self) -> str:
        return self._summary.as_text()

    def _repr_html_(self) -> str:
        return self._summary.as_html()

    def summary(self) -> Summary:
        """Returns the tables as a paper would print them, with warnings and notes."""
        return self._summary

    def frame(self) -> pandas.DataFrame:
        """Returns the unrounded numbers. Intervals are at 95%."""
        return data_frame(analysis_rows(self.answer))

    def report(self, path: str | os.PathLike[str]) -> Path:
        """Writes the report of the whole study, as `Study.report` does."""
        return self.job.report(path)


class TableOne(Analysis):
    """Table 1. `frame()` has a row for each column, group and level. Rows without a `group` describe all records."""


class KaplanMeier(Analysis):
    """Survival curves. `frame()` has a row for each group and time, with the number at risk and the 95% band."""

    @property
    def medians(self) -> pandas.DataFrame:
        """Each group's size, events and median survival time. A median that is not reached is NaN."""
        rows = [
            {"group": curve["group"], **numbers(curve, ("records", "events")), **numbers(curve["median"], ESTIMATE)}
            for curve in self.answer["curves"]
        ]
        return data_frame(rows).set_index("group")

    @property
    def log_rank(self) -> Answer | None:
        """The test's `statistic`, `degreesOfFreedom` and `pValue`, if the groups were compared."""
        return self.answer.get("logRank")
