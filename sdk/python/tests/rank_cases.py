"""One of three ranks that test_ranks.py starts. All run the same tests in step; a function stands in for the node."""

from __future__ import annotations

import os
import signal
import sys
import threading
import unittest
from typing import Any, Callable
from unittest import mock

import numpy
import torch
from althing_node import AlthingError
from althing_node.persons import Persons
from althing_node.torch import ranks, training
from torch import nn
from torch.utils.data import TensorDataset

RANK = int(os.environ["RANK"])
ROWS, NORM = 30, 0.9
# Each person's rows would fall to several ranks if rows were divided.
IDS = numpy.arange(ROWS) % 7
START = numpy.linspace(-0.3, 0.3, 8, dtype=numpy.float32)
INPUTS = numpy.random.default_rng(1).normal(size=(ROWS, 4)).astype(numpy.float32)
INPUTS[4] *= 50
LABELS = numpy.arange(ROWS) % 2
# Softmax regression in closed form.
SCORES = numpy.exp(INPUTS.astype(float) @ START.reshape(2, 4).T)
CHANCES = SCORES / SCORES.sum(1, keepdims=True)
GRADIENTS = ((CHANCES - numpy.eye(2)[LABELS])[:, :, None] * INPUTS[:, None]).reshape(ROWS, 8)

Ask = Callable[..., dict[str, Any]]


def clipped(gradients: numpy.ndarray) -> numpy.ndarray:
    return gradients * NORM / numpy.maximum(NORM, numpy.linalg.norm(gradients, axis=1, keepdims=True))


def close(found: Any, expected: Any) -> None:
    numpy.testing.assert_allclose(found, expected, rtol=1e-5, atol=1e-5)


def cross_entropy(model: nn.Module, batch: Any) -> torch.Tensor:
    return nn.functional.cross_entropy(model(batch[0]), batch[1], reduction="none")


def dataset(inputs: numpy.ndarray = INPUTS, labels: numpy.ndarray = LABELS) -> TensorDataset:
    return TensorDataset(torch.tensor(inputs), torch.tensor(labels))


def linear(*more: nn.Module) -> nn.Sequential:
    return nn.Sequential(nn.Linear(4, 2, bias=False), *more)


def train(node: Callable[[Ask], object], leader: int = 0, **given: Any) -> Any:
    def serve(*_: Any, answers: Any, **__: Any) -> None:
        def ask(kind: str, records: Any = (), **facts: Any) -> dict[str, Any]:
            said, arrays = answers.answer({"kind": kind, **facts}, {"parameters": START, "records": numpy.array(records, numpy.uint32)})
            return {**said, **arrays}

        assert RANK == leader
        node(ask)
        ask("finished")

    with mock.patch.multiple(training, serve=serve, reaches_node=lambda _: RANK >= leader):
        return training.train(**{"name": "ranks", "model": linear(), "records": dataset(), "losses": cross_entropy, **given})


class Case(unittest.TestCase):
    def refused(self, code: str, text: str, **given: Any) -> None:
        with self.assertRaisesRegex(AlthingError, text) as caught:
            train(lambda ask: self.fail(ask("clippedSum", range(ROWS), norm=NORM)), **given)
        self.assertEqual(caught.exception.code, code)

    def lose_last_rank(self, end: Callable[[], object]) -> None:
        def losses(model: Any, batch: Any) -> torch.Tensor:
            if RANK == 2 and numpy.array_equal(model[0].weight.detach().flatten(), START):
                end()
            return cross_entropy(model, batch)

        self.refused("trainer.rank_failed", "start all ranks again", losses=losses)


