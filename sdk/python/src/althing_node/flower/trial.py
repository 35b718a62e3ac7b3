"""Runs a strategy's loop on invented replies, in a dry run, and records what it does."""

from __future__ import annotations

import contextlib
import functools
import math
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field, replace
from typing import Any, TypeVar
from unittest import mock

import numpy

from ..dry_run import describe_error, keep_alive, try_apart
from ..errors import AlthingError
from ..server_memory import Memory, Outline, fingerprint, split_value
from .arrays import ArrayLayout, Named, round_to_float32
from .invention import Crowd, Sample, add, equal_but_for_rounding, invent_update, subtract, take_sample
from .loops import (
    LOSS_KEY,
    TRAIN,
    Aggregate,
    Aggregated,
    Call,
    Exchange,
    Instruction,
    Reply,
    Script,
    Server,
    Setting,
    is_stop,
    play_to_end,
    split_reply,
)
from .metrics import GuardedResults, InventedMetrics, JobMetrics
from .strategies import adopt_initial, server_step

T = TypeVar("T")

# An exchange's kind and round.
Key = tuple[str, int]
END: Key = ("end", 0)


@dataclass(frozen=True)
class Scenario:
    """Invented clients, the size of their mean update, and how their metrics develop.

    Attributes:
        levels: the metrics' size in the first round, and from the middle of the job on. After that they barely move.
    """

    crowd: Crowd
    scale: float
    levels: tuple[float, float]

    def find_level(self, number: int, rounds: int) -> float:
        first, last = self.levels
        progress = min(1, max(0, number - 1) / max(1, rounds // 2 - 1))
        drift = 1 + 1e-4 * number
        return float(first * (last / first) ** progress * (drift if last >= first else 1 / drift))


SCENARIOS = (
    # The outlier has one example, which shows a strategy that leaves out small clients.
    Scenario(Crowd((1, 170, 41, 88, 600), 3000), 0.01, (0.6, 1e-9)),
    # So many clients show a rule that trims a twentieth of them, or those three deviations away.
    Scenario(Crowd(tuple(20 + 37 * place**2 % 491 for place in range(1, 25)), 100, metric_range=1e3), 1, (0.5, 2000)),
    # These show bounds on an update's norm, a client's weight or its loss, and a mean that leaves out zeros.
    Scenario(Crowd((3_000_000, 700_000, 11_000_000), 30, is_sparse=True, metric_outlier=1e4), 1e4, (0.6, 0.6)),
)


@dataclass
class Handover:
    """What a process that has missed all rounds up to `number` gets from the node."""

    number: int
    model: Named
    attributes: dict[str, tuple[Outline, numpy.ndarray]]


@dataclass
class Trial:
    """One run of the loop.

    Attributes:
        tried: the rounds whose training gets replies. The others are skipped, as by a member that misses them.
        copies: how many equal replies hold the weighted mean, or None for the scenario's own clients.
        is_plan: nothing gets replies, so the loop shows only its configurations.
        is_mirror: the node takes the step, and the strategy must return the model that it gets.
        watched: a round after which the run makes a `Handover`. It also records which attributes the steps change.
        resumed: the run starts as a process that gets this.
    """

    server: Server
    own_initial: Named
    setting: Setting
    metrics: JobMetrics
    scenario: Scenario = SCENARIOS[0]
    tried: Collection[int] = ()
    copies: int | None = 1
    is_sealed: bool = False
    is_plan: bool = False
    is_mirror: bool = False
    watched: int | None = None
    resumed: Handover | None = None

    def run(self) -> Trace:
        """Raises `AlthingError` for a refusal, and `DryRunError` if the copy of the process crashes or hangs."""
        return try_apart(lambda: _Recorder(self).record())


@dataclass
class Trace:
    """What a loop has done.

    Attributes:
        models: the model in each exchange next to a tried round, and at the end.
        updates: the mean update of each tried round.
        aggregated: the metrics that the strategy made of each exchange's replies.
        read: by kind, the metrics that it has asked for.
        keeps_model: in a mirror run, whether it has always gone on with the model that it got.
        changed: in a watched run, the attributes that its steps change, each with its outline. That is None for an
            attribute whose size varies.
        has_untried_evaluation: in a sealed run, whether the aggregation of an evaluation could not finish.
        error: the exception that has ended the loop.
    """

    instructions: list[tuple[Key, Instruction]] = field(default_factory=list)
    models: dict[Key, Sample] = field(default_factory=dict)
    updates: dict[int, Sample] = field(default_factory=dict)
    aggregated: dict[Key, dict[str, Any]] = field(default_factory=dict)
    read: dict[str, set[str]] = field(default_factory=dict)
    flags: set[str] = field(default_factory=set)
    keeps_model: bool = True
    keeps_settings: bool = True
    changed: dict[str, Outline | None] = field(default_factory=dict)
    handover: Handover | None = None
    has_stopped: bool = False
    has_untried_evaluation: bool = False
    error: str | None = None


class _Recorder(Script):
    def __init__(self, trial: Trial):
        self._trial, self._trace, self._strategy = trial, Trace(), trial.server.strategy
        self.is_sealed, self.flags = trial.is_sealed, self._trace.flags
        self._layout = ArrayLayout(trial.setting.initial)
        self._key: Key = END
        self._has_replies = False
        # In the latest tried round: the model that was sent, the replies' mean, and what the strategy made of it.
        self._sent = self._mean = self._model = trial.setting.initial
        self._shapes: dict[str, list[object]] = {}

    def record(self) -> Trace:
        trial, trace = self._trial, self._trace
        adopt_initial(self._strategy, trial.own_initial, trial.setting.initial)
        step = server_step(self._strategy)
        try:
            ending = play_to_end(trial.server, self, trial.setting)
        except AlthingError:
            raise
        except Exception as error:
            trace.error = describe_error(error)
            return trace

        self._note_model(END, ending.model or self._model)
        trace.has_stopped = ending.stop is not None
        trace.keeps_settings &= server_step(self._strategy) == step
        for name in trace.changed:
            if any(shapes != self._shapes[name][0] for shapes in self._shapes[name]):
                trace.changed[name] = None
        return trace

    def answer(self, exchange: Exchange) -> list[Reply]:
        keep_alive()
        trial, kind, number = self._trial, exchange.kind, exchange.number
        self._key = kind, number
        self._trace.instructions.append((self._key, exchange.instruction))
        if number in trial.tried or (kind == TRAIN and number - 1 in trial.tried):
            self._note_model(self._key, exchange.read_arrays())

        is_missed = number not in trial.tried or (trial.resumed is not None and number <= trial.resumed.number)
        # A strategy that only watches gets no evaluation of a model that it has missed.
        self._has_replies = not trial.is_plan and not (is_missed and (kind == TRAIN or trial.is_mirror))
        return self._invent_replies(exchange) if self._has_replies else []

    def aggregate(self, kind: str, call: Call) -> Aggregate:
        trial, number = self._trial, self._key[1]
        if not self._has_replies:
            return self._resume() if kind == TRAIN and trial.resumed and number == trial.resumed.number else Aggregate()

        before = self._take_fingerprints() if kind == TRAIN else {}
        with self._guard_function(kind) if kind in trial.metrics.inexact else contextlib.nullcontext():
            result = self._aggregate_models(call) if kind == TRAIN else self._aggregate_evaluation(call)
        self._trace.aggregated[self._key] = {
            name: float(value) for name, value in (result.metrics or {}).items() if isinstance(value, (int, float))
        }
        if kind == TRAIN and result.model is not None:
            self._layout.require_same(result.model, "A strategy")
            result.model = self._model = round_to_float32(result.model)
        if kind == TRAIN and trial.watched is not None:
            self._watch(before, number == trial.watched)
        return result

    def evaluate(self, number: int, call: Callable[[], T], invent: Callable[[Mapping[str, Any]], T]) -> T | None:
        if self._trial.is_plan:
            return None
        level = self._trial.scenario.find_level(number, self._trial.setting.rounds)
        return self._call_despite_failure(lambda: invent(InventedMetrics(0, lambda _: level, ("loss", "accuracy"), ())))

    def _guard_function(self, kind: str) -> contextlib.AbstractContextManager[object]:
        """Replaces a function for metrics that a job will not call."""
        option, metrics = self._trial.server.METRIC_FUNCTIONS[kind], self._trial.metrics
        function = getattr(self._strategy, option)

        def call(*args: Any) -> GuardedResults:
            if kind in metrics.failing:
                return GuardedResults({}, option, None)
            return GuardedResults(function(*args), option, metrics.inexact[kind])

        return mock.patch.object(self._strategy, option, call)

    def _aggregate_evaluation(self, call: Call) -> Aggregate:
        result = self._call_despite_failure(lambda: call(None))
        self._trace.has_untried_evaluation |= result is None
        return result or Aggregate()

    def _call_despite_failure(self, function: Callable[[], T]) -> T | None:
        """Lets a sealed run continue after an evaluation that fails here, as when it writes to a database.

        It cannot change the model unnoticed, because each real round checks the model and the configuration.
        """
        try:
            return function()
        except Exception as error:
            if not self.is_sealed or isinstance(error, AlthingError) or is_stop(error):
                raise
            return None

    def _aggregate_models(self, call: Call) -> Aggregate:
        trial = self._trial
        if not trial.is_sealed and not trial.is_mirror:
            return call(None)

        step = server_step(self._strategy)
        try:
            with trial.server.replacing_base(not trial.is_mirror, interrupts=trial.is_sealed):
                return call(None)
        except Aggregated as aggregated:
            # What follows the mean cannot be tried, so each real round checks that it leaves the mean alone.
            return Aggregate(trial.server.read_aggregate(TRAIN, aggregated.result).model)
        finally:
            self._trace.keeps_settings &= server_step(self._strategy) == step

    def _invent_replies(self, exchange: Exchange) -> list[Reply]:
        trial, kind, number = self._trial, exchange.kind, exchange.number
        scenario = trial.scenario
        crowd = replace(scenario.crowd, weights=scenario.crowd.weights[: max(3, exchange.receivers)])
        level = scenario.find_level(number, trial.setting.rounds)
        spread_metric = functools.cache(lambda key: crowd.spread_metric(key, number))

        def build(place: int | None, arrays: Named | None) -> Reply:
            def find_scale(key: str) -> float:
                return level if place is None else level * spread_metric(key)[place]

            read = self._trace.read.setdefault(kind, set())
            metrics = InventedMetrics(0, find_scale, trial.metrics.keys[kind], trial.metrics.possible[kind], read)
            weight = sum(crowd.weights) if place is None else crowd.weights[place]
            return Reply(weight, metrics, arrays, loss=find_scale(LOSS_KEY))

        if kind == TRAIN:
            self._sent = exchange.read_arrays()
            update = invent_update(self._sent, trial.setting.initial, scenario.scale, number)
            self._mean = add(self._sent, update)
            self._trace.updates[number] = subtract(take_sample(self._mean), take_sample(self._sent))
        if trial.copies is not None:
            return split_reply(build(None, self._mean if kind == TRAIN else None), trial.copies)

        models = crowd.spread(self._sent, self._mean, number) if kind == TRAIN else [None] * len(crowd.weights)
        replies = [build(*one) for one in enumerate(models)]
        # A strategy that insists on more replies gets each several times.
        parts = math.ceil(min(trial.server.minimum, exchange.receivers) / len(replies))
        return [part for one in replies for part in split_reply(one, parts)]

    def _note_model(self, key: Key, model: Named) -> None:
        self._layout.require_same(model, "A strategy")
        self._trace.models[key] = take_sample(model)
        if self._trial.is_mirror:
            self._trace.keeps_model &= equal_but_for_rounding(model, self._mean, self._sent)

    def _take_fingerprints(self) -> dict[str, bytes]:
        if self._trial.watched is None:
            return {}
        splits = {name: split_value(value) for name, value in vars(self._strategy).items()}
        return {name: fingerprint(*split) for name, split in splits.items() if split is not None}

    def _watch(self, before: dict[str, bytes], hands_over: bool) -> None:
        changed, attributes = self._trace.changed, {}
        for name, value in vars(self._strategy).items():
            split = split_value(value)
            self._shapes.setdefault(name, [None] * (len(self._trace.updates) - 1)).append(split and split[0].shapes)
            if split is not None and (name in changed or fingerprint(*split) != before.get(name)):
                changed[name] = split[0]
                with contextlib.suppress(AlthingError):
                    attributes[name] = split[0], Memory({name: split[0]}).pack(self._strategy)
        if hands_over:
            self._trace.handover = Handover(self._key[1], self._model, attributes)

    def _resume(self) -> Aggregate:
        assert self._trial.resumed is not None
        for name, (outline, values) in self._trial.resumed.attributes.items():
            Memory({name: outline}).restore(self._strategy, values)
        self._model = self._trial.resumed.model
        return Aggregate(self._model)
