"""Runs a strategy's loop during a job, with replies that hold the secure means.

The loop has a thread of its own, but only as a coroutine: it runs while the caller waits for its next exchange.
"""

from __future__ import annotations

import contextlib
import logging
import math
import queue
import threading
from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from typing import Any, TypeVar

import numpy

from ..dry_run import DryRunError, try_apart
from ..errors import AlthingError
from .arrays import ArrayLayout, Named, round_to_float32
from .configs import Config
from .invention import add, equal_but_for_rounding, steps_differ, subtract, take_sample, widen
from .loops import (
    EVALUATE,
    TRAIN,
    Aggregate,
    Call,
    Ending,
    Exchange,
    Reply,
    Script,
    Server,
    Setting,
    is_stop,
    play_to_end,
    split_reply,
)
from .metrics import JobMetrics, MeanMetrics
from .refusals import unsupported
from .strategies import server_step
from .trial import SCENARIOS, Key
from .verdict import Plan, Verdict, refuse_individual

T = TypeVar("T")

# The node's entry for one of its rounds: `round`, `weight` and `means`.
Logged = Mapping[str, Any]

# As a share of a real round's step, which can be close to the rounding of the model.
_RECHECK_TOLERANCE = 0.05
_RECHECK_CROWD = replace(SCENARIOS[1].crowd, weights=SCENARIOS[1].crowd.weights[:12], outlier=30)
# As a share of the model's norm: how far this process's own model may drift from the job's.
_MAX_DRIFT = 1e-3

_log = logging.getLogger("althing_node")


@dataclass
class _Turn:
    """What the loop gets for an exchange.

    Attributes:
        reply: None for an exchange that this process has missed.
        has_means: false if the job does not tell its metrics.
        model: the job's model after this training, if that is known.
        memory: the strategy's memory after it.
        is_missed: whether the loop goes on with an outdated model.
    """

    reply: Reply | None = None
    has_means: bool = True
    model: Named | None = None
    memory: numpy.ndarray | None = None
    is_missed: bool = False


@dataclass
class Parts:
    """What a session is made of. `setting` has the job's initial model only if `knows_initial`."""

    server: Server
    setting: Setting
    knows_initial: bool
    verdict: Verdict
    metrics: JobMetrics
    layout: ArrayLayout