class Alive(Case):
    def check_clipping(self, ask: Ask, gradients: numpy.ndarray) -> None:
        everyone = numpy.arange(len(gradients))
        whole = ask("clippedSum", everyone, norm=NORM)
        close(whole["values"], clipped(gradients).sum(0))
        self.assertEqual(whole["values"].dtype, numpy.float64)
        self.assertEqual(whole["within"], (numpy.linalg.norm(gradients, axis=1) <= NORM).sum())
        moves = [numpy.linalg.norm(whole["values"] - ask("clippedSum", numpy.delete(everyone, one), norm=NORM)["values"]) for one in range(7)]
        close(max(moves), NORM)
        for few in ([], [1]):
            close(ask("clippedSum", few, norm=NORM)["values"], clipped(gradients)[few].sum(0))
            self.assertLessEqual(ask("evaluate", few, bound=1)["lossSum"], len(few))
        close(ask("gradientSum", everyone)["values"], gradients.sum(0))

    def test_a_record_moves_the_sum_by_at_most_the_norm(self) -> None:
        train(lambda ask: self.check_clipping(ask, GRADIENTS))

    def test_a_person_moves_the_sum_by_at_most_the_norm(self) -> None:
        rows = [IDS == IDS[first] for first in Persons(IDS, ROWS).first_rows]

        def node(ask: Ask) -> None:
            self.check_clipping(ask, numpy.array([GRADIENTS[own].mean(0) for own in rows]))
            drawn = ask("clippedSum", [1], norm=NORM, rowsPerPerson=1)["values"]
            close(numpy.linalg.norm(clipped(GRADIENTS[rows[1]]) - drawn, axis=1).min(), 0)

        train(node, persons=IDS)

    def test_the_rank_beside_the_node_leads_and_all_get_the_model(self) -> None:
        def node(ask: Ask) -> None:
            found = ask("evaluate", range(ROWS), bound=1)
            close(found["lossSum"], numpy.minimum(1, -numpy.log(CHANCES[range(ROWS), LABELS])).sum())
            self.assertEqual(found["correct"], (CHANCES.argmax(1) == LABELS).sum())
            close(ask("update", range(ROWS), epochs=1, batch=ROWS, learningRate=0.5)["values"], -0.5 * GRADIENTS.mean(0))

        close(train(node, leader=1)[0].weight.detach().flatten(), START)

    def test_all_get_the_running_means_of_local_epochs(self) -> None:
        model = linear(nn.BatchNorm1d(2, affine=False, momentum=1))
        train(lambda ask: ask("update", range(ROWS), epochs=1, batch=ROWS, learningRate=0.5), model=model)
        close(model[1].running_mean, numpy.log(SCORES).mean(0))

    def test_a_failing_record_counts_as_zero_even_if_its_rank_has_no_other(self) -> None:
        def node(ask: Ask) -> None:
            with self.assertLogs("althing_node") as logs:
                found = ask("gradientSum", [0, 1, 2])
            close(found["values"], GRADIENTS[[0, 2]].sum(0))
            self.assertEqual(found["failed"], 1)
            self.assertRegex(logs.output[0], r"index 1 \(IndexError at \S+ on rank 1\)")

        train(node, records=dataset(labels=numpy.where(numpy.arange(ROWS) == 1, 99, LABELS)))

    def test_ranks_that_differ_are_refused(self) -> None:
        changed, frozen = INPUTS.copy(), linear()
        changed[0, 0] += 1
        frozen.register_buffer("scale", torch.ones(1))
        for what, other in [
            ("records", {"records": dataset(changed)}),
            ("records", {"records": dataset(numpy.roll(INPUTS, 2, 0))}),
            ("persons", {"persons": numpy.roll(IDS, 1)}),
            ("persons", {"persons": None}),
            ("models", {"model": linear(nn.Tanh())}),
            ("models", {"model": frozen}),
            ("trainer names", {"name": "other"}),
        ]:
            self.refused("trainer.ranks_differ", f"0 and 2 have different {what}", **{"persons": IDS, **(other if RANK == 2 else {})})
        self.refused("trainer.ranks_differ", "records", records=dataset(INPUTS[RANK::3], LABELS[RANK::3]))

    def test_wrapped_models_are_refused(self) -> None:
        self.refused("trainer.ranks_unsupported", "SyncBatchNorm", model=linear(nn.SyncBatchNorm(2)))
        self.refused("trainer.ranks_unsupported", "DistributedDataParallel", model=nn.parallel.DistributedDataParallel(linear()))

    def test_a_rank_that_raises_and_lives_on_ends_the_others(self) -> None:
        if RANK == 2:
            self.assertRaises(ValueError, train, self.fail, persons=[1])
            self.assertRaises(KeyboardInterrupt, self.lose_last_rank, mock.Mock(side_effect=KeyboardInterrupt))
        else:
            self.refused("trainer.rank_failed", "Rank 2 failed")
            self.lose_last_rank(self.fail)

    def test_one_rank_can_train_alone(self) -> None:
        if RANK == 0:
            with mock.patch.object(training, "serve") as serve:
                training.train("ranks", linear(), dataset(), cross_entropy, distributed=False)
            serve.assert_called_once()


class Killed(Case):
    def test_no_answer(self) -> None:
        self.lose_last_rank(lambda: os.kill(os.getpid(), signal.SIGKILL))


class Frozen(Case):
    @mock.patch.object(ranks, "SILENCE_SECONDS", 4)
    def test_silence_is_a_failure_but_waiting_for_a_job_is_not(self) -> None:
        train(lambda _: threading.Event().wait(ranks.SILENCE_SECONDS + 1))
        self.lose_last_rank(lambda: os.kill(os.getpid(), signal.SIGSTOP))


if __name__ == "__main__":
    torch.set_num_threads(1)
    torch.distributed.init_process_group("gloo", f"file://{sys.argv.pop(1)}", rank=RANK, world_size=3)
    unittest.main(failfast=True, warnings="ignore")
