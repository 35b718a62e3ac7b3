"""Regression results, with the attribute names of statsmodels. Terms are named as in R."""

from __future__ import annotations

from statistics import NormalDist
from typing import TYPE_CHECKING

from ..extras import require
from .results import Analysis, data_frame
from .rows import number

if TYPE_CHECKING:
    import pandas


class Fit(Analysis):
    """A fitted model. Coefficients are on the columns' own scale, and their errors include any privacy noise."""

    def frame(self) -> pandas.DataFrame:
        """Returns a row for each term, with its 95% interval and its odds, rate or hazard ratio."""
        return super().frame().set_index("term")

    @property
    def params(self) -> pandas.Series[float]:
        return self.frame()["estimate"].astype(float)

    @property
    def bse(self) -> pandas.Series[float]:
        return self.frame()["standardError"].astype(float)

    @property
    def tvalues(self) -> pandas.Series[float]:
        return self.frame()["statistic"].astype(float)

    @property
    def pvalues(self) -> pandas.Series[float]:
        return self.frame()["pValue"].astype(float)

    @property
    def llf(self) -> float:
        """The log likelihood, or for Cox's model the log partial likelihood. NaN if the fit has none."""
        return number(self.answer.get("logLikelihood"))

    def conf_int(self, alpha: float = 0.05) -> pandas.DataFrame:
        """Returns the Wald intervals at level 1 - `alpha`, in the columns 0 and 1.

        Raises:
            ValueError: `alpha` is not between 0 and 1.
            ModuleNotFoundError: the fit uses Student's t, `alpha` is not 0.05, and SciPy is not installed.
        """
        if not 0 < alpha < 1:
            raise ValueError(f"alpha must be between 0 and 1, not {alpha}.")
        bounds = self.frame()[["lower", "upper"]].astype(float).set_axis([0, 1], axis="columns")
        if alpha == 0.05:
            return bounds
        # Rescaling the node's intervals keeps those that it withheld at NaN.
        scale = self._quantile(alpha / 2) / self._quantile(0.025)
        return (bounds.sub(self.params, axis="index") * scale).add(self.params, axis="index")

    def cov_params(self) -> pandas.DataFrame:
        """Returns the covariance matrix of the coefficients."""
        terms = [one["term"] for one in self.answer["coefficients"]]
        return data_frame(self.answer["covariance"], index=terms, columns=terms, dtype=float)

    def _quantile(self, probability: float) -> float:
        if "degreesOfFreedom" not in self.answer:
            return NormalDist().inv_cdf(probability)
        require("sklearn", "scipy")
        from scipy.special import stdtrit

        return float(stdtrit(self.answer["degreesOfFreedom"], probability))


class GlmFit(Fit):
    """A linear, logistic or Poisson regression. A measure of fit is NaN if the fit has none."""

    @property
    def family(self) -> str:
        return self.answer["family"]

    @property
    def deviance(self) -> float:
        return number(self.answer.get("deviance"))

    @property
    def null_deviance(self) -> float:
        return number(self.answer.get("nullDeviance"))

    @property
    def aic(self) -> float:
        """Akaike's criterion as R defines it: in the gaussian family, the variance counts as a parameter."""
        return number(self.answer.get("aic"))


class CoxFit(Fit):
    """A proportional hazards regression. With differential privacy, it is a piecewise exponential model."""

    @property
    def hazard_ratios(self) -> pandas.Series[float]:
        return self.frame()["ratio"].astype(float)

    @property
    def events(self) -> float:
        return self.answer["events"]

    @property
    def concordance(self) -> float:
        """Harrell's C over pairs within a stratum, or NaN."""
        return number(self.answer.get("concordance"))


class Propensity(Fit):
    """The logistic model of a treatment, from which later analyses take their weights."""

    @property
    def balance(self) -> pandas.DataFrame:
        """Each term's standardized mean difference, treated minus control, `before` and `after` weighting."""
        return data_frame(self.answer["balance"], columns=["term", "before", "after"]).set_index("term")