class Session(Script, ABC):
    """One job's run of the loop."""

    def __init__(self, parts: Parts):
        self._parts, self._server, self._verdict = parts, parts.server, parts.verdict
        self.is_sealed, self.flags = parts.verdict.is_sealed, set()
        self._turns: queue.SimpleQueue[_Turn] = queue.SimpleQueue()
        self._states: queue.SimpleQueue[Exchange | Ending | BaseException] = queue.SimpleQueue()
        self._state: Exchange | Ending | BaseException | None = None
        self._thread = threading.Thread(target=self._play, daemon=True)

        self._turn = _Turn()
        self._exchange: Exchange | None = None
        self._model, self._knows_model = parts.setting.initial, parts.knows_initial
        self._answered: set[Key] = set()
        self._has_evaluation_failed = False
        self._is_recheck_possible = not self._server.is_stock and not self.is_sealed

    @abstractmethod
    def find_exchange(self, request: Mapping[str, Any], arrays: Mapping[str, numpy.ndarray]) -> Exchange | None:
        """Catches up with a request of the node, and returns the message for the client, if there is one."""

    @abstractmethod
    def _catch_up_at_end(self, finished: Mapping[str, Any], model: Named) -> int:
        """Gives the loop the rounds up to the job's last model. Returns that model's round."""

    @abstractmethod
    def _accept_model(self, model: Named | None) -> Named | None:
        """Returns the model with which the loop goes on after the strategy's aggregation."""

    def finish(self, finished: Mapping[str, Any], parameters: numpy.ndarray) -> tuple[Ending, set[Key]]:
        """Ends the loop. Returns its ending, and the exchanges whose means it has got."""
        model = self._parts.layout.unflatten(parameters)
        last = self._catch_up_at_end(finished, model)
        history, weight = finished.get("history", []), finished.get("evaluatedWeight")
        while (exchange := self._wait()) is not None:
            reply = None
            if (exchange.kind, exchange.number) == (EVALUATE, last) and weight:
                reply = self._build_reply(EVALUATE, weight, history[-1][1])
            self._send(_Turn(reply, is_missed=True))

        assert isinstance(self._state, Ending)
        own = self._state.model
        if own is not None and self._knows_model and not self._is_near(own, parameters):
            _log.warning(
                "The strategy returned a model that differs from its last one. The result contains the job's model."
            )
        return self._state, self._answered

    def answer(self, exchange: Exchange) -> list[Reply]:
        self._states.put(exchange)
        self._turn, self._exchange = self._turns.get(), exchange
        turn = self._turn
        if exchange.kind == TRAIN and (turn.is_missed or turn.model is not None):
            self._knows_model = turn.model is not None
        if turn.reply is None:
            return []
        if self._trusts_metrics(exchange.kind):
            self._answered.add((exchange.kind, exchange.number))
        return split_reply(turn.reply, self._verdict.copies)

    def aggregate(self, kind: str, call: Call) -> Aggregate:
        turn, metrics = self._turn, self._parts.metrics
        if turn.reply is None:
            if kind == TRAIN and turn.memory is not None and self._verdict.memory is not None:
                self._verdict.memory.restore(self._server.strategy, turn.memory)
            return self._keep(Aggregate(turn.model if kind == TRAIN else None))

        # A function that computes anything but means would give wrong numbers for one reply.
        means = metrics.compute_outputs(kind, turn.reply.metrics) if kind in metrics.inexact else None
        with self._server.using_means(kind, means if turn.has_means else {}):
            result = self._aggregate_models(call, turn.reply) if kind == TRAIN else call(None)

        has_gaps = getattr(turn.reply.metrics, "has_gaps", False)
        if result.metrics is not None:
            result.metrics = {
                name: value
                for name, value in result.metrics.items()
                if name not in self._verdict.unreliable[kind] and not (has_gaps and value != value)
            }
        return self._keep(result if self._trusts_metrics(kind) else Aggregate(result.model))

    def evaluate(self, number: int, call: Callable[[], T], invent: Callable[[Mapping[str, Any]], T]) -> T | None:
        if not self._knows_model or self._has_evaluation_failed:
            return None
        try:
            return call()
        except Exception as error:
            if is_stop(error):
                raise
            # It may need a file that only the server had.
            self._has_evaluation_failed = True
            _log.exception(
                "The server's evaluate_fn failed at this organization. The job continues and will not call it again."
            )
            return None

    def _trusts_metrics(self, kind: str) -> bool:
        """Whether the results get what the strategy makes of this turn's metrics, and not the job's own means."""
        return self._turn.has_means and not (kind == EVALUATE and self._verdict.has_untried_evaluation)

    def _keep(self, result: Aggregate) -> Aggregate:
        self._model = result.model or self._model
        return result

    def _aggregate_models(self, call: Call, reply: Reply) -> Aggregate:
        """Calls the strategy with the mean, and in a dry run with invented replies that have this mean."""
        assert self._exchange is not None and reply.arrays is not None
        takes_step = self._verdict.memory is not None
        # After a gap, the loop has sent an older model. Any model will do as the centre of a dry run.
        sent = self._exchange.read_arrays() if self._is_recheck_possible else reply.arrays
        with contextlib.nullcontext() if takes_step else self._server.replacing_base(takes_step=False):
            wanted = self._try_crowd(call, reply, sent) if self._is_recheck_possible else None
            result = call(None)

        if result.model is not None:
            self._parts.layout.require_same(result.model, "A strategy")
        if wanted is not None:
            before, mean, found = map(take_sample, (sent, reply.arrays, result.model or sent))
            steps = subtract(wanted, before), subtract(found, before)
            if steps_differ(*steps, before, _RECHECK_TOLERANCE, subtract(mean, before)):
                raise refuse_individual(self._server, f"in round {self._exchange.number}")
        return Aggregate(self._accept_model(result.model), result.metrics)

    def _try_crowd(self, call: Call, reply: Reply, sent: Named) -> list[numpy.ndarray] | None:
        def aggregate_crowd() -> list[numpy.ndarray]:
            mean = {name: widen(one) for name, one in (reply.arrays or {}).items()}
            models, weights = _RECHECK_CROWD.spread(sent, mean, 0), _RECHECK_CROWD.weights
            parts = math.ceil(self._verdict.copies / len(weights))
            shares = [reply.weight * one / sum(weights) for one in weights]
            replies = [Reply(share, reply.metrics, model) for share, model in zip(shares, models, strict=True)]
            return take_sample(call([part for one in replies for part in split_reply(one, parts)]).model or sent)

        try:
            return try_apart(aggregate_crowd)
        except DryRunError as error:
            # It has passed the trial. A copy of this process cannot use a GPU that the client has started.
            self._is_recheck_possible = False
            _log.warning("The strategy will not be rechecked in each round, because its dry run fails with %s.", error)
            return None

    def _build_reply(self, kind: str, weight: float, means: Mapping[str, float], model: Named | None = None) -> Reply:
        metrics = MeanMetrics(self._parts.metrics.restore_keys(kind, means))
        loss = self._parts.metrics.read_loss(kind, means, metrics)
        return Reply(weight, metrics, model and {name: widen(one) for name, one in model.items()}, loss=loss)

    def _read_reply(self, kind: str, logged: Logged, model: Named | None = None) -> Reply | None:
        """Returns the reply that a round of the node holds for this kind of exchange, if it has any."""
        means = [one for one in logged["means"] if one["isFromTraining"] == (kind == TRAIN)]
        weight = logged["weight"] if kind == TRAIN else max((one["weight"] for one in means), default=0)
        values = {one["name"]: one.get("value", math.nan) for one in means}
        return self._build_reply(kind, weight, values, model) if weight > 0 else None

    def _is_near(self, model: Named, parameters: numpy.ndarray) -> bool:
        distance = numpy.linalg.norm(self._parts.layout.flatten(model) - parameters)
        return bool(distance <= _MAX_DRIFT * numpy.linalg.norm(parameters))

    def _play(self) -> None:
        try:
            self._states.put(play_to_end(self._server, self, self._parts.setting))
        except BaseException as error:
            self._states.put(error)

    def _wait(self) -> Exchange | None:
        """Runs the loop until its next exchange, or returns None once it has ended. Raises the loop's error."""
        if self._thread.ident is None:
            self._thread.start()
        if self._state is None:
            self._state = self._states.get()
        if isinstance(self._state, BaseException):
            raise self._state
        return self._state if isinstance(self._state, Exchange) else None

    def _send(self, turn: _Turn) -> None:
        self._state = None
        self._turns.put(turn)


