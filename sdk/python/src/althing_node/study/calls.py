"""The methods of `Node` that check, submit and wait for a study."""

from __future__ import annotations

import json
import math
import sys
import time
from abc import ABC, abstractmethod
from typing import TYPE_CHECKING, Any, Literal, Mapping, Sequence, TypedDict

from ..errors import AlthingError, RefusedError, printable, warn, warn_about
from ..events import PATIENCE_SECONDS
from ..job_states import ENDED
from .aft import AftFit
from .categorical import MultinomialFit, OrdinalFit
from .fits import CoxFit, GlmFit
from .next_steps import describe_next_step
from .study import Study

if TYPE_CHECKING:
    from typing_extensions import Unpack

POLL_SECONDS = 0.5
# Members that approve automatically answer sooner, so they are not named.
QUIET_SECONDS = 2
RESTARTING = ("node.unreachable", "rpc.stopping", "rpc.rate_limited")
PRIVACY_KEYS = {"epsilon": "epsilon", "delta": "delta", "rows_per_person": "rowsPerPerson", "sites_per_person": "sitesPerPerson"}
# The notes of submissions that this process has printed.
_shown_notes: set[str] = set()


class StudyOptions(TypedDict, total=False):
    """The options of `glm`, `coxph` and `study`. None is the same as leaving one out.

    Attributes:
        where: an SQL condition that selects the rows, or a formula's condition inside `I()`.
        derive: derived columns, as under `data.derive` in a job file, such as
            `{"band": {"expression": "I(pd.cut(age, [0, 50, 70, 110]))"}}`.
        small_levels: with `merge`, a level that has too few records joins its neighbor, and does not refuse the
            analysis. The result warns of it.
        labels: how tables and figures name columns, as in a job file.
        levels: the levels of numeric columns, such as `{"dose": [0.5, 1, 2]}`.
        smallest_cell: the fewest records or persons in a cell of an exact study. The default is the charter's.
        epsilon: makes the study differentially private. Without it, the results are exact.
        rows_per_person: the largest total weight of one person's rows. The default is 1.
        sites_per_person: the most organizations that hold rows of one person. The default is 1.
        force: submits a private study even if `job.check` warns that the noise will hide its results.
        name: the job's name.
        purpose: the job's description, which approvers see and a standing approval can cover.
        wait_for: whom the start waits for: "all", "quorum", or a list of members that must take part.
        timeout: how long to wait, in seconds. The job continues afterward. By default, there is no limit.
    """

    where: str | None
    derive: Sequence[Mapping[str, Any]] | Mapping[str, Mapping[str, Any]] | None
    small_levels: Literal["merge"] | None
    labels: Mapping[str, Any] | None
    levels: Mapping[str, Sequence[float]] | None
    smallest_cell: int | None
    epsilon: float | None
    delta: float | None
    rows_per_person: int | None
    sites_per_person: int | None
    force: bool | None
    name: str | None
    purpose: str | None
    wait_for: str | Sequence[str] | None
    timeout: float | None


