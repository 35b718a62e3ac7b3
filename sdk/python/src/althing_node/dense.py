"""Linear models and dense networks in NumPy, with support for every privacy mode.

A dense layer's per-row gradient is the outer product of its input and its output gradient, so its norm is cheap to
compute.
"""

from __future__ import annotations

from typing import Any, Callable, Iterator, Literal, Sequence

import numpy

from .persons import Persons
from .uncapped import EvaluationSums

Loss = Literal["softmax", "logistic", "hinge", "squared_hinge", "squared"]
Activation = Literal["identity", "logistic", "tanh", "relu"]

_ACTIVATIONS: dict[Activation, Callable[[numpy.ndarray], numpy.ndarray]] = {
    "identity": lambda values: values,
    "logistic": lambda values: 1 / (1 + numpy.exp(-numpy.clip(values, -500, 500))),
    "tanh": numpy.tanh,
    "relu": lambda values: numpy.maximum(values, 0),
}
# By what the activation gave.
_SLOPES: dict[Activation, Callable[[numpy.ndarray], Any]] = {
    "identity": lambda given: 1,
    "logistic": lambda given: given * (1 - given),
    "tanh": lambda given: 1 - given**2,
    "relu": lambda given: given > 0,
}

# A record's norm counts as at least this share of the summed norms of its rows. Huge rows that cancel each other would
# otherwise enter the sum unscaled, and round away the other records.
_MIN_NORM_SHARE = 2.0**-16