class WatchingSession(Session):
    """The node takes the step, and the clients get the planned configurations.

    The node sums a model's evaluation together with the next training, so the loop follows one round behind. It must
    do what its plan says, and return the node's model.
    """

    def __init__(self, parts: Parts, plan: Plan, proximal: Config):
        super().__init__(parts)
        self._plan, self._proximal = plan, proximal
        self._step = server_step(parts.server.strategy)

    def find_exchange(self, request: Mapping[str, Any], arrays: Mapping[str, numpy.ndarray]) -> Exchange | None:
        kind, number = request["kind"], request["config"]["server-round"]

        def read_arrays() -> Named:
            return self._parts.layout.unflatten(arrays["parameters"])

        self._catch_up(number - (kind == TRAIN), read_arrays, request.get("log", []))
        # No means will come for this evaluation, so what follows it in the loop need not wait.
        is_unanswered = "log" not in request or "evaluateConfig" not in request["configs"]
        if is_unanswered and (exchange := self._wait()) is not None and exchange.kind == EVALUATE:
            self._send(_Turn())
            self._wait()
        if kind == TRAIN and isinstance(self._state, Ending):
            raise self._refuse_surprise("has stopped")
        if (instruction := self._plan.get((kind, number))) is None:
            return None
        if kind == TRAIN:
            instruction = replace(instruction, config=instruction.config | self._proximal)
        return Exchange(kind, number, instruction, read_arrays, 1)

    def _catch_up_at_end(self, finished: Mapping[str, Any], model: Named) -> int:
        last = int(finished.get("trainedRounds", self._parts.setting.rounds))
        self._catch_up(last, lambda: model, finished.get("log", []))
        return last

    def _catch_up(self, last: int, read_model: Callable[[], Named], log: list[Logged]) -> None:
        """Runs the loop until it has the model after round `last`."""
        # The node's round n evaluates the model of Flower's round n, and trains that of round n + 1.
        logged = {one["round"]: one for one in log}
        while (exchange := self._wait()) is not None and (exchange.number, exchange.kind != TRAIN) <= (last, False):
            kind, number = exchange.kind, exchange.number
            if repr(exchange.instruction) != repr(self._plan.get((kind, number))):
                raise self._refuse_surprise(f"sent a different configuration in round {number}")

            entry = logged.get(number - (kind == TRAIN))
            if kind == EVALUATE:
                # After a missed training, the strategy would credit these means to an older model, and might save it.
                self._send(_Turn(self._read_reply(kind, entry) if entry and self._knows_model else None))
            elif number < last:
                self._send(_Turn(is_missed=True))
            else:
                model = read_model()
                reply = self._read_reply(kind, entry, model) if entry else None
                self._send(_Turn(reply or self._build_reply(kind, 1, {}, model), bool(reply), model))

    def _aggregate_models(self, call: Call, reply: Reply) -> Aggregate:
        strategy = self._server.strategy
        # A subclass of the older API's FedOpt may save the model from here.
        if self._step["optimizer"] != "sgd" and hasattr(strategy, "current_weights"):
            strategy.current_weights = list((reply.arrays or {}).values())
        return super()._aggregate_models(call, reply)

    def _accept_model(self, model: Named | None) -> Named | None:
        wanted = self._turn.model
        assert wanted is not None and self._exchange is not None
        if model is None or not equal_but_for_rounding(model, wanted, self._exchange.read_arrays()):
            raise self._refuse_surprise(f"returned a different model in round {self._exchange.number}")
        if server_step(self._server.strategy) != self._step:
            raise self._refuse_surprise("changed the settings of its server step")
        return wanted

    def _refuse_surprise(self, what: str) -> AlthingError:
        return unsupported(
            f"The strategy {type(self._server.strategy).__name__}, which {what}, unlike in its trial run,",
            "Start the submitter's process with --server-step, so that the job follows the strategy in every round.",
        )


