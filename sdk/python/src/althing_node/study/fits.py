"""Regression results, with the attribute names of statsmodels. Terms are named as in R."""

from __future__ import annotations

from statistics import NormalDist
from typing import TYPE_CHECKING, Any, Literal, Mapping, Sequence

from ..errors import AlthingError, warn
from ..extras import require
from . import comparisons, plots
from .effects import list_effects
from .mixed import explain_missing_effects, list_variance_rows, tabulate_effects
from .rows import Answer, number, numbers
from .study import Analysis, data_frame, register_kind

if TYPE_CHECKING:
    import pandas


class Fit(Analysis):
    """A fitted model. Coefficients are on the columns' own scale, and their errors include any privacy noise.

    A coefficient of `site()` shows the organization's name. Its name in `Study.answer`, with the peer ID, also selects it.
    """

    def frame(self) -> pandas.DataFrame:
        """Returns a row for each term, with its 95% interval and its odds, rate or hazard ratio."""
        return self._by_site(super().frame().set_index("term"))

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

    @property
    def absolute_effects(self) -> pandas.DataFrame | None:
        """The standardized risks or means, if the analysis has `standardize`.

        A row's `measure` is `estimate`, or a `difference` from or `ratio` to the group `reference`. The standard error of a
        ratio is that of its logarithm.
        """
        return list_effects(self.answer)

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
        return bounds.sub(self.params, axis="index").mul(scale, axis="index").add(self.params, axis="index")

    def cov_params(self) -> pandas.DataFrame:
        """Returns the covariance matrix of the coefficients."""
        terms = [one["term"] for one in self.answer["coefficients"]]
        return self._by_site(data_frame(self.answer["covariance"], index=terms, columns=terms, dtype=float))

    def predict(
        self,
        newdata: Any,
        type: Literal["response", "link"] = "response",
        *,
        se_fit: bool = False,
        reference: Mapping[str, Any] | None = None,
    ) -> Any:
        """Predicts in this process, so nothing is sent or spent. Random intercepts count as 0.

        Args:
            newdata: a data frame, or a dict of columns. For `site()`, its column `site` names the organization.
            type: `response` is the mean, or a hazard ratio. `link` is the linear predictor.
            se_fit: returns a frame with the columns `fit` and `se_fit`, instead of a series.
            reference: one row, by column. Predictions are then differences from it, or ratios to it. Without it, a Cox
                model compares with a row whose terms are all 0.

        Raises:
            ValueError: a column is missing, or has a level that the fit lacks.
            AlthingError: `study.unsupported` for a GLM with `strata(site())`, or a stored study that does
                not describe its terms.
        """
        if type not in ("response", "link"):
            raise ValueError(f"type must be 'response' or 'link', not {type!r}.")
        if "split" in self.answer:
            raise AlthingError("With `split_at`, risk scores differ between the periods, so the fit cannot predict.", code="study.unsupported")
        self._field("predictor", "predictions, because it has strata(site()) or because it")
        require("notebook", "pandas")
        from .predictions import predictions

        predicted = predictions(self.answer, newdata, reference, type == "link", self.job._sites, self.job._columns)
        return predicted if se_fit else predicted["fit"]

    def anova(self) -> pandas.DataFrame:
        """Returns a Wald test of each term, given all others: chi-squared, or F for least squares.

        Raises:
            AlthingError: `study.unsupported` for a stored study that does not describe its terms.
        """
        terms = self._field("terms", "tests of terms, because it")
        untested = [one["term"] for one in terms if not one.get("test")]
        if untested:
            warn(self._explain_untested(untested), "study.no_tests")
        return _test_frame(terms)

    def _explain_untested(self, terms: Sequence[str]) -> str:
        if any(one["code"] in ("study.ridge", "study.private_ridge") for one in self.answer.get("warnings", ())):
            return "A ridge fit has no tests of terms, because the penalty biases the estimates. To test them, fit without `ridge`."
        return f"There is no test of {', '.join(terms)}, because some of their standard errors are withheld or their coefficients are perfectly correlated."

    def plot(self, term: str | None = None, ax: Any = None) -> Any:
        """Draws a forest plot, or a spline's curve, with 95% intervals, and returns matplotlib's axes.

        Args:
            term: the variable of a spline, such as `age`. A forest plot leaves splines out, so a fit with no other terms
                shows its first spline.

        Raises:
            ValueError: the fit has no such spline.
        """
        splines, ratio = self.answer.get("splines", ()), self.answer.get("ratio")
        hidden = ["(Intercept)", *(one["term"] for one in splines)]
        shown = {one["term"]: one for one in self.answer["coefficients"] if not any(part in one["term"] for part in hidden)}
        if term is None and shown:
            labels = self._term_labels()
            rows = [(labels.get(name, name), shown[name]) for name in {**labels, **shown} if name in shown]
            return plots.forest(rows, ratio, ax)
        for spline in splines:
            if "curve" in spline and term in (None, spline["variable"], spline["term"]):
                return plots.spline_curve(spline, self.job.label(spline["variable"]), ratio, ax)
        raise ValueError("The fit has no such term to plot. `term` names the variable of a spline.")

    @property
    def crude(self) -> pandas.DataFrame | None:
        """Each coefficient from a model without the other terms, if the analysis has `crude`."""
        crude = self._shown.get("crude")
        return None if crude is None else data_frame(comparisons.crude_rows(crude))

    @property
    def level_counts(self) -> pandas.DataFrame | None:
        """The records and events at each level, if the analysis has `level_counts`. A hidden count is NaN."""
        terms = self._shown.get("levelCounts")
        return None if terms is None else data_frame(comparisons.count_rows(terms))

    @property
    def subgroups(self) -> pandas.DataFrame | None:
        """The effect's coefficients in each subgroup, with the p-value of the interaction, if the analysis has `subgroups`."""
        subgroups = self._shown.get("subgroups")
        return None if subgroups is None else data_frame(comparisons.subgroup_rows(subgroups))

    def plot_subgroups(self, term: str | None = None, ax: Any = None) -> Any:
        """Draws the forest plot of the subgroups, with events/records and interaction p-values, and returns matplotlib's axes.

        Args:
            term: a coefficient of the effect. The default is its first.

        Raises:
            ValueError: the analysis has no `subgroups`, or the effect has no such coefficient.
        """
        subgroups = self.answer.get("subgroups")
        if subgroups is None:
            raise ValueError('The fit has no subgroups. Ask for them with subgroups={"effect": ..., "by": [...]}.')
        (places,) = (one["coefficients"] for one in self._summary._sections[0]["design"]["terms"] if one["term"] == subgroups["effect"])
        own = [self.answer["coefficients"][place] for place in places]
        names = [one["term"] for one in own]
        if term not in (None, *names):
            raise ValueError(f"term must be one of {', '.join(names)}.")

        index = names.index(term or names[0])
        table = [one for one in self._summary.tables if one["columns"][0] == "Subgroup"][index]
        ax = plots.forest(comparisons.label_subgroups(subgroups, own[index], index, table), self.answer.get("ratio"), ax)
        for at, label in enumerate(ax.get_yticklabels()):
            label.set_fontweight("normal" if at in table["indented"] else "bold")
        ax.set_title(plots.plain_text(table["title"].partition(": ")[2]))
        return ax

    def _term_labels(self) -> dict[str, str]:
        """Returns the labels by term, in the order of the node's table of coefficients. That lists a factor's levels under its name."""
        table = self._summary.tables[0]
        if table["columns"][-1] != "Term":
            return {one["term"]: row[0] for one, row in zip(self.answer["coefficients"], table["rows"])}

        labels, heading = {}, ""
        for at, row in enumerate(table["rows"]):
            is_level = at in table.get("indented", ())
            heading = heading if is_level else row[0]
            labels[row[-1]] = f"{heading}: {row[0]}" if is_level else heading
        return labels

    def _field(self, key: str, lack: str) -> Any:
        if key in self.answer:
            return self.answer[key]
        message = f"This fit has no {lack} was computed by an earlier version. Run the study again."
        raise AlthingError(message, code="study.unsupported")

    def _quantile(self, probability: float) -> Any:
        # After imputation, each coefficient has its own degrees of freedom.
        degrees = [one.get("degreesOfFreedom", self.answer.get("degreesOfFreedom")) for one in self.answer["coefficients"]]
        if None in degrees:
            return NormalDist().inv_cdf(probability)
        require("sklearn", "scipy")
        from scipy.special import stdtrit

        return stdtrit(degrees, probability)