class DenseModel:
    """A `Model` for `althing_node.trainer.serve`.

    Args:
        inputs: [rows, features], an array or a SciPy CSR matrix.
        targets: [rows, outputs]: one-hot classes (one column is enough for two), or values from -1 to 1.
        loss: a joint loss over all classes, an independent loss per output, or a regression loss.
        hidden: widths of the hidden layers.
        owners: each row's zero-based record index, if records have several rows. A record's loss is their sum.
        persons: in place of `owners`, makes each record a person, whose loss is the mean over the drawn rows.
        seed: seeds the initial weights of a network with hidden layers.
    """

    base = "00" * 32

    def __init__(
        self,
        inputs: Any,
        targets: numpy.ndarray,
        loss: Loss,
        *,
        hidden: Sequence[int] = (),
        activation: Activation = "relu",
        owners: numpy.ndarray | None = None,
        persons: Persons | None = None,
        seed: int | None = None,
    ):
        inputs = inputs.astype(float, copy=False)
        self._inputs, self._targets = inputs, targets.astype(float)
        self._loss, self._activation = loss, activation
        self.score_kind = "errors" if loss == "squared" else "graded"
        squares = inputs.multiply(inputs) if hasattr(inputs, "multiply") else inputs**2
        self._squares = numpy.asarray(squares.sum(1), float).ravel()
        widths = [inputs.shape[1], *hidden, targets.shape[1]]
        draw = numpy.random.default_rng(seed)
        self.weights, self.biases = [], []
        for place, (enter, leave) in enumerate(zip(widths, widths[1:])):
            # Glorot and Bengio 2010; a linear model starts at zero.
            reach = numpy.sqrt(6 / (enter + leave)) if hidden else 0
            self.weights.append(draw.uniform(-reach, reach, (enter, leave)))
            self.biases.append(numpy.zeros(leave))
        self._layers = [f"{place}" for place in range(len(self.weights))] if hidden else [""]
        names = [(f"{layer}.weights", f"{layer}.biases") if layer else ("weights", "biases") for layer in self._layers]
        self.layout: Sequence[tuple[str, Sequence[int]]] = [
            (name, list(one.shape)) for pair, *both in zip(names, self.weights, self.biases) for name, one in zip(pair, both)
        ]
        self.metrics: dict[str, Callable[[int], float]] = {}
        self._persons = persons
        self._order, self._starts = None, None
        if owners is not None:
            self._order = numpy.argsort(owners, kind="stable")
            self._starts = numpy.searchsorted(owners[self._order], numpy.arange(owners.max(initial=-1) + 2))

    def read(self) -> numpy.ndarray:
        return _joined(self.weights, self.biases).astype(numpy.float32)

    def write(self, parameters: numpy.ndarray) -> None:
        at = 0
        for place, weights in enumerate(self.weights):
            middle, end = at + weights.size, at + weights.size + weights.shape[1]
            self.weights[place] = parameters[at:middle].astype(float).reshape(weights.shape)
            self.biases[place] = parameters[middle:end].astype(float)
            at = end

    def clipped_sum(self, records: numpy.ndarray, norm: float) -> tuple[numpy.ndarray, int]:
        rows, lengths = self.rows_of(records)
        given, returned = self._pass(rows)
        norms = numpy.sqrt(sum(self._squared_norms(rows, lengths, given, returned)))
        if not numpy.isfinite(norms).all():
            # One bad record must not take the others along.
            return self.clipped_sum(records[numpy.isfinite(norms)], norm)
        factors = numpy.repeat(_factors(norms, norm), lengths)
        return _summed(given, [one * factors[:, None] for one in returned]), int((norms <= norm).sum())

    def clipped_sum_by_layer(self, records: numpy.ndarray, norms: dict[str, float]) -> numpy.ndarray:
        """Like `clipped_sum`, but clips each layer to its own norm."""
        rows, lengths = self.rows_of(records)
        given, returned = self._pass(rows)
        squares = list(self._squared_norms(rows, lengths, given, returned))
        finite = numpy.isfinite(squares).all(0)
        if not finite.all():
            return self.clipped_sum_by_layer(records[finite], norms)
        factors = [numpy.repeat(_factors(numpy.sqrt(one), norms[layer]), lengths) for layer, one in zip(self._layers, squares)]
        return _summed(given, [one * own[:, None] for one, own in zip(returned, factors)])

    def gradient_sum(self, records: numpy.ndarray) -> numpy.ndarray:
        return _summed(*self._pass(self.rows_of(records)[0]))

    def update(self, records: numpy.ndarray, epochs: int, batch: int, learning_rate: float) -> int:
        for _ in range(epochs):
            order = numpy.random.default_rng().permutation(records)
            for at in range(0, len(order), batch):
                chosen = order[at : at + batch]
                self.write(_joined(self.weights, self.biases) - learning_rate * self.gradient_sum(chosen) / len(chosen))
        return epochs * -(-len(records) // batch)

    def evaluate(self, records: numpy.ndarray, bound: float) -> tuple[float, float]:
        rows, lengths = self.rows_of(records)
        scores, targets = self._scores(self._inputs[rows])[-1], self._targets[rows]
        if self._loss == "squared":
            # As the node counts how near an answer is.
            right = numpy.maximum(-numpy.inf if bound == numpy.inf else 0, 1 - numpy.abs(scores - targets).mean(1) / 2)
        elif scores.shape[1] == 1:
            right = ((scores > 0) == (targets > 0.5))[:, 0].astype(float)
        else:
            right = (scores.argmax(1) == targets.argmax(1)).astype(float)
        owners = numpy.repeat(numpy.arange(len(lengths)), lengths)
        of_rows = _losses(self._loss, scores, targets)
        if self._persons is not None:
            of_rows = _bounded(of_rows, bound) * self._persons.shares_of(rows)
        losses = numpy.bincount(owners, of_rows, len(lengths))
        rights = numpy.bincount(owners, numpy.nan_to_num(right), len(lengths)) / numpy.maximum(lengths, 1)
        return EvaluationSums.add_up(_bounded(losses, bound), rights)

    def rows_of(self, records: numpy.ndarray) -> tuple[numpy.ndarray, numpy.ndarray]:
        """The records' rows, one record's after the other's, and how many each has."""
        if self._persons is not None:
            return self._persons.rows_of(records), self._persons.counts_of(records)
        if self._order is None or self._starts is None:
            return records, numpy.ones(len(records), int)
        starts, ends = self._starts[records], self._starts[records + 1]
        order = self._order
        rows = [order[start:end] for start, end in zip(starts, ends)]
        return numpy.concatenate([order[:0], *rows]), ends - starts

    def _scores(self, inputs: Any) -> list[Any]:
        """What goes into each layer, and what comes out at the end."""
        given = [inputs]
        for place, (weights, biases) in enumerate(zip(self.weights, self.biases)):
            scores = given[-1] @ weights + biases
            given.append(scores if place == len(self.weights) - 1 else _ACTIVATIONS[self._activation](scores))
        return given

    def _pass(self, rows: numpy.ndarray) -> tuple[list[Any], list[numpy.ndarray]]:
        """What went into each layer, and the loss's gradient by what came out of it."""
        *given, scores = self._scores(self._inputs[rows])
        returned = [_errors(self._loss, scores, self._targets[rows])]
        if self._persons is not None:
            returned[0] = returned[0] * self._persons.shares_of(rows)[:, None]
        for inputs, weights in zip(given[:0:-1], self.weights[:0:-1]):
            returned.append((returned[-1] @ weights.T) * _SLOPES[self._activation](inputs))
        return given, returned[::-1]

    def _squared_norms(
        self, rows: numpy.ndarray, lengths: numpy.ndarray, given: Sequence[Any], returned: Sequence[numpy.ndarray]
    ) -> Iterator[numpy.ndarray]:
        """Of each layer's part of the records' gradients."""
        ends = numpy.cumsum(lengths)
        for place, (inputs, errors) in enumerate(zip(given, returned)):
            of_rows = ((self._squares[rows] if place == 0 else (inputs**2).sum(1)) + 1) * (errors**2).sum(1)
            if self._order is None and self._persons is None:
                yield of_rows
            else:
                parts = [slice(end - length, end) for end, length in zip(ends, lengths)]
                squares = [(_summed([inputs[one]], [errors[one]]) ** 2).sum() for one in parts]
                yield numpy.maximum(squares, [(_MIN_NORM_SHARE * numpy.sqrt(of_rows[one]).sum()) ** 2 for one in parts])


def _joined(weights: Sequence[numpy.ndarray], biases: Sequence[numpy.ndarray]) -> numpy.ndarray:
    return numpy.concatenate([one.ravel() for both in zip(weights, biases) for one in both])


def _summed(given: Sequence[Any], returned: Sequence[numpy.ndarray]) -> numpy.ndarray:
    return _joined([inputs.T @ errors for inputs, errors in zip(given, returned)], [errors.sum(0) for errors in returned])


def _factors(norms: numpy.ndarray, norm: float) -> numpy.ndarray:
    return numpy.minimum(1, norm / numpy.maximum(norms, 1e-30))


def _bounded(losses: numpy.ndarray, bound: float) -> numpy.ndarray:
    return losses if bound == numpy.inf else numpy.clip(numpy.nan_to_num(losses, nan=bound), 0, bound)


def _margins(scores: numpy.ndarray, targets: numpy.ndarray) -> tuple[numpy.ndarray, numpy.ndarray]:
    signs = 2 * targets - 1
    return signs, numpy.maximum(0, 1 - signs * scores)


def _errors(loss: Loss, scores: numpy.ndarray, targets: numpy.ndarray) -> numpy.ndarray:
    """Of the loss by the scores."""
    if loss == "squared":
        return 2 * (scores - targets)
    if loss == "softmax":
        odds = numpy.exp(scores - scores.max(1, keepdims=True))
        return odds / odds.sum(1, keepdims=True) - targets
    if loss == "logistic":
        return _ACTIVATIONS["logistic"](scores) - targets
    signs, missing = _margins(scores, targets)
    return -signs * (missing > 0) if loss == "hinge" else -2 * signs * missing


def _losses(loss: Loss, scores: numpy.ndarray, targets: numpy.ndarray) -> numpy.ndarray:
    """Of each row."""
    if loss == "squared":
        return ((scores - targets) ** 2).sum(1)
    if loss == "softmax":
        least = scores.max(1)
        return numpy.log(numpy.exp(scores - least[:, None]).sum(1)) + least - (scores * targets).sum(1)
    if loss == "logistic":
        return numpy.logaddexp(0, (1 - 2 * targets) * scores).sum(1)
    missing = _margins(scores, targets)[1]
    return (missing if loss == "hinge" else missing**2).sum(1)
