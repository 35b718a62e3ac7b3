"""The results of the kinds of analysis that are not a single fit."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from . import plots
from .effects import list_effects
from .rows import ESTIMATE, Answer, curve_rows, labeled_curves, numbers, with_site_names
from .study import Analysis, data_frame, register_kind

if TYPE_CHECKING:
    import pandas


@register_kind("table_one")
class TableOne(Analysis):
    """Table 1. `frame()` has a row for each column, group and level. Rows without a `group` describe all records.

    A few missing values are counted with a group's first level, which then has `countWithMissing` in place of `count`.
    `hasFewMissing` marks the rows whose proportions count them in the denominator, or whose statistics are rounded.
    """


class Curves(Analysis):
    """Estimates over time."""

    _start, _title = 1, "Survival"

    @property
    def at_times(self) -> pandas.DataFrame:
        """Each curve's estimate and 95% interval at the analysis's `times`."""
        return data_frame(curve_rows(self.answer, "atTimes", ("time", *ESTIMATE)))

    def plot(self, ax: Any = None) -> Any:
        """Draws the curves with their 95% bands, and returns matplotlib's axes."""
        columns = {"cause": self.answer["event"], "group": self.answer.get("by", "")}
        curves = [
            (", ".join(self.job.label(columns[key], level) for key, level in levels.items()), curve["points"])
            for levels, curve in labeled_curves(self.answer)
        ]
        has_steps = not (self.job.is_private or self.answer.get("isGrouped"))
        ax = plots.time_curves(curves, self._start, has_steps, ax)
        ax.set(xlabel=plots.plain_text(self.job.label(self.answer["time"])), ylabel=self._title)
        return ax


@register_kind("kaplan_meier")
class KaplanMeier(Curves):
    """Survival curves. `frame()` has a row for each group and time, with the number at risk and the 95% band."""

    @property
    def medians(self) -> pandas.DataFrame:
        """Each group's size, events and median survival time. A median that is not reached is NaN, as is a count that the tables hide or round."""
        curves = self.answer["curves"]
        rows = [
            {"group": curve["group"], **numbers(counts, ("records", "events")), **numbers(curve["median"], ESTIMATE)}
            for curve, counts in zip(curves, self._shown["curves"], strict=True)
        ]
        return self._by_site(data_frame(rows).set_index("group"))

    @property
    def absolute_effects(self) -> pandas.DataFrame | None:
        """The groups' risk differences and ratios at `times`, and their means with `restrictedMean`.

        A row's `measure` is `estimate`, or a `difference` from or `ratio` to the group `reference`. The standard error of a
        ratio is that of its logarithm.
        """
        return list_effects(self.answer)

    @property
    def log_rank(self) -> Answer | None:
        """The test's `statistic`, `degreesOfFreedom` and `pValue`, if the groups were compared."""
        return self.answer.get("logRank")


@register_kind("cumulative_incidence")
class CumulativeIncidence(Curves):
    """Each cause's probability under competing risks. `frame()` has a row for each cause, group and time."""

    _start, _title = 0, "Cumulative incidence"


def _site_label(estimate: Answer) -> str:
    omitted = ", ".join(estimate.get("notAdjustedFor", ()))
    return f"{estimate['site']} (not adjusted for {omitted})" if omitted else str(estimate["site"])


@register_kind("meta_analysis")
class MetaAnalysis(Analysis):
    """Fits at each site, pooled. `frame()` has rows for each term: by `model`, each `site`, `fixed` and `random`.

    A site that omits terms has them in `notAdjustedFor`, as do the rows that pool it.
    `fixedFullyAdjusted` and `randomFullyAdjusted` pool the others.
    """

    def plot(self, term: str | None = None, ax: Any = None) -> Any:
        """Draws the forest plot of a coefficient, by default the first after the intercept, and returns matplotlib's axes."""
        terms = {one["term"]: one for one in self.answer["pooled"]}
        pooled = terms[with_site_names(term, self.job._sites) or min(terms, key=lambda name: name == "(Intercept)")]
        rows = [(_site_label(one), one) for one in sorted(pooled["sites"], key=lambda one: one["site"])]
        if len(rows) > 1:
            rows += [(f"{model} effects", pooled[model]) for model in ("fixed", "random")]
        if "fullyAdjusted" in pooled:
            rows += [(f"{model} effects, fully adjusted", pooled["fullyAdjusted"][model]) for model in ("fixed", "random")]

        table = next(one for one in self._summary.tables if one["title"] == "Estimates by site")
        labels = dict(zip(terms, (row[0] for row in table["rows"] if row[1] == "")))
        ax = plots.forest(rows, self.answer.get("ratio"), ax)
        ax.set_title(plots.plain_text(labels[pooled["term"]]))
        return ax


@register_kind("validation")
class Validation(Analysis):
    """A model's performance. `frame()` has a row for each `measure` and `sample`: `apparent`, `crossValidated`, a `site` or an `external` one."""

    def plot(self, ax: Any = None) -> Any:
        """Draws the calibration, cross-validated if possible, and returns matplotlib's axes."""
        return plots.calibration(self.answer.get("crossValidated", self.answer["apparent"])["calibration"], ax)
