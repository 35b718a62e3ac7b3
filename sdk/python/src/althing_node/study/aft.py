"""The fit of a parametric survival model."""

from __future__ import annotations

import math
from collections.abc import Mapping
from statistics import NormalDist
from typing import TYPE_CHECKING, Any, Literal

from .fits import Fit
from .rows import number
from .study import register_kind

if TYPE_CHECKING:
    import pandas


@register_kind("aft")
class AftFit(Fit):
    """An accelerated failure time model, as R's `survreg`. `params` ends with `Log(scale)`, if that is estimated."""

    @property
    def distribution(self) -> str:
        return str(self.answer["distribution"])

    @property
    def scale(self) -> float:
        """The scale of the log time's errors. The shape of a Weibull or log-logistic distribution is 1 / `scale`."""
        return number(self.answer["scale"])

    @property
    def time_ratios(self) -> pandas.Series[float]:
        """A ratio above 1 means a longer time to the event. The intercept's is the baseline time."""
        return self._without_scale().frame()["ratio"].astype(float)

    @property
    def events(self) -> float:
        return number(self.answer["events"])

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
        """As `Fit.predict`. As in R, `response` is the exponential of the linear predictor, and not the mean time."""
        return self._without_scale().predict(newdata, type, se_fit=se_fit, reference=reference)

    def predict_quantile(self, newdata: Any, p: float = 0.5) -> Any:
        """Returns for each row the time by which the share `p` has had an event. The default is the median time.

        Raises:
            ValueError: `p` is not between 0 and 1, or as `predict`.
        """
        if not 0 < p < 1:
            raise ValueError(f"p must be between 0 and 1, not {p}.")
        errors = {"lognormal": NormalDist().inv_cdf(p), "loglogistic": math.log(p / (1 - p))}
        error = errors.get(self.distribution, math.log(-math.log1p(-p)))
        return self.predict(newdata) * math.exp(self.scale * error)

    def plot(self, term: str | None = None, ax: Any = None) -> Any:
        """As `Fit.plot`, without the scale."""
        return self._without_scale().plot(term, ax)

    def _without_scale(self) -> Fit:
        width = len(self.answer["predictor"]["columns"])
        covariance = [row[:width] for row in self.answer["covariance"][:width]]
        fields = {"coefficients": self.answer["coefficients"][:width], "covariance": covariance}
        return Fit(self.job, {**self.answer, **fields}, self._summary)
