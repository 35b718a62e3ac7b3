"""Decides by trials whether a strategy can run on the secure mean, and who takes its step.

A strategy needs only the mean if it does the same with many replies as with one that holds their weighted mean. If it
then goes on with the model that one of the node's optimizers gives, and follows a fixed schedule, the node takes the
step and the strategy watches. Otherwise it takes the step itself, at every organization.
"""

from __future__ import annotations

import itertools
import math
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import Any

import numpy

from ..dry_run import DryRunError
from ..errors import AlthingError
from ..server_memory import Memory
from .arrays import Named
from .invention import Sample, steps_differ, subtract
from .loops import EVALUATE, TRAIN, Instruction, Server, Setting
from .metrics import JobMetrics
from .refusals import unsupported
from .strategies import compute_node_step, refuse_privacy_wrapper, server_step
from .trial import SCENARIOS, Handover, Key, Trace, Trial

# A trial tries as many rounds as take about this many values. Each array costs as much as `_ARRAY_COST` values.
_BUDGET_VALUES, _ARRAY_COST, _MIN_ROUNDS = 2**25, 30_000, 4
# As a share of a step: what rounding in the sum of many replies can change, and what equal inputs must reproduce.
_MEAN_TOLERANCE, _EXACT_TOLERANCE = 1e-2, 1e-4
# A strategy may insist on this many replies in its own code, without saying so in one of Flower's minimums.
_USUAL_QUORUM = 3

Plan = dict[Key, Instruction]


@dataclass
class Verdict:
    """How a strategy runs.

    Attributes:
        copies: how many equal replies hold the mean.
        is_sealed: whether it could not be tried to the end, so that only Flower's own aggregation may read a reply.
        has_untried_evaluation: whether that holds for its aggregation of an evaluation, whose result is then unused.
        memory: what it keeps between rounds if it takes the step itself, and None if the node does.
        unreliable: by kind, the aggregated metrics that it cannot compute from means.
        read: by kind, the metrics that it reads.
    """

    plan: Plan = field(default_factory=dict)
    copies: int = 1
    is_sealed: bool = False
    has_untried_evaluation: bool = False
    memory: Memory | None = None
    unreliable: dict[str, set[str]] = field(default_factory=lambda: {TRAIN: set(), EVALUATE: set()})
    read: dict[str, set[str]] = field(default_factory=dict)
    flags: set[str] = field(default_factory=set)


def plan_rounds(server: Server, own_initial: Named, setting: Setting, metrics: JobMetrics) -> Plan:
    """Returns the messages that the strategy sends if it gets no replies, as in rounds that a process misses.

    Raises:
        AlthingError: `trainer.flower_unsupported`.
    """
    trace = _run(replace(_prepare(server, own_initial, setting, metrics), is_plan=True))
    if trace.error is not None:
        raise unsupported(
            f"The strategy {_name(server)}, which fails with {trace.error} in rounds without replies,",
            "The strategy gets no replies in the rounds that its organization misses.",
        )
    return dict(trace.instructions)


def judge(server: Server, own_initial: Named, setting: Setting, metrics: JobMetrics, must_step: bool) -> Verdict:
    """Tries a strategy. With `must_step`, it takes the step itself even if the node could.

    Raises:
        AlthingError: `trainer.flower_unsupported`, with the reason.
    """
    refuse_privacy_wrapper(server.strategy)
    trial = _prepare(server, own_initial, setting, metrics)
    trial, traces, verdict = _find_mean_form(trial)

    plan = verdict.plan = plan_rounds(server, own_initial, setting, metrics)
    if TRAIN not in {kind for kind, _ in plan}:
        raise unsupported(
            f"The strategy {_name(server)}, which never asks a client to train,", "A job trains in every round."
        )
    if not _are_close(traces[0].instructions[0][1].config, next(iter(plan.values())).config):
        raise _refuse_unsteady(server)
    if not must_step and _can_watch(trial, traces, plan):
        return verdict
    if trial.is_sealed:
        raise _refuse_failure(server, _run(replace(_vary(trial, 0), is_sealed=False)).error)
    return replace(verdict, memory=_find_memory(replace(trial, setting=setting), len(traces)))


def _prepare(server: Server, own_initial: Named, setting: Setting, metrics: JobMetrics) -> Trial:
    if server.is_stock:
        # No code of the project's depends on the model's shapes.
        small = {name: numpy.zeros(8, numpy.float32) for name in itertools.islice(own_initial, 1)}
        setting = replace(setting, initial=small)
    return Trial(server, own_initial, setting, metrics)


