"""Answers the node's requests with a Flower client, and shows each global model to the server's code."""

from __future__ import annotations

import json
import math
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, Protocol

import numpy

from ..answers import Answers, Arrays, Facts
from ..apps import LastRound, MetricFilter
from ..trainer import digest
from .arrays import ArrayLayout, Named
from .configs import Config, typed_like
from .refusals import unsupported
from .sides import Sides


@dataclass
class Reply:
    """A client's reply. `examples` is stated only if it is not the weight, and `arrays` only after training."""

    weight: float
    metrics: Mapping[str, Any]
    arrays: Named | None = None
    examples: float | None = None


class Run(Protocol):
    """One job's use of a project, in either API."""

    def observe(self, server_round: int, arrays: Callable[[], Named]) -> None:
        """Passes the global model after this round to the server's code. Round 0 is the starting model."""

    def send(self, kind: str, config: Config, arrays: Named) -> Reply:
        """Has the client `train` or `evaluate`, with the configuration of the node's request."""

    def result(self, arrays: Named, means: dict[int, dict[str, float]]) -> Any:
        """Returns what Flower's entry point would. `means` has the metrics of each of the node's rounds, from 0."""


@dataclass
class Offer:
    """What a project states before any job.

    Attributes:
        agreed: what must be equal at all organizations, besides the arrays' names, shapes and types.
        configs: the job's `model.flower`, as this process would submit it.
        job: the sections that follow from the strategy.
        begin: starts a job, given its run configuration.
    """

    initial: Named
    agreed: list[str]
    configs: dict[str, Config]
    job: dict[str, Any]
    begin: Callable[[Config], Run]


@dataclass
class _Job:
    run: Run
    planned_rounds: int
    observed_round: int = -1
    observed_digest: bytes = b""


class FlowerClient(Answers):
    """A project as both the model and the answers of :func:`althing_node.trainer.serve`."""

    def __init__(self, offer: Offer, sides: Sides):
        self._sides = sides
        self._begin, self._run_config = offer.begin, offer.configs["runConfig"]
        self._arrays = ArrayLayout(offer.initial)
        self._parameters = self._arrays.flatten(offer.initial).astype(numpy.float32)
        self._jobs: dict[str, _Job] = {}
        self._last_job = ""
        self._filter = MetricFilter()
        self._last_round = LastRound()
        self._finished: Facts = {}

        self.layout = list(self._arrays.shapes.items())
        self.base = digest(json.dumps([*offer.agreed, *map(str, self._arrays.types.values())]).encode()).hex()
        self.flower = {"configs": offer.configs, "job": offer.job}

    def read(self) -> numpy.ndarray:
        return self._parameters

    def try_out(self, records: int) -> None:
        """The app runs only for a job."""

    def answer(self, facts: Facts, arrays: Arrays) -> tuple[Facts, Arrays]:
        # `Site` changes sides for the client's own part.
        with self._sides.as_server():
            return self._answer(facts, arrays)

    def _answer(self, facts: Facts, arrays: Arrays) -> tuple[Facts, Arrays]:
        kind, parameters = facts["kind"], arrays.pop("parameters")
        if kind == "finished":
            self._finish(facts, parameters)
            return {}, {}
        if kind == "train":
            return self._last_round.train_once(facts, parameters, lambda: self._ask_client(facts, parameters))
        return self._ask_client(facts, parameters)

    def _ask_client(self, facts: Facts, parameters: numpy.ndarray) -> tuple[Facts, Arrays]:
        kind, job, server_round = facts["kind"], self._job(facts), facts["config"]["server-round"]
        self._observe(job, server_round - 1 if kind == "train" else server_round, parameters)
        reply = job.run.send(kind, facts["config"], self._arrays.unflatten(parameters))

        said = {"weight": reply.weight, **self._filter.select(reply.metrics, facts["metrics"])}
        # The node applies the charter's minimum to the examples, whatever the strategy weights by.
        if isinstance(reply.examples, (int, float)) and math.isfinite(reply.examples):
            said["examples"] = reply.examples
        return said, {} if reply.arrays is None else {"values": self._arrays.flatten(reply.arrays) - parameters}

    def result(self) -> Any:
        """Returns the finished job's `Result` or `History`."""
        job = self._jobs.get(self._last_job)
        with self._sides.as_server():
            run = self._begin(self._run_config) if job is None else job.run
            return run.result(self._arrays.unflatten(self._parameters), dict(self._finished.get("history", [])))

    def _finish(self, facts: Facts, parameters: numpy.ndarray) -> None:
        self._parameters, self._finished = parameters, facts
        self._last_job = facts.get("job", self._last_job)
        if (job := self._jobs.get(self._last_job)) is None:
            return
        # A job that stops early ends with a model that a round has started from.
        is_known = _digest_of(parameters) == job.observed_digest
        self._observe(
            job, facts.get("trainedRounds", job.observed_round if is_known else job.planned_rounds), parameters
        )

    def _observe(self, job: _Job, server_round: int, parameters: numpy.ndarray) -> None:
        """Each model is observed once, although it is both evaluated and trained, and a round may be repeated."""
        if server_round > job.observed_round:
            job.run.observe(server_round, lambda: self._arrays.unflatten(parameters))
            job.observed_round, job.observed_digest = server_round, _digest_of(parameters)

    def _job(self, facts: Facts) -> _Job:
        """Each job has its own state."""
        self._last_job = facts["job"]
        if facts["job"] not in self._jobs:
            if facts["runConfig"].keys() != self._run_config.keys():
                raise unsupported(
                    "A run configuration with other keys than this project's", "Submit the job from this project."
                )
            run = self._begin(typed_like(facts["runConfig"], self._run_config))
            self._jobs[facts["job"]] = _Job(run, facts["rounds"])
        return self._jobs[facts["job"]]


def _digest_of(parameters: numpy.ndarray) -> bytes:
    return digest(numpy.ascontiguousarray(parameters).data.cast("B"))