def _test_frame(terms: Sequence[Answer]) -> pandas.DataFrame:
    tests = {one["term"]: one.get("test") or {"degreesOfFreedom": [None]} for one in terms}
    rows = [{"degreesOfFreedom": number(test["degreesOfFreedom"][0]), **numbers(test, ("statistic", "pValue"))} for test in tests.values()]
    return data_frame(rows, index=list(tests))


@register_kind("glm")
class GlmFit(Fit):
    """A generalized linear model. A measure of fit is NaN if the fit has none."""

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
    def pearson_chi2(self) -> float:
        """The sum of the squared Pearson residuals. Exact Poisson, grouped binomial, quasi and gamma fits have one."""
        return number(self.answer.get("pearson", {}).get("statistic"))

    @property
    def pearson_dispersion(self) -> float:
        """`pearson_chi2` divided by `df_resid`. The quasi and gamma families scale their errors by it."""
        return number(self.answer.get("pearson", {}).get("dispersion"))

    @property
    def df_resid(self) -> float:
        """The residual degrees of freedom of `pearson_chi2`, as R's `df.residual`."""
        return number(self.answer.get("pearson", {}).get("degreesOfFreedom"))

    @property
    def theta(self) -> float:
        """A negative binomial count has the variance `mean + mean**2 / theta`. It is infinite without overdispersion."""
        theta = self.answer.get("theta")
        return number(None) if theta is None else float(theta["estimate"] or "inf")

    @property
    def theta_se(self) -> float:
        """The standard error of `theta`, as R's `glm.nb` computes it."""
        return number(self.answer.get("theta", {}).get("standardError"))

    @property
    def aic(self) -> float:
        """Akaike's criterion as R defines it: a variance, a gamma shape or theta counts as a parameter."""
        return number(self.answer.get("aic"))

    @property
    def working_correlation(self) -> Answer | None:
        """Its `structure` and `estimate`, and the `scale`, if the analysis has `correlation`."""
        return self.answer.get("workingCorrelation")

    @property
    def random_intercepts(self) -> Answer | None:
        """Their `standardDeviation`, `intraclassCorrelation` and number of `clusters`, if the model has them."""
        return self.answer.get("randomIntercepts")

    @property
    def variance_components(self) -> pandas.DataFrame:
        """Each random effect's variance and standard deviation, and each pair's covariance and correlation.

        The columns are those of `as.data.frame(VarCorr(fit))` in lme4. A fit without random terms has no rows.
        """
        return data_frame(list_variance_rows(self.answer), columns=["grp", "var1", "var2", "vcov", "sdcor"])

    @property
    def random_effects(self) -> dict[str, pandas.DataFrame]:
        """The predicted effects of organizations and of listed labels, by group. They need `cluster_effects=True`.

        A frame's index has the organization, and for a column also the label. Persons' effects are never reported.
        A group that is left out gets the warning `study.no_cluster_effects`.

        Raises:
            AlthingError: `study.no_cluster_effects` if no group is left. The message says why.
        """
        reported = [one for one in self.answer.get("clusterEffects", []) if "clusters" in one]
        reasons = " ".join(explain_missing_effects(self.answer))
        if not reported:
            raise AlthingError(reasons or "The fit has no random term, such as (1 | site()).", code="study.no_cluster_effects")
        if reasons:
            warn(reasons, "study.no_cluster_effects")
        return {one["group"]: tabulate_effects(one) for one in reported}


