"""The fits of an outcome with three or more levels."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Literal

from ..errors import printable
from ..extras import require
from . import plots
from .fits import Fit, _test_frame
from .rows import Answer, number
from .study import data_frame, register_kind
from .summary import Summary

if TYPE_CHECKING:
    import pandas


class CategoricalFit(Fit, ABC):
    """What ordinal and multinomial fits share. `params` has all parameters, as R's `vcov` names them."""

    @property
    def levels(self) -> list[str]:
        """The outcome's levels that have records: from the lowest to the highest, or with the reference first."""
        return list(self.answer["levels"])

    @property
    def deviance(self) -> float:
        return number(self.answer["deviance"])

    @property
    def null_deviance(self) -> float:
        return number(self.answer.get("nullDeviance"))

    @property
    def aic(self) -> float:
        """Akaike's criterion. It is NaN with propensity weights."""
        return number(self.answer.get("aic"))

    def predict(
        self,
        newdata: Any,
        type: Literal["response", "link"] = "response",
        *,
        se_fit: bool = False,
        reference: Mapping[str, Any] | None = None,
    ) -> Any:
        """Predicts in this process, so nothing is sent or spent.

        Args:
            newdata: a data frame, or a dict of columns. For `site()`, its column `site` names the organization.
            type: `response` gives a frame with each level's probability. `link` gives the linear predictor, of which a
                multinomial model has one for each level after the reference.
            se_fit: not supported for these models.
            reference: not supported for these models.

        Raises:
            ValueError: a column is missing or has a level that the fit lacks, or an option is not supported.
        """
        if type not in ("response", "link"):
            raise ValueError(f"type must be 'response' or 'link', not {type!r}.")
        if se_fit or reference is not None:
            raise ValueError("Ordinal and multinomial fits do not support `se_fit` or `reference`. Remove them.")
        require("notebook", "pandas")
        import pandas

        from .predictions import _model_rows, _with_names

        data = _with_names(pandas.DataFrame(newdata), self.job._sites, self.job._columns)
        columns = _model_rows(self.answer["predictor"], data)[:, 1:]
        link = self._compute_link(pandas.DataFrame(columns, index=data.index))
        if type == "link":
            return link
        return data_frame(self._compute_probabilities(link.to_numpy()), index=data.index, columns=self.levels)

    @abstractmethod
    def _compute_link(self, columns: pandas.DataFrame) -> Any:
        """Returns a series or a frame, from the values of the predictor's columns."""

    @abstractmethod
    def _compute_probabilities(self, link: Any) -> Any:
        """Returns an array of the shape [rows, levels]."""

    @property
    def _width(self) -> int:
        return len(self.answer["predictor"]["columns"])

    def _select_equation(self, fields: Answer, table: int) -> Fit:
        """Returns a plain fit for a plot, with these fields of the answer and one of the node's tables."""
        summary = Summary([], [{"tables": [self._summary.tables[table]]}], [])
        return Fit(self.job, {**self.answer, **fields}, summary)


@register_kind("ordinal")
class OrdinalFit(CategoricalFit):
    """A proportional odds model, as R's `polr`. `params` has the slopes, and then the thresholds.

    The log odds of being at or below a level are its threshold minus the linear predictor.
    """

    @property
    def odds_ratios(self) -> pandas.Series[float]:
        """Those of the slopes. A ratio above 1 favors higher levels."""
        return self.frame()["ratio"].iloc[: self._width].astype(float)

    @property
    def thresholds(self) -> pandas.Series[float]:
        """One between every two levels. These are the thresholds themselves, where statsmodels has increments."""
        return self.params.iloc[self._width :]

    @property
    def proportional_odds(self) -> pandas.DataFrame | None:
        """The score tests of proportional odds, for each term and for all. None if the errors are robust."""
        tests = self.answer.get("proportionalOdds")
        if tests is None:
            return None
        return _test_frame([*tests["terms"], {"term": "GLOBAL", "test": tests.get("global")}])

    def plot(self, term: str | None = None, ax: Any = None) -> Any:
        """As `Fit.plot`, without the thresholds."""
        return self._select_equation({"coefficients": self.answer["coefficients"][: self._width]}, 0).plot(term, ax)

    def _compute_link(self, columns: pandas.DataFrame) -> Any:
        return columns @ self.params.to_numpy()[: self._width]

    def _compute_probabilities(self, link: Any) -> Any:
        import numpy

        # This form of the difference of two logistic functions keeps the digits of a small probability.
        ends = numpy.array([-numpy.inf, *self.thresholds, numpy.inf])
        with numpy.errstate(invalid="ignore"):
            losses = numpy.logaddexp(0, link[:, None] - ends[1:]) + numpy.logaddexp(0, ends[:-1] - link[:, None])
        return numpy.exp(-losses) * -numpy.expm1(-numpy.diff(ends))


@register_kind("multinomial")
class MultinomialFit(CategoricalFit):
    """A multinomial logistic model, as R's `multinom`. Coefficients have names such as `severe:age`."""

    @property
    def odds_ratios(self) -> pandas.DataFrame:
        """A row for each term, and a column for each level against the reference. The intercept's are baseline odds."""
        terms = [one["term"] for one in self._list_coefficients(0)]
        ratios = self.frame()["ratio"].to_numpy(dtype=float).reshape(-1, self._width).T
        return self._by_site(data_frame(ratios, index=terms, columns=self.levels[1:]))

    def plot(self, term: str | None = None, ax: Any = None, *, outcome: str | None = None) -> Any:
        """As `Fit.plot`, for the level `outcome` against the reference. The default is the first level after it."""
        levels = self.levels[1:]
        if outcome is not None and outcome not in levels:
            raise ValueError(printable(f"outcome must be one of {', '.join(levels)}."))
        index = 0 if outcome is None else levels.index(outcome)
        splines = [{**one, **one["byLevel"][index]} for one in self.answer.get("splines", ())]
        equation = self._select_equation({"coefficients": self._list_coefficients(index), "splines": splines}, index)
        ax = equation.plot(term, ax)

        labels = [self.job.label(self.answer["outcome"], level) for level in (levels[index], self.levels[0])]
        ax.set_title(plots.plain_text(" versus ".join(labels)))
        return ax

    def _list_coefficients(self, index: int) -> list[Answer]:
        """Returns those of one level after the reference, without the level in their names."""
        own = self.answer["coefficients"][index * self._width : (index + 1) * self._width]
        return [{**one, "term": one["term"].removeprefix(f"{one['level']}:")} for one in own]

    def _compute_link(self, columns: pandas.DataFrame) -> Any:
        return (columns @ self.params.to_numpy().reshape(-1, self._width).T).set_axis(self.levels[1:], axis="columns")

    def _compute_probabilities(self, link: Any) -> Any:
        import numpy

        logits = numpy.column_stack([numpy.zeros(len(link)), link])
        odds = numpy.exp(logits - logits.max(axis=1, keepdims=True))
        return odds / odds.sum(axis=1, keepdims=True)
