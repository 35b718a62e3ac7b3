"""Turns the node's requests into messages for a `ClientApp`."""

from __future__ import annotations

import json
import logging
import math
from collections.abc import Mapping
from typing import Any

import numpy
from flwr.app import ArrayRecord, ConfigRecord, Context, Message, RecordDict
from flwr.clientapp import ClientApp

from ..answers import Answers, Arrays, Facts
from ..errors import AlthingError
from ..trainer import digest
from .arrays import ArrayLayout
from .strategies import unsupported

RUN_ID = 1

Config = dict[str, Any]

_log = logging.getLogger("althing_node")


class FlowerClient(Answers):
    """A `ClientApp` as both the model and the answers of :func:`althing_node.trainer.serve`.

    Args:
        strategy: names the records of a message, and the weight in a reply.
        configs: the job's `model.flower`, as this process would submit it.
        job: the sections that follow from the strategy.
    """

    def __init__(
        self,
        app: ClientApp,
        strategy: Any,
        initial: ArrayRecord,
        node: Context,
        configs: dict[str, Config],
        job: dict[str, Any],
    ):
        self._app, self._node, self._configs = app, node, configs
        self._arrays_key, self._config_key, self._weight_key = (
            strategy.arrayrecord_key,
            strategy.configrecord_key,
            strategy.weighted_by_key,
        )
        self._arrays = ArrayLayout(initial)
        self._parameters = self._arrays.flatten(initial).astype(numpy.float32)
        self._contexts: dict[str, Context] = {}
        self._warned: set[str] = set()

        self.layout = list(self._arrays.shapes.items())
        agreed = [self._arrays_key, self._config_key, self._weight_key, *map(str, self._arrays.types.values())]
        self.base = digest(json.dumps(agreed).encode()).hex()
        self.flower = {"configs": configs, "job": job}

    def read(self) -> numpy.ndarray:
        return self._parameters

    def arrays(self) -> ArrayRecord:
        """The initial arrays, or the trained ones once the job has finished."""
        return self._arrays.unflatten(self._parameters)

    def try_out(self, records: int) -> None:
        """The app runs only for a job."""

    def answer(self, facts: Facts, arrays: Arrays) -> tuple[Facts, Arrays]:
        kind, parameters = facts["kind"], arrays.pop("parameters")
        if kind == "finished":
            self._parameters = parameters
            return {}, {}

        config = ConfigRecord(
            _typed_like(facts["config"], {"proximal-mu": 0.0, **self._configs.get(f"{kind}Config", {})})
        )
        content = RecordDict({self._arrays_key: self._arrays.unflatten(parameters), self._config_key: config})
        reply = self._app(Message(content, dst_node_id=self._node.node_id, message_type=kind), self._context(facts))
        if reply.has_error():
            raise AlthingError(
                f"The app answered a {kind} message with error {reply.error.code}: {reply.error.reason}",
                code="trainer.failed",
            )

        metrics = dict(_only(reply.content.metric_records, "MetricRecord"))
        weight = metrics.pop(self._weight_key, None)
        if not isinstance(weight, (int, float)) or not 0 <= weight < math.inf:
            raise unsupported(
                f"A reply without a non-negative {self._weight_key}", "The weighted mean needs it in the MetricRecord."
            )
        said = {"weight": weight, **self._reported(metrics, facts["metrics"])}
        # The node applies the charter's minimum to the examples, whatever the strategy weights by.
        if isinstance(examples := metrics.get("num-examples"), (int, float)) and math.isfinite(examples):
            said["examples"] = examples
        if kind == "evaluate":
            return said, {}
        return said, {"values": self._arrays.flatten(_only(reply.content.array_records, "ArrayRecord")) - parameters}

    def _context(self, facts: Facts) -> Context:
        """Each job has its own state."""
        if facts["job"] not in self._contexts:
            own = self._node.run_config
            if facts["runConfig"].keys() != own.keys():
                raise unsupported(
                    "A run configuration with other keys than pyproject.toml", "Submit the job from this app."
                )
            self._contexts[facts["job"]] = Context(
                run_id=RUN_ID,
                node_id=self._node.node_id,
                node_config=self._node.node_config,
                state=RecordDict(),
                run_config=_typed_like(facts["runConfig"], own),
            )
        return self._contexts[facts["job"]]

    def _reported(self, metrics: Mapping[str, Any], named: list[dict[str, Any]]) -> Facts:
        """Returns the metrics that the job names, and tells the operator about the others."""
        bounds = {one["name"]: (one["low"], one["high"]) for one in named}
        said = {}
        for name, value in metrics.items():
            if name not in bounds:
                self._warn_once(f"The metric {name} stays here, because the job's training.metrics does not name it.")
            elif isinstance(value, list) or not math.isfinite(value):
                self._warn_once(f"The metric {name} is left out whenever it is not one finite number.")
            else:
                said[f"metric:{name}"] = value
                if not bounds[name][0] <= value <= bounds[name][1]:
                    self._warn_once(f"The metric {name} is clamped to its bounds in the job's training.metrics.")
        return said

    def _warn_once(self, text: str) -> None:
        if text not in self._warned:
            self._warned.add(text)
            _log.warning(text)


def _only(records: Mapping[str, Any], kind: str) -> Any:
    if len(records) != 1:
        raise unsupported(
            f"A reply with {len(records)} of {kind}", "As in Flower's strategies, it must have exactly one."
        )
    return next(iter(records.values()))


def _typed_like(config: Config, own: Mapping[str, Any]) -> Config:
    """Restores floats that are whole numbers, which a job cannot tell from integers."""

    def typed(value: Any, like: Any) -> Any:
        if isinstance(value, list):
            return [typed(one, like[0] if isinstance(like, list) and like else None) for one in value]
        return float(value) if isinstance(like, float) and type(value) is int else value

    return {key: typed(value, own.get(key)) for key, value in config.items()}