class StudyCalls(ABC):
    @abstractmethod
    def _request(self, method: str, /, **parameters: Any) -> Any:
        """Calls an RPC method without issuing its result's warnings."""

    def glm(
        self,
        formula: str,
        data: str,
        family: Literal["gaussian", "binomial", "poisson", "quasibinomial", "quasipoisson", "negative_binomial", "gamma"] | None = None,
        *,
        link: Literal["inverse", "log"] | None = None,
        weights: str | None = None,
        offset: str | None = None,
        errors: Literal["model", "robust"] | None = None,
        reference: Mapping[str, str | float] | None = None,
        ridge: float | None = None,
        correlation: Literal["exchangeable"] | None = None,
        reml: bool | None = None,
        integration: Literal["quadrature", "laplace"] | None = None,
        cluster_effects: bool | None = None,
        standardize: str | Sequence[Mapping[str, str | float]] | None = None,
        impute: bool | Mapping[str, Any] | None = None,
        one_per_person: Mapping[str, str] | None = None,
        crude: bool | None = None,
        level_counts: bool | None = None,
        subgroups: Mapping[str, Any] | None = None,
        **options: Unpack[StudyOptions],
    ) -> GlmFit:
        """Fits a generalized linear model across the federation. It waits, warns and raises as `study` does.

        Args:
            formula: in R's notation, such as `died ~ age + sex`.
            family: by default, the node chooses `binomial` or `gaussian` from the outcome's schema.
            link: the link of the `gamma` family. The default is `inverse`, as in R.
            reference: the reference level of a factor, by column.
            correlation: fits generalized estimating equations, within persons or the groups of `cluster()`.
            reml: False fits a linear model with random effects by maximum likelihood.
            integration: `laplace` fits logistic or Poisson random intercepts as R's `glmer` does by default.
            cluster_effects: reports the predicted random effects of organizations and of listed cluster labels, by name.
            standardize: a column whose levels get standardized risks or means, or scenarios such as
                `[{"age": 50}, {"age": 70}]`. The fit has them in `absolute_effects`.
            impute: imputes missing values. True, or the options that a job file has.
            one_per_person: keeps one row of each person, such as `{"first": "admitted"}`.
            crude: also fits each term alone, for a table of crude and adjusted effects.
            level_counts: also counts the records and events at each level.
            subgroups: estimates one term's effect in subgroups, such as `{"effect": "arm", "by": ["sex", "stage"]}`.
        """
        keys = _given(family=family, weights=weights, offset=offset, errors=errors, reference=reference, ridge=ridge)
        keys |= _given(link=link, reml=reml, clusterEffects=cluster_effects, standardize=standardize, impute=impute, onePerPerson=one_per_person)
        keys |= _given(correlation=correlation, integration=integration, crude=crude, levelCounts=level_counts, subgroups=subgroups)
        return self._fit({"kind": "glm", "formula": formula, **keys}, data, options)

    def coxph(
        self,
        formula: str,
        data: str,
        *,
        weights: str | None = None,
        errors: Literal["model", "robust"] | None = None,
        reference: Mapping[str, str | float] | None = None,
        ridge: float | None = None,
        baseline: Literal["per_site", "common"] | None = None,
        step: float | None = None,
        horizon: float | None = None,
        proportional_hazards_test: bool | Literal["identity", "log"] | None = None,
        times: Sequence[float] | None = None,
        standardize: str | Sequence[Mapping[str, str | float]] | None = None,
        competing: Sequence[str | float] | None = None,
        split_at: Sequence[float] | None = None,
        split_terms: Sequence[str] | None = None,
        impute: bool | Mapping[str, Any] | None = None,
        one_per_person: Mapping[str, str] | None = None,
        crude: bool | None = None,
        level_counts: bool | None = None,
        subgroups: Mapping[str, Any] | None = None,
        **options: Unpack[StudyOptions],
    ) -> CoxFit:
        """Fits Cox's model across the federation. It waits, warns and raises as `study` does.

        Args:
            formula: such as `Surv(months, died) ~ arm + age`, or with `Surv(start, stop, died)`.
            baseline: each organization has its own baseline hazard, unless this is `common`.
            horizon: the end of follow-up, in the unit of the time.
            proportional_hazards_test: tests whether hazard ratios change with time (True), or with its logarithm.
            times: the times of standardized risks, and of `predict_survival` with intervals.
            competing: the levels of the event's column that prevent the event. This fits a Fine-Gray model.
            split_at: the times at which the hazard ratios of `split_terms` change. By default, all terms change.
            standardize, impute, one_per_person, crude, level_counts, subgroups: as for `glm`.
        """
        keys = _given(weights=weights, errors=errors, reference=reference, ridge=ridge, baseline=baseline, step=step, horizon=horizon)
        keys |= _given(proportionalHazardsTest=proportional_hazards_test, impute=impute, onePerPerson=one_per_person)
        keys |= _given(times=times, standardize=standardize, competing=competing, splitAt=split_at, splitTerms=split_terms)
        keys |= _given(crude=crude, levelCounts=level_counts, subgroups=subgroups)
        return self._fit({"kind": "cox", "formula": formula, **keys}, data, options)

    def survreg(
        self,
        formula: str,
        data: str,
        distribution: Literal["weibull", "exponential", "lognormal", "loglogistic"] = "weibull",
        *,
        weights: str | None = None,
        errors: Literal["model", "robust"] | None = None,
        reference: Mapping[str, str | float] | None = None,
        horizon: float | None = None,
        one_per_person: Mapping[str, str] | None = None,
        **options: Unpack[StudyOptions],
    ) -> AftFit:
        """Fits an exact accelerated failure time model across the federation. It waits, warns and raises as `study` does.

        Args:
            formula: such as `Surv(months, died) ~ arm + age`. The times are positive and right-censored.
            horizon: the end of follow-up, in the unit of the time.
            reference, one_per_person: as for `glm`.
        """
        keys = _given(distribution=distribution, weights=weights, errors=errors, reference=reference)
        keys |= _given(horizon=horizon, onePerPerson=one_per_person)
        return self._fit({"kind": "aft", "formula": formula, **keys}, data, options)

    def polr(
        self,
        formula: str,
        data: str,
        *,
        order: Sequence[str | float] | None = None,
        weights: str | None = None,
        errors: Literal["model", "robust"] | None = None,
        reference: Mapping[str, str | float] | None = None,
        proportional_odds_test: bool | None = None,
        one_per_person: Mapping[str, str] | None = None,
        **options: Unpack[StudyOptions],
    ) -> OrdinalFit:
        """Fits an exact proportional odds model across the federation. It waits, warns and raises as `study` does.

        Args:
            order: the outcome's levels, from the lowest to the highest. It is required if the outcome is a category.
            proportional_odds_test: False leaves out the score tests of proportional odds.
            reference, one_per_person: as for `glm`.
        """
        keys = _given(order=order, weights=weights, errors=errors, reference=reference)
        keys |= _given(proportionalOddsTest=proportional_odds_test, onePerPerson=one_per_person)
        return self._fit({"kind": "ordinal", "formula": formula, **keys}, data, options)

    def multinom(
        self,
        formula: str,
        data: str,
        *,
        weights: str | None = None,
        errors: Literal["model", "robust"] | None = None,
        reference: Mapping[str, str | float] | None = None,
        one_per_person: Mapping[str, str] | None = None,
        **options: Unpack[StudyOptions],
    ) -> MultinomialFit:
        """Fits an exact multinomial logistic model across the federation. It waits, warns and raises as `study` does.

        Args:
            reference: the reference level of the outcome or of a factor, by column. The default is the first level.
            one_per_person: as for `glm`.
        """
        keys = _given(weights=weights, errors=errors, reference=reference, onePerPerson=one_per_person)
        return self._fit({"kind": "multinomial", "formula": formula, **keys}, data, options)

    def study(self, analyses: Sequence[Mapping[str, Any]], data: str, *, partial: bool = False, **options: Unpack[StudyOptions]) -> Study:
        """Submits several analyses as one job, and waits for its results.

        Each warning is issued as an `AnswerWarning`. If the job waits for approval, a line on stderr says for whose.

        Args:
            analyses: as under `analyses` in a job file.
            data: the name under which the organizations registered the dataset.
            partial: if some analyses wait for a privacy officer, returns the others as soon as they are ready. They
                are also returned if the officer declines. Indexing a held analysis raises `study.held`.

        Raises:
            RefusedError: a policy, a budget or the members refused the job.
            AlthingError: the job is invalid or ended without results, `job.watch_timeout`, or `job.not_submitted` if
                the check warns about a private study and `force` is not set.
        """
        return self.results(self._submit(analyses, data, options, partial), timeout=options.get("timeout"), partial=partial)

    def results(self, job: str, *, timeout: float | None = None, partial: bool = False) -> Study:
        """Returns the results of a study by its job ID, and waits for them if necessary. This spends no budget.

        Args:
            partial: as for `study`.

        Raises:
            AlthingError: as `study` does, and `job.not_found` or `job.not_a_study`.
        """
        detail = self._finished(job, timeout, partial)
        warn_about(detail)
        return Study(self._request, detail)

    def _fit(self, analysis: Mapping[str, Any], data: str, options: StudyOptions) -> Any:
        detail = self._finished(self._submit([analysis], data, options), options.get("timeout"))
        # A refusal is raised here, before it would also be issued as a warning.
        fit = Study(self._request, detail)[0]
        warn_about(detail)
        return fit

    def _submit(self, analyses: Sequence[Mapping[str, Any]], data: str, options: StudyOptions, partial: bool = False) -> str:
        unknown = sorted(options.keys() - StudyOptions.__annotations__.keys())
        if unknown:
            raise TypeError(f"Unknown option {unknown[0]!r}. The options are {', '.join(StudyOptions.__annotations__)}.")
        if not isinstance(data, str):
            raise TypeError("`data` must be the name of a registered or published dataset. The records stay at their organizations.")
        spec = {
            "name": options.get("name") or "study",
            **_given(description=options.get("purpose"), waitFor=_list_awaited(options)),
            "technique": "study",
            "data": _given(set=data, where=options.get("where"), derive=options.get("derive")),
            "privacy": self._privacy(data, options),
            "analyses": [_with_small_levels(one, options.get("small_levels")) for one in analyses],
            **_given(labels=options.get("labels"), levels=options.get("levels"), smallestCell=options.get("smallest_cell")),
        }
        check = self._request("job.check", file=json.dumps(spec, allow_nan=False, ensure_ascii=False))
        if check["problems"]:
            raise _refusal(check["problems"], _given(partial=partial or None, timeout=options.get("timeout")))
        notices = check.get("notices", [])
        if notices and options.get("epsilon") is not None and not options.get("force"):
            advice = "Nothing was proposed or spent. To spend the budget anyway, pass force=True."
            raise AlthingError("\n".join([*map(printable, notices), advice]), code="job.not_submitted", facts={"notices": notices})
        for notice in notices:
            warn(notice, "job.notice")
        submitted = self._request("job.submit", spec=spec)
        for note in submitted.get("notes", []):
            if note not in _shown_notes:
                _shown_notes.add(note)
                print(printable(note), file=sys.stderr, flush=True)
        return submitted["id"]

    def _privacy(self, data: str, options: Mapping[str, Any]) -> dict[str, Any]:
        keys = _given(**{key: options.get(option) for option, key in PRIVACY_KEYS.items()})
        if not keys:
            return {"mechanism": "none"}
        # A caller who passes one of the others must not mistake exact results for private ones.
        if "epsilon" not in keys:
            raise ValueError("delta, rows_per_person and sites_per_person require epsilon. Without it, the results are exact.")
        is_bounded = "rowsPerPerson" in keys or "sitesPerPerson" in keys
        is_by_person = is_bounded or "person" in self._fetch_schema(data, options)
        return {"mechanism": "distributed_gaussian", **keys, **({"unit": "person"} if is_by_person else {})}

    def _fetch_schema(self, data: str, options: Mapping[str, Any]) -> Any:
        """Returns the dataset's schema. At a member without its records, that is the one that the others publish."""
        try:
            return self._request("data.show", name=data)["records"]
        except AlthingError as error:
            if error.code != "data.not_found":
                raise
        return self._request("data.schema", name=data, **_given(waitFor=_list_awaited(options)))["records"]

    def _finished(self, job: str, timeout: float | None, partial: bool = False) -> Any:
        status = self._request("job.status", job=job)
        job = status["id"]
        if status["technique"] != "study":
            message = f"Job {job} is not a study. Get its result with frame(node.job.show(job=...))."
            raise AlthingError(message, code="job.not_a_study", facts={"job": job})
        try:
            self._wait(status, math.inf if timeout is None else timeout, partial)
        except KeyboardInterrupt:
            print(f"The job continues. Get its results with node.results({job!r}).", file=sys.stderr)
            raise
        detail = self._request("job.show", job=job)
        if "answer" in detail:
            return detail
        if "partialAnswer" in detail:
            return {**detail, "answer": detail["partialAnswer"]}
        state = detail["state"]
        message = printable(f"Job {job} ended as {state} without results: {detail.get('reason', 'no reason was given')}")
        if state == "rejected":
            raise RefusedError(message, code="policy.query_refused", facts={"job": job, "state": state})
        raise AlthingError(message, code="query.not_answered", facts={"job": job, "state": state})

    def _wait(self, status: Any, timeout: float, partial: bool) -> None:
        """Polls the status, because no event says whom a job is waiting for. It outlasts a restart of the node."""
        job, shown = status["id"], None
        started = reached = time.monotonic()
        while not _is_ready(status, partial):
            waited = time.monotonic() - started
            message = status.get("now", {}).get("message") if status["state"] != "running" else None
            if message and "held" in status:
                message = f"{message} {status['held']['message']}"
                if _is_ready(status, True):
                    message += f" Get them with node.results({job!r}, partial=True)."
            if message not in (None, shown) and waited >= min(QUIET_SECONDS, timeout):
                print(printable(f"Job {job}: {message}"), file=sys.stderr, flush=True)
                shown = message
            if waited >= timeout:
                message = f"Job {job} did not end within {timeout} s. Get its results later with node.results({job!r})."
                raise AlthingError(message, code="job.watch_timeout", facts={"job": job})
            time.sleep(POLL_SECONDS)
            try:
                status, reached = self._request("job.status", job=job), time.monotonic()
            except AlthingError as error:
                if error.code not in RESTARTING or time.monotonic() - reached > PATIENCE_SECONDS:
                    error.facts["job"] = job
                    raise