@register_kind("cox")
class CoxFit(Fit):
    """A proportional hazards regression. With differential privacy, it is a piecewise exponential model."""

    @property
    def hazard_ratios(self) -> pandas.Series[float]:
        return self.frame()["ratio"].astype(float)

    @property
    def events(self) -> float:
        return number(self.answer["events"])

    @property
    def concordance(self) -> float:
        """Harrell's C over pairs within a stratum, or NaN."""
        return number(self.answer.get("concordance"))

    @property
    def proportional_hazards(self) -> pandas.DataFrame | None:
        """The table of R's `cox.zph`, if the analysis has `proportional_hazards_test`."""
        tests = self.answer.get("proportionalHazards")
        return None if tests is None else _test_frame([*tests["terms"], {"term": "GLOBAL", "test": tests.get("global")}])

    @property
    def equal_periods(self) -> pandas.DataFrame | None:
        """Each term's Wald test that its hazard ratios are the same in all periods, if the analysis has `split_at`."""
        return _test_frame(self.answer["split"]["terms"]) if "split" in self.answer else None

    def predict_survival(self, newdata: Any, times: Sequence[float] | None = None, alpha: float = 0.05) -> pandas.DataFrame:
        """Predicts survival in this process, from the baseline hazard of all organizations together.

        Args:
            newdata: as for `predict`, with the columns of the strata too.
            times: by default, those of the analysis. Other times have less precise estimates, and no intervals.
            alpha: the intervals have the level 1 - `alpha`. They are on the log scale, as in R's `survfit`.

        Returns:
            The `estimate`, `standardError`, `lower` and `upper` for each `row` and `time`.

        Raises:
            ValueError: as for `predict`, or there is no time, a negative one or an invalid `alpha`.
            AlthingError: `study.unsupported` if the fit has no baseline hazard.
        """
        strata = self.answer.get("baselineHazard", {}).get("strata", ())
        if not strata or (len(strata) > 1 and "conditions" not in strata[0]):
            message = (
                "This fit cannot predict survival, because it has no baseline hazard. A baseline hazard requires a study of version 0.5.0 or later, a finite bound on "
                "the time, at most 125 strata (none in a private study), and neither `competing` nor `split_at`."
            )
            raise AlthingError(message, code="study.unsupported")
        chosen = list(self.answer.get("times", ()) if times is None else times)
        if not chosen or not all(time >= 0 for time in chosen):
            raise ValueError("Pass `times`, which must be 0 or more. For intervals, pass them to coxph() too.")
        if not 0 < alpha < 1:
            raise ValueError(f"alpha must be between 0 and 1, not {alpha}.")
        require("notebook", "pandas")
        from .survival import predict_survival

        return predict_survival(self.answer, newdata, chosen, alpha, self.job._sites, self.job._columns)


@register_kind("propensity")
class Propensity(Fit):
    """The logistic model of a treatment, from which later analyses take their weights."""

    @property
    def balance(self) -> pandas.DataFrame:
        """Each term's standardized mean difference, treated minus control, `before` and `after` weighting."""
        return self._by_site(data_frame(self.answer["balance"], columns=["term", "before", "after"]).set_index("term"))