def _vary(trial: Trial, place: int) -> Trial:
    """Returns the trial in a scenario, with the first rounds, the last one and evenly spaced ones between them."""
    scenario, setting = SCENARIOS[place], trial.setting
    clients = len(scenario.crowd.weights)
    cost = clients * sum(one.size + _ARRAY_COST for one in setting.initial.values())
    count = min(setting.rounds, max(_MIN_ROUNDS, _BUDGET_VALUES // cost))
    spaced = numpy.linspace(min(2, setting.rounds), setting.rounds, max(1, count - 1)).round().astype(int).tolist()
    tried = sorted({1, *spaced, setting.rounds})
    return replace(trial, scenario=scenario, tried=tried, setting=replace(setting, clients=clients))


def _find_mean_form(trial: Trial) -> tuple[Trial, list[Trace], Verdict]:
    """Returns the form of the mean that gives what many replies give, and each scenario's trace with it."""
    server = trial.server
    first = _run(replace(_vary(trial, 0), copies=None))
    if first.error is not None:
        trial = replace(trial, is_sealed=True)
        try:
            is_tried = server.has_known_base and _run(replace(_vary(trial, 0), copies=None)).error is None
        except AlthingError:
            is_tried = False
        if not is_tried:
            raise _refuse_failure(server, first.error)

    places = range(1 if server.is_stock else len(SCENARIOS))
    crowds = [_run(replace(_vary(trial, at), copies=None)) if at or trial.is_sealed else first for at in places]
    for copies in dict.fromkeys((1, server.minimum, max(server.minimum, _USUAL_QUORUM))):
        trial, traces = replace(trial, copies=copies), []
        for place, many in zip(places, crowds, strict=True):
            traces.append(_run(_vary(trial, place)))
            if _differ(many, traces[-1], _MEAN_TOLERANCE):
                break
        else:
            return trial, traces, _summarize(trial, crowds, traces)

    if _differ(traces[-1], _run(_vary(trial, len(traces) - 1)), _EXACT_TOLERANCE):
        raise _refuse_unsteady(server)
    raise refuse_individual(server, "in a trial")


def _summarize(trial: Trial, crowds: list[Trace], traces: list[Trace]) -> Verdict:
    verdict = Verdict(copies=trial.copies or 1, is_sealed=trial.is_sealed)
    for many, one in zip(crowds, traces, strict=True):
        verdict.flags |= one.flags
        verdict.has_untried_evaluation |= many.has_untried_evaluation or one.has_untried_evaluation
        for kind, keys in one.read.items():
            verdict.read.setdefault(kind, set()).update(keys)
        for key, metrics in one.aggregated.items():
            wanted = many.aggregated.get(key, {})
            verdict.unreliable[key[0]] |= {name for name in metrics if not _are_close(metrics[name], wanted.get(name))}
    return verdict


def _can_watch(trial: Trial, traces: list[Trace], plan: Plan) -> bool:
    """Returns whether the node can take the step, with one sum in each round and the planned configurations."""
    server, rounds = trial.server, trial.setting.rounds
    # Its own evaluation is too slow for a trial, and could decide what it sends.
    if server.overrides("evaluate") and server.overrides("configure_fit", "configure_evaluate"):
        return False
    # No trial may meet the condition, and a strategy that watches learns of it a round too late. A sealed one has no
    # other choice.
    if server.has_stop_condition and not trial.is_sealed:
        return False
    usual = [(kind, number) for number in range(1, rounds + 1) for kind in (TRAIN, EVALUATE)]
    expected = [key for key in usual if key[0] == TRAIN or key in plan]
    for trace in traces:
        is_planned = trace.error is not None or _are_close(
            trace.instructions, [(key, plan.get(key)) for key in expected]
        )
        if not is_planned or trace.has_stopped or not trace.keeps_settings:
            return False
        if not _takes_node_step(trace, server_step(server.strategy)):
            return False

    for place in range(len(traces)):
        varied = _vary(trial, place)
        # One scenario also misses the first round.
        mirror = _run(replace(varied, is_mirror=True, tried=list(varied.tried)[place == 1 :]))
        if mirror.error != traces[place].error or not mirror.keeps_model:
            return False
    return True


def _takes_node_step(trace: Trace, step: dict[str, Any]) -> bool:
    moments: list[numpy.ndarray] = []
    for (kind, number), model, found in _list_steps(trace):
        wanted = [numpy.zeros_like(one) for one in model]
        if kind == TRAIN and number in trace.updates:
            moments = moments or [numpy.zeros((2, len(one))) for one in model]
            pairs = zip(trace.updates[number], moments, strict=True)
            wanted = [compute_node_step(step, number, *pair) for pair in pairs]
        if steps_differ(wanted, found, model, _EXACT_TOLERANCE):
            return False
    return True


def _find_memory(trial: Trial, scenarios: int) -> Memory:
    """Returns the fewest attributes with which a new process continues as one that has seen every round."""
    cases: list[tuple[Trial, Trace]] = []
    for place in range(scenarios):
        varied = _vary(trial, place)
        tried = list(varied.tried)
        watched = tried[(len(tried) // 2 - 1, 0, max(0, len(tried) - 2))[place]]
        cases.append((varied, _run(replace(varied, watched=watched))))
    changes = [trace.changed for _, trace in cases if trace.error is None]
    outlines = {name: outline for changed in reversed(changes) for name, outline in changed.items() if outline}
    varying = {name for changed in changes for name, outline in changed.items() if outline is None}

    def suffices(names: set[str]) -> bool:
        return all(_continues_alike(*case, names) for case in cases)

    names = set() if suffices(set()) else outlines.keys() - varying
    if not suffices(names):
        where = f"in {', '.join(sorted(varying))}, whose size changes, or " if varying else ""
        raise unsupported(
            f"The strategy {_name(trial.server)}, which keeps state {where}outside its own attributes,",
            "An organization that restarts or misses a round could not continue. Store the state that the server "
            "step needs in attributes that contain numbers, arrays, modules or optimizers, and that reach their "
            "final size after round 1.",
        )
    for name in sorted(names):
        names = names - {name} if suffices(names - {name}) else names
    return Memory({name: outlines[name] for name in names})


def _continues_alike(trial: Trial, whole: Trace, names: set[str]) -> bool:
    if (handover := whole.handover) is None or whole.error is not None:
        return True
    attributes = {name: one for name, one in handover.attributes.items() if name in names}
    resumed = _run(replace(trial, resumed=Handover(handover.number, handover.model, attributes)))

    def cut(trace: Trace) -> Trace:
        def is_later(key: Key) -> bool:
            return key[1] > handover.number or (key[0] != TRAIN and key[1] in (0, handover.number))

        instructions = [one for one in trace.instructions if is_later(one[0])]
        return replace(trace, instructions=instructions, models={k: v for k, v in trace.models.items() if is_later(k)})

    return not _differ(cut(whole), cut(resumed), _MEAN_TOLERANCE / 10)


def _differ(first: Trace, second: Trace, tolerance: float) -> bool:
    if (first.error is None, first.has_stopped, [*first.models]) != (
        second.error is None,
        second.has_stopped,
        [*second.models],
    ):
        return True
    steps = zip(_list_steps(first), _list_steps(second), strict=True)
    return not _are_close(first.instructions, second.instructions) or any(
        steps_differ(one, other, model, tolerance) for (_, model, one), (_, _, other) in steps
    )


def _list_steps(trace: Trace) -> Iterator[tuple[Key, Sample, Sample]]:
    """Yields each recorded exchange with its model, and the change from that to the next recorded model."""
    for (key, before), (_, after) in itertools.pairwise(trace.models.items()):
        yield key, before, subtract(after, before)


def _are_close(first: Any, second: Any) -> bool:
    if isinstance(first, Instruction) and isinstance(second, Instruction):
        return first.envelope == second.envelope and _are_close(first.config, second.config)
    if isinstance(first, dict) and isinstance(second, dict):
        return first.keys() == second.keys() and all(_are_close(one, second[key]) for key, one in first.items())
    if isinstance(first, (list, tuple)) and isinstance(second, (list, tuple)):
        return len(first) == len(second) and all(map(_are_close, first, second))
    if isinstance(first, float) and isinstance(second, float):
        return math.isclose(first, second, rel_tol=1e-6) or (math.isnan(first) and math.isnan(second))
    return bool(numpy.all(first == second))


def _run(trial: Trial) -> Trace:
    try:
        return trial.run()
    except DryRunError as error:
        return Trace(error=str(error))


def _name(server: Server) -> str:
    return type(server.strategy).__name__


def refuse_individual(server: Server, when: str) -> AlthingError:
    return unsupported(
        f"The strategy {_name(server)}, which needs individual updates,",
        f"Secure aggregation reveals only their weighted mean, and {when} the mean gave a different result from the "
        "individual replies. Use a strategy that starts from that mean, such as FedAvg or FedAdam.",
    )


def _refuse_unsteady(server: Server) -> AlthingError:
    return unsupported(
        f"The strategy {_name(server)}, which gives different values for the same round,",
        "Every organization runs it, so its model and its configurations must not depend on random numbers, a clock "
        "or the number of clients. Noise that all members can compute would protect nothing.",
    )


def _refuse_failure(server: Server, error: str | None) -> AlthingError:
    return unsupported(
        f"The strategy {_name(server)}, which fails on synthetic replies with {error},",
        "A trial must show that it needs only the replies' weighted mean. The trial has no network, and its replies "
        "hold only a model, a weight and metrics that are numbers.",
    )