def _list_awaited(options: Mapping[str, Any]) -> str | list[str] | None:
    """Returns the job's `waitFor`, in which even a single member is a list."""
    whom = options.get("wait_for")
    if whom is None or whom in ("all", "quorum"):
        return whom
    return [whom] if isinstance(whom, str) else list(whom)


def _is_ready(status: Mapping[str, Any], partial: bool) -> bool:
    """The part of a study may outlast it, if a privacy officer declines the rest."""
    part_state = status.get("held", {}).get("partState")
    if status["state"] in ENDED:
        return part_state is None or part_state in ENDED
    return partial and part_state == "completed"


def _with_small_levels(analysis: Mapping[str, Any], small_levels: str | None) -> Mapping[str, Any]:
    """Sets the key in an analysis that has factors or groups."""
    if small_levels is None or not {"formula", "by"} & analysis.keys():
        return analysis
    return {**analysis, "smallLevels": small_levels}


def _given(**keys: Any) -> dict[str, Any]:
    return {key: value for key, value in keys.items() if value is not None}


def _refusal(problems: Sequence[Mapping[str, Any]], waiting: Mapping[str, Any] | None = None) -> AlthingError:
    code = problems[0]["code"]
    lines = [printable(_problem_text(one)) for one in problems]
    error = RefusedError if code.startswith(("policy.", "budget.")) else AlthingError
    steps = [describe_next_step(one["nextStep"], waiting) for one in problems if "nextStep" in one]
    return error("\n".join([*lines, "Nothing was proposed or spent.", *steps]), code=code, facts={"problems": problems})


def _problem_text(problem: Mapping[str, Any]) -> str:
    message: str = problem["message"]
    key = problem.get("key", "")
    # A message about an analysis names it already.
    return message if key in message or "analysis" in problem else f"{key}: {message}"
