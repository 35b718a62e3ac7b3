"""Answers the node's training requests with a model, and isolates records that fail."""

from __future__ import annotations

import contextlib
import logging
import math
import traceback
import warnings
from typing import Any, Callable, Iterable, Iterator

import numpy

from .generators import Generators
from .isolation import FailedRecords, NotFinite, computable, describe
from .persons import Persons
from .step_seeds import StepSeeds, claim_thread
from .trainable import Model
from .uncapped import MeasuredSums, sum_uncapped

Facts = dict[str, Any]
Arrays = dict[str, numpy.ndarray]

_log = logging.getLogger("althing_node")

_REPLACED = (
    "The script sets a seed while it reads or computes a record. DP-SGD steps and private evaluations replace it "
    "with a secret seed, even if it is a constant. If some values must be reproducible from a seed, such as a fixed "
    "projection, compute them before `train`. Derive a record's seed from its own values or ID, never from its "
    "position."
)
_ONE_BY_ONE = " A seed was set twice, so records are now processed one by one, which is slow."


class Answers:
    """Answers requests with a :class:`althing_node.trainer.Model`.

    A model that isolates failing records itself has a `FailedRecords` as its attribute `failed`. One that keeps state
    between calls has two context managers: `stateless` undoes what happens inside it, and `as_exported` sets aside what
    has happened before. One that counts its calls takes all inside its context manager `as_one_call` for one.

    Args:
        persons: if the model's records are persons, the object from which it takes their rows.
    """

    def __init__(self, model: Model, persons: Persons | None = None):
        self._model, self._persons = model, persons
        self._size = sum(math.prod(shape) for _, shape in model.layout)
        own = getattr(model, "failed", None)
        self._isolates = isinstance(own, FailedRecords)
        self._failed = own if isinstance(own, FailedRecords) else FailedRecords()
        self._initial_buffers = numpy.array(getattr(model, "read_buffers")()) if getattr(model, "buffer_layout", ()) else None
        # Two records of the last request in which any could be computed.
        self._working = numpy.zeros(0, numpy.int64)
        self._has_failing_records = False
        # Whether the open request's job averages the buffers.
        self._has_buffers = False
        # "none", "hits" or "graded", as in the node's scoreKind.ts. None if the model does not say.
        self._score_kind: str | None = getattr(model, "score_kind", None)
        self._measured = MeasuredSums()
        self._generators: Generators | None = None
        # The kinds of request in which the script has set a seed twice.
        self._repeats_seeds: set[str] = set()
        claim_thread()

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
            Exception: in a job without record-level privacy, an error that no particular record causes.
        """
        # An interrupted request may have left failures behind.
        self._failed.clear()
        records = arrays.pop("records", numpy.zeros(0, numpy.uint32)).astype(numpy.int64)
        said, values = self._compute(facts, arrays, records)
        error, working = self._failed.first_error, records[~numpy.isin(records, list(self._failed.indices))]
        if len(working) > 0:
            self._working = numpy.resize(working, 2)
        elif error is not None and _may_raise(facts) and (facts["kind"] == "update" or not self._computes_others(facts)):
            self._failed.clear()
            raise error
        failed = self._failed.report(len(records), None if self._persons is None else self._persons.first_rows)
        if facts["kind"] == "evaluate" and self._score_kind is not None:
            said = {**said, "scoreKind": self._score_kind}
        return ({**said, "failed": failed} if failed else said), values

    def require_ready(self) -> None:
        """Called while no request is open. Raises if none could be answered any more."""

    def _computes_others(self, facts: Facts) -> bool:
        """After all records of a request have failed: whether earlier ones still work, so that the code is not at fault."""
        failed, error = self._failed.indices, self._failed.first_error
        self._failed.clear()
        self._compute(facts, {"parameters": self._read(self._has_buffers)}, self._working)
        computes = len(self._working) > 0 and self._failed.first_error is None
        self._failed.indices, self._failed.first_error = failed, error
        return computes

    def _compute(self, facts: Facts, arrays: Arrays, records: numpy.ndarray) -> tuple[Facts, Arrays]:
        model, kind = self._model, facts["kind"]
        parameters = arrays.pop("parameters")
        self._has_buffers = len(parameters) > self._size
        self._write(parameters)
        if kind != "update":
            del parameters
        # Sums that are compared must not differ by chance, such as dropout.
        getattr(model, "steady", lambda on: None)(facts.get("steady", False))
        if self._persons is not None:
            self._persons.begin(facts.get("rowsPerPerson"), is_steady=facts.get("steady", False))
        stateless = getattr(model, "stateless", contextlib.nullcontext) if is_protected(facts) else contextlib.nullcontext
        if facts.get("steady"):
            # A check may create some from known seeds.
            self._generators = None
        is_secret = not (_may_raise(facts) or facts.get("steady") or facts.get("keepsSeeds"))
        drawing = self._in_secret if is_secret else contextlib.nullcontext
        match kind:
            case "clippedSum" | "evaluate":
                with getattr(model, "as_exported", contextlib.nullcontext)(), getattr(model, "as_one_call", contextlib.nullcontext)():
                    return self._bounded_sums(facts, records, is_secret)
            case "gradientSum":
                with stateless(), drawing():
                    values, _ = self._sum(records, lambda part: (model.gradient_sum(part), 0))
                    return {}, {"values": self._with_buffers(values, self._has_buffers)}
            case "update":
                with stateless(), drawing():
                    steps = self._update(records, parameters, facts)
                    change = self._read(self._has_buffers) - parameters
                if steps > 0 and not change[: self._size].any():
                    _log.warning("The training loop changed no parameter. Check that it calls `step` on an optimizer of this model.")
                return {"steps": steps}, {"values": change}
        return {}, {}

    def _write(self, parameters: numpy.ndarray) -> None:
        """Sets the parameters, and the buffers that follow them. A job without buffers has the initial ones."""
        write_buffers = getattr(self._model, "write_buffers", lambda values: None)
        if self._initial_buffers is not None:
            write_buffers(self._initial_buffers)
        self._model.write(parameters[: self._size])
        if len(parameters) > self._size:
            write_buffers(parameters[self._size :])

    def _read(self, has_buffers: bool) -> numpy.ndarray:
        return self._with_buffers(self._model.read(), has_buffers)

    def _with_buffers(self, values: numpy.ndarray, has_buffers: bool) -> numpy.ndarray:
        return numpy.concatenate([values, getattr(self._model, "read_buffers")()]) if has_buffers else values

    def _bounded_sums(self, facts: Facts, records: numpy.ndarray, is_secret: bool) -> tuple[Facts, Arrays]:
        """A clipped sum or an evaluation. If it is secret, no two records share random numbers."""

        def compute(chosen: numpy.ndarray) -> tuple[Facts, Arrays]:
            if facts["kind"] == "evaluate" and facts.get("uncapped"):
                names = [metric["name"] for metric in facts.get("metrics", [])]
                return self._measured.mark_zeros(sum_uncapped(self._model, self._failed, chosen, facts["bound"], names)), {}
            if facts["kind"] == "evaluate":
                return self._evaluation(chosen, facts["bound"], facts.get("metrics", [])), {}
            values, within = self._clipped_sum(chosen, facts["norm"], facts.get("norms", {}))
            return {"within": within}, {"values": values}

        def compute_alone(record: numpy.ndarray) -> tuple[Facts, Arrays]:
            with self._in_secret(), getattr(self._model, "one_by_one", contextlib.nullcontext)():
                return compute(record)

        if not is_secret or len(records) == 0:
            return compute(records)
        if facts["kind"] not in self._repeats_seeds:
            with self._in_secret() as seeds:
                answer = compute(records)
            if seeds.has_replaced:
                warnings.warn(_REPLACED + (_ONE_BY_ONE if seeds.has_repeats else ""), stacklevel=2)
            if not seeds.has_repeats:
                return answer
            del answer
            self._repeats_seeds.add(facts["kind"])
            self._failed.clear()

        # Which records share numbers could follow their positions. Alone, each draws as it would in a batch without repeats.
        return _added(map(compute_alone, records[:, None]))

    @contextlib.contextmanager
    def _in_secret(self) -> Iterator[StepSeeds]:
        """Inside, no random number follows a known seed."""
        self._generators = self._generators or Generators()
        self._generators.reseed()
        seeds = StepSeeds()
        with seeds.replaced():
            yield seeds

    def _evaluation(self, records: numpy.ndarray, bound: float, metrics: list[Facts]) -> Facts:
        def evaluate(part: numpy.ndarray) -> tuple[float, float]:
            loss, score = self._model.evaluate(part, bound)
            if score is None:
                self._score_kind = "none"
            return _finite((loss, score or 0.0))

        parts = list(self._failed.bisect(records, evaluate))
        said = {"lossSum": sum(float(loss) for loss, _ in parts), "correct": sum(float(right) for _, right in parts)}
        return said | {f"sum:{metric['name']}": self._metric_sum(records, **metric) for metric in metrics}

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
        """Runs the model's own loop. In a job with record-level privacy, a loop that fails leaves `parameters` as they are.

        Raises:
            Exception: the loop's error in any other job, unless leaving out some records avoids it.
        """
        try:
            return self._train(records, parameters, facts)
        except Exception as error:
            if _may_raise(facts):
                self._failed.clear()
                raise
            # The message may quote a record.
            frames = "".join(traceback.format_tb(error.__traceback__))
            _log.error("The training loop failed, so the personal model does not learn in this round:\n%s%s", frames, type(error).__name__)
            for record in records.tolist():
                self._failed.add(record, error)
            self._write(parameters)
            return 0

    def _train(self, records: numpy.ndarray, parameters: numpy.ndarray, facts: Facts) -> int:
        """Gradients find the failing records. The loop cannot: it has an optimizer's state, and may take minutes."""

        def train(chosen: numpy.ndarray) -> int:
            self._write(parameters)
            weight = facts.get("proximalWeight")
            with contextlib.nullcontext() if weight is None else getattr(self._model, "proximal")(weight):
                return self._model.update(chosen, facts["epochs"], facts["batch"], facts["learningRate"])

        def computable_records() -> numpy.ndarray:
            self._write(parameters)
            self._sum(records, lambda part: (self._model.gradient_sum(part), 0))
            return records[~numpy.isin(records, list(self._failed.indices))]

        if self._has_failing_records:
            usable = computable_records()
            return train(usable if len(usable) > 0 else records)
        try:
            return train(records)
        except Exception:
            usable = computable_records()
            if len(usable) in (0, len(records)):
                raise
        self._has_failing_records = True
        return train(usable)


def _added(answers: Iterable[tuple[Facts, Arrays]]) -> tuple[Facts, Arrays]:
    """Adds up the answers for disjoint records, in double precision."""
    said: Facts = {}
    sums: Arrays = {}
    for facts, arrays in answers:
        said = {name: said.get(name, 0) + value for name, value in facts.items()}
        sums = {name: numpy.add(sums.get(name, 0), values, dtype=numpy.float64) for name, values in arrays.items()}
    return said, sums


def _may_raise(facts: Facts) -> bool:
    """Whether an error may end the process, which other participants would see."""
    return not facts.get("private", facts["kind"] not in ("gradientSum", "update"))


def is_protected(facts: Facts) -> bool:
    """Whether unclipped work, as for a personal model or `trainer check`, must leave no state for later clipped sums."""
    return bool(facts.get("private") or facts.get("steady"))


def _finite(values: Any) -> Any:
    if not numpy.isfinite(values).all():
        raise NotFinite()
    return values
