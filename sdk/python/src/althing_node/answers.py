"""Answers the node's training requests with a model, and isolates records that fail."""

from __future__ import annotations

import contextlib
import math
from typing import TYPE_CHECKING, Any, Callable

import numpy

from .isolation import FailedRecords, NotFinite, computable, describe
from .persons import Persons

if TYPE_CHECKING:
    from .trainer import Model

Facts = dict[str, Any]
Arrays = dict[str, numpy.ndarray]


class Answers:
    """Answers requests with a :class:`althing_node.trainer.Model`.

    A model that isolates failing records itself has a `FailedRecords` as its attribute `failed`. One that keeps state
    between calls has a context manager `stateless`, which undoes it.

    Args:
        persons: if the model's records are persons, the object from which it takes their rows.
    """

    def __init__(self, model: Model, persons: Persons | None = None):
        self._model, self._persons = model, persons
        self._size = sum(math.prod(shape) for _, shape in model.layout)
        own = getattr(model, "failed", None)
        self._isolates = isinstance(own, FailedRecords)
        self._failed = own if isinstance(own, FailedRecords) else FailedRecords()
        # Kinds of request in which some record has been computed.
        self._working: set[str] = set()

    def try_out(self, records: int) -> str | None:
        """Tests the model before attaching. Returns the reason, if any, why it is unfit for record-level privacy.

        Raises:
            Exception: the error from `evaluate` or a metric, if it fails for every tested record.
        """
        model = self._model
        unclipped: str | None = getattr(model, "unclipped", None)
        for measure in getattr(model, "metrics", {}).values():
            computable(records, 1, lambda part: float(measure(int(part[0]))))
        if self._isolates:
            return unclipped
        if hasattr(model, "evaluate"):
            computable(records, 1, lambda part: model.evaluate(part, 1.0))
        if unclipped is None and hasattr(model, "clipped_sum"):
            try:
                computable(records, 1, lambda part: _finite(model.clipped_sum(part, 1.0)[0]))
            except Exception as error:
                return f"`clipped_sum` fails for every record that was tried ({describe(error)})."
        return unclipped

    def answer(self, facts: Facts, arrays: Arrays) -> tuple[Facts, Arrays]:
        """Answers one request. Empties `arrays`, so that the memory of a large model's parameters is freed early.

        Raises:
            Exception: a record's error, in a job without record-level privacy in which no record has ever succeeded.
        """
        kind = facts["kind"]
        records = arrays.pop("records", numpy.zeros(0, numpy.uint32)).astype(numpy.int64)
        said, values = self._compute(facts, arrays, records)
        error = self._failed.first_error
        failed = self._failed.report(len(records), None if self._persons is None else self._persons.first_rows)
        if failed < len(records):
            self._working.add(kind)
        elif error is not None and kind in ("gradientSum", "update") and kind not in self._working and not facts.get("private"):
            raise error
        return ({**said, "failed": failed} if failed else said), values

    def require_ready(self) -> None:
        """Called while no request is open. Raises if none could be answered any more."""

    def _compute(self, facts: Facts, arrays: Arrays, records: numpy.ndarray) -> tuple[Facts, Arrays]:
        model, kind = self._model, facts["kind"]
        parameters = arrays.pop("parameters")
        model.write(parameters)
        if kind != "update":
            del parameters
        # Sums that are compared must not differ by chance, such as dropout.
        getattr(model, "steady", lambda on: None)(facts.get("steady", False))
        if self._persons is not None:
            self._persons.begin(facts.get("rowsPerPerson"), is_steady=facts.get("steady", False))
        stateless = getattr(model, "stateless", contextlib.nullcontext) if is_protected(facts) else contextlib.nullcontext
        said: Facts = {}
        values: Arrays = {}
        match kind:
            case "clippedSum":
                values["values"], said["within"] = self._clipped_sum(records, facts["norm"], facts.get("norms", {}))
            case "gradientSum":
                with stateless():
                    values["values"], _ = self._sum(records, lambda part: (model.gradient_sum(part), 0))
            case "update":
                with stateless():
                    said["steps"] = self._update(records, parameters, facts)
                values["values"] = model.read() - parameters
            case "evaluate":
                parts = list(self._failed.bisect(records, lambda part: _finite(model.evaluate(part, facts["bound"]))))
                said = {"lossSum": sum(float(loss) for loss, _ in parts), "correct": sum(float(right) for _, right in parts)}
                said |= {f"sum:{metric['name']}": self._metric_sum(records, **metric) for metric in facts.get("metrics", [])}
        return said, values

    def _metric_sum(self, records: numpy.ndarray, name: str, low: float, high: float) -> float:
        """Adds up each record's place between the bounds, from 0 to 1. Records are measured alone, so they cannot mix."""
        measure = getattr(self._model, "metrics")[name]

        def place(record: numpy.ndarray) -> float:
            value = float(measure(int(record[0])))
            return 0.0 if math.isnan(value) else min(1.0, max(0.0, (value - low) / (high - low)))

        return math.fsum(found for record in records[:, None] for found in self._failed.bisect(record, place))

    def _clipped_sum(self, records: numpy.ndarray, norm: float, norms: dict[str, float]) -> tuple[numpy.ndarray, int]:
        def compute(part: numpy.ndarray) -> tuple[numpy.ndarray, int]:
            if len(norms) > 1:
                return _finite(getattr(self._model, "clipped_sum_by_layer")(part, norms)), 0
            values, within = self._model.clipped_sum(part, norm)
            return _finite(values), int(within)

        return self._sum(records, compute)

    def _sum(self, records: numpy.ndarray, compute: Callable[[numpy.ndarray], tuple[numpy.ndarray, int]]) -> tuple[numpy.ndarray, int]:
        """Adds up the vectors and the counts of all records that can be computed."""
        if self._isolates:
            return compute(records)
        total, count = numpy.zeros(self._size), 0
        for values, counted in self._failed.bisect(records, compute):
            if numpy.size(values) != self._size:
                raise ValueError(f"The model returned a sum of {numpy.size(values)} values, and its layout has {self._size}.")
            total += numpy.ravel(values)
            count += counted
        return total, count

    def _update(self, records: numpy.ndarray, parameters: numpy.ndarray, facts: Facts) -> int:
        """Runs the model's own loop; if that raises, again from `parameters` without the failing records."""
        model = self._model

        def train(part: numpy.ndarray, epochs: int = 1) -> int:
            model.write(parameters)
            return model.update(part, epochs, facts["batch"], facts["learningRate"])

        # Gradients find most failing records, and cost less than the loop.
        for probe in (model.gradient_sum, train):
            try:
                return train(records, facts["epochs"])
            except Exception:
                pass
            for _ in self._failed.bisect(records, probe):
                pass
            records = records[~numpy.isin(records, list(self._failed.indices))]
            if len(records) == 0:
                model.write(parameters)
                return 0
        return train(records, facts["epochs"])


def is_protected(facts: Facts) -> bool:
    """Whether unclipped work, as for a personal model or `trainer check`, must leave no state for later clipped sums."""
    return bool(facts.get("private") or facts.get("steady"))


def _finite(values: Any) -> Any:
    if not numpy.isfinite(values).all():
        raise NotFinite()
    return values