class SteppingSession(Session):
    """The strategy takes the step. The node's rounds alternate between a training, and a step with its evaluation."""

    def __init__(self, parts: Parts):
        super().__init__(parts)
        self._followed = 0
        self._memory: numpy.ndarray | None = None
        # The strategy's own model before a step that is still to be agreed on.
        self._before: Named | None = None
        self._has_warned = False

    def find_exchange(self, request: Mapping[str, Any], arrays: Mapping[str, numpy.ndarray]) -> Exchange | None:
        kind = request["kind"]
        self._catch_up(request["log"], arrays, keeps_evaluation=kind == EVALUATE)
        exchange = self._wait()
        wanted = TRAIN if kind == TRAIN else EVALUATE
        is_asked = kind != "step" or request["evaluates"]
        return exchange if exchange is not None and exchange.kind == wanted and is_asked else None

    @property
    def has_ended(self) -> bool:
        return self._wait() is None

    def read_step(self, parameters: numpy.ndarray) -> dict[str, numpy.ndarray]:
        """Returns the answer to a step: the strategy's step applied to the job's model, and its memory."""
        layout, exchange = self._parts.layout, self._wait()
        ending = self._state if isinstance(self._state, Ending) else Ending()
        model = exchange.read_arrays() if exchange is not None else ending.model or self._model
        # Machines round differently. Only steps are compared, so that those differences do not add up.
        step = layout.flatten(model) - layout.flatten(self._before or model)
        assert self._verdict.memory is not None
        memory = numpy.zeros(self._verdict.memory.size, numpy.float32) if self._memory is None else self._memory
        return {"values": parameters + step, "memory": memory}

    def _catch_up_at_end(self, finished: Mapping[str, Any], model: Named) -> int:
        log = finished.get("log", [])
        parameters = self._parts.layout.flatten(model).astype(numpy.float32)
        self._catch_up(
            log[: len(log) // 2 * 2], {"parameters": parameters}, keeps_evaluation="evaluatedWeight" in finished
        )
        exchange = self._wait()
        return -1 if exchange is None else exchange.number

    def _catch_up(self, log: list[Logged], arrays: Mapping[str, numpy.ndarray], keeps_evaluation: bool) -> None:
        """Gives the loop the logged rounds that it lacks. The job's last evaluation has a round of its own."""
        # The job's model and memory are those after this entry's step.
        trained = [place for place in range(0, len(log) - 1, 2) if log[place]["weight"] > 0]
        while (place := self._followed) < len(log) and not (keeps_evaluation and place % 2 and place == len(log) - 1):
            exchange, entry = self._wait(), log[place]
            self._followed, self._before = place + 1, None
            if exchange is None or exchange.kind != (TRAIN, EVALUATE)[place % 2]:
                continue
            if exchange.kind == EVALUATE or entry["weight"] <= 0:
                self._send(_Turn(self._read_reply(exchange.kind, entry)))
            elif place == len(log) - 1:
                self._send(self._prepare_step(exchange, entry, arrays))
            elif place == trained[-1]:
                self._memory = arrays.get("memory")
                self._send(_Turn(model=self._parts.layout.unflatten(arrays["parameters"]), memory=self._memory))
            else:
                self._warn_of_gap()
                self._send(_Turn(is_missed=True))

    def _prepare_step(self, exchange: Exchange, entry: Logged, arrays: Mapping[str, numpy.ndarray]) -> _Turn:
        if not self._is_near(self._model, arrays["parameters"]):
            raise AlthingError(
                f"Before round {exchange.number}, the strategy's model here differs from the job's. The model must "
                "depend only on the means and the job. Restart this process to continue from the job's model.",
                code="trainer.failed",
            )
        self._before = self._model
        update = self._parts.layout.split(arrays["update"])
        return _Turn(self._read_reply(TRAIN, entry, add(exchange.read_arrays(), update)))

    def answer(self, exchange: Exchange) -> list[Reply]:
        # A loop of the project's own may change the model after the aggregation.
        if self._exchange is not None and self._exchange.kind == TRAIN:
            self._model = exchange.read_arrays()
        return super().answer(exchange)

    def _accept_model(self, model: Named | None) -> Named | None:
        assert self._verdict.memory is not None
        self._memory = self._verdict.memory.pack(self._server.strategy)
        return model and round_to_float32(model)

    def _warn_of_gap(self) -> None:
        if not self._has_warned:
            self._has_warned = True
            _log.warning(
                "This process has missed rounds. The strategy gets their means and the strategy state stored in the "
                "job, but it neither aggregates their models nor evaluates them itself."
            )
