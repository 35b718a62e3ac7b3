"""The interface of a model that `althing_node.trainer.serve` trains."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol

import numpy


class Model(Protocol):
    """A model to train. Its parameters are exchanged as one float32 vector, in the order of `layout`.

    If a method raises, or returns a clipped sum or a bounded evaluation that is not finite, it is called again on
    halves of the records until the failing ones are found. Those count as zero. Methods must therefore keep no state
    between calls. `update` is not halved: it is called once more without the records for which `gradient_sum` fails. In
    a job without record-level privacy, `serve` raises any error that no particular record causes.

    Before each private request, `serve` reseeds all generators of `random`, NumPy and PyTorch, and it replaces each
    seed that they get during the request. Seed any others from `secrets`.

    If `serve` is given `Persons`, each record is a person, whose gradient, loss and accuracy are the means over
    `persons.rows_of(...)`. The mean gradient is clipped once.

    More attributes are optional:
    - `clipped_sum_by_layer(records, norms)`, for jobs with `clipping: per_layer`, returns only the sum, with each
    layer of a record's gradient clipped to its own norm. `norms` is keyed by tensor name up to the last dot.
    - `unclipped` is a sentence that explains why the model's layers mix records. The node then accepts the model
    only for jobs without record-level privacy. The text must not depend on the records.
    - `learning_rate_factors` maps the names of pretrained tensors to factors up to 1 on the node's default rate.
    - `adapter` is the job's `model.adapter`, from which the node exports the files of a PEFT adapter.
    - `buffer_layout` has the names and shapes of values that training sets without gradients, such as running means.
    `read_buffers()` and `write_buffers(values)` exchange them as one vector. Jobs without noise average and export
    them.
    - `needs_buffers` is true if the model is useless with their initial values. The node then refuses jobs with noise,
    which other participants see, so it must not depend on the records.
    - `epoch` is true if `update` is the user's own loop. A job without noise then runs it as plain FedAvg by default.
    For `fedprox`, it runs inside the context manager `proximal(weight)`.
    - `metrics` maps names to functions from one record's index to a number, for jobs with `training.metrics`. With
    noise, each value is clamped to the job's bounds, and NaN and a failure count as the lower bound. Without noise,
    nothing is clamped.
    """

    layout: Sequence[tuple[str, Sequence[int]]]
    """Names and shapes of the trainable parameters."""

    base: str
    """SHA-256, hex, of everything that is not exchanged: frozen parameters and buffers."""

    def read(self) -> numpy.ndarray:
        """Returns the current parameters."""

    def write(self, parameters: numpy.ndarray) -> None:
        """Sets the parameters."""

    def clipped_sum(self, records: numpy.ndarray, norm: float) -> tuple[numpy.ndarray, int]:
        """Returns the sum of the records' gradients, each clipped to `norm`, and the number that needed no
        clipping.
        """

    def gradient_sum(self, records: numpy.ndarray) -> numpy.ndarray:
        """Returns the sum of the records' gradients."""

    def update(self, records: numpy.ndarray, epochs: int, batch: int, learning_rate: float) -> int:
        """Trains on the records with the model's own loop; returns the number of steps."""

    def evaluate(self, records: numpy.ndarray, bound: float) -> tuple[float, float | None]:
        """Returns the sums of the records' losses and accuracies.

        If `bound` is finite, clamp each loss to [0, bound] and each accuracy to [0, 1]. In a job without noise it is
        infinite: clamp nothing, because a loss may be negative or not finite. Return None for an accuracy that you do
        not measure.
        """
