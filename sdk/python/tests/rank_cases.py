"""Runs the named cases on three ranks, for test_ranks.py. All run the same tests in step; a function stands in for the node."""

from __future__ import annotations

import multiprocessing
import os
import pickle
import signal
import sys
import tempfile
import threading
import unittest
from typing import Any, Callable
from unittest import mock

import numpy
import torch
from althing_node import AlthingError
from althing_node.interruption import Interrupted, Interruption
from althing_node.persons import Persons
from althing_node.torch import ranks, rendezvous, training
from torch import nn
from torch.utils.data import TensorDataset

# Set in each process.
RANK = -1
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
        def ask(kind: str, records: Any = (), parameters: Any = START, **facts: Any) -> dict[str, Any]:
            interruption = facts.pop("interruption", Interruption())
            given = {"parameters": parameters, "records": numpy.array(records, numpy.uint32)}
            said, arrays = answers.answer_until(interruption, {"kind": kind, **facts}, given)
            return {**said, **arrays}

        assert RANK == leader
        trained = node(ask)
        ask("finished", parameters=trained if isinstance(trained, numpy.ndarray) else START)

    with mock.patch.multiple(training, serve=serve, local_node=lambda _: "node" if RANK >= leader else None):
        return training.train(**{"name": "ranks", "model": linear(), "records": dataset(), "losses": cross_entropy, **given})


class Case(unittest.TestCase):
    def setUp(self) -> None:
        torch.distributed.barrier()

    def refused(self, code: str, text: str, **given: Any) -> None:
        with self.assertRaisesRegex(AlthingError, text) as caught:
            train(lambda ask: self.fail(ask("clippedSum", range(ROWS), norm=NORM)), **given)
        self.assertEqual(caught.exception.code, code)

    def train_alone(self, name: str = "ranks", during: Callable[[], object] = lambda: None, **given: Any) -> None:
        with mock.patch.object(training, "serve", side_effect=lambda *_, **__: during()) as serve:
            training.train(name, linear(), dataset(), cross_entropy, **given)
        self.assertNotIn("answers", serve.call_args.kwargs)

    def lose_last_rank(self, end: Callable[[], object]) -> None:
        def losses(model: Any, batch: Any) -> torch.Tensor:
            if RANK == 2 and numpy.array_equal(model[0].weight.detach().flatten(), START):
                end()
            return cross_entropy(model, batch)

        self.refused("trainer.rank_failed", "start all ranks again", losses=losses)


class Core(Case):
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

    @mock.patch.object(pickle, "loads", None)
    @mock.patch.object(torch.distributed.distributed_c10d, "_unpickler", None)
    def test_a_record_moves_the_sum_by_at_most_the_norm(self) -> None:
        train(lambda ask: self.check_clipping(ask, GRADIENTS))

    def test_a_person_moves_the_sum_by_at_most_the_norm(self) -> None:
        rows = [IDS == IDS[first] for first in Persons(IDS, ROWS).first_rows]

        def node(ask: Ask) -> None:
            self.check_clipping(ask, numpy.array([GRADIENTS[own].mean(0) for own in rows]))
            drawn = ask("clippedSum", [1], norm=NORM, rowsPerPerson=1)["values"]
            close(numpy.linalg.norm(clipped(GRADIENTS[rows[1]]) - drawn, axis=1).min(), 0)

        train(node, persons=IDS)

    def test_a_record_less_in_the_dataset_moves_no_other_to_a_rank_with_other_code(self) -> None:
        inputs, sums = numpy.tile(INPUTS[:3], (10, 1)) + INPUTS / 1000, []
        for first in (0, 1):
            train(
                lambda ask: sums.append(ask("clippedSum", range(ROWS - first), norm=NORM)["values"]),
                records=dataset(inputs[first:], 0 * LABELS[first:]),
                losses=lambda model, batch: cross_entropy(model, batch) * [1, -1, 0.1][RANK],
            )
        if RANK == 0:
            self.assertLess(numpy.linalg.norm(sums[0] - sums[1]), NORM + 1e-5)

    def test_batch_normalization_sees_whole_batches(self) -> None:
        def node(ask: Ask) -> None:
            for chosen in (list(range(ROWS)), [0, 1, 3]):
                weight = torch.tensor(START).view(2, 4).requires_grad_()
                inputs, labels = dataset()[chosen]
                scores = nn.functional.batch_norm(inputs @ weight.T, None, None, training=True)
                nn.functional.cross_entropy(scores, labels, reduction="sum").backward()
                close(ask("gradientSum", chosen)["values"], weight.grad.flatten())

        train(node, model=linear(nn.BatchNorm1d(2, affine=False)))

    def test_every_rank_draws_fresh_numbers_after_a_seed(self) -> None:
        drawn = []

        def losses(model: Any, batch: Any) -> torch.Tensor:
            drawn.append(torch.rand(2).tolist())
            return cross_entropy(model, batch)

        last = []
        for _ in range(2):
            torch.manual_seed(0)
            train(lambda ask: ask("clippedSum", range(ROWS), norm=NORM), losses=losses)
            last.append(drawn[-1])
        self.assertNotEqual(*last)

    def test_all_ranks_are_interrupted_and_serve_the_next_request(self) -> None:
        endless = START + 1
        interruptions = [Interruption(), Interruption()]

        def losses(model: Any, batch: Any) -> torch.Tensor:
            if numpy.array_equal(model[0].weight.detach().flatten(), endless):
                interruptions[0].request()
                # Only the leader knows of the interruption, and has to pass it on.
                if RANK > 0:
                    threading.Event().wait()
            return cross_entropy(model, batch)

        def epoch(*_: Any) -> None:
            interruptions[1].request()
            threading.Event().wait()

        def node(ask: Ask) -> None:
            with self.assertRaises(Interrupted):
                ask("clippedSum", range(ROWS), endless, norm=NORM, interruption=interruptions[0])
            with self.assertRaises(Interrupted):
                ask("update", range(ROWS), epochs=1, batch=ROWS, learningRate=0.5, interruption=interruptions[1])
            close(ask("clippedSum", range(ROWS), norm=NORM)["values"], clipped(GRADIENTS).sum(0))

        train(node, losses=losses, epoch=epoch)

    def test_sharded_records_are_refused(self) -> None:
        self.refused("trainer.ranks_differ", "records", records=dataset(INPUTS[RANK::3], LABELS[RANK::3]))

    @mock.patch.object(rendezvous, "ALONE_SECONDS", 0.2)
    def test_one_rank_trains_alone_while_the_others_wait_in_a_collective(self) -> None:
        if RANK == 1:
            with self.assertLogs("althing_node"):
                self.train_alone()
        torch.distributed.barrier()


class Thorough(Case):
    def test_each_record_is_computed_on_one_rank_and_every_rank_has_some(self) -> None:
        times = torch.zeros(3, ROWS)

        def losses(model: Any, batch: Any) -> torch.Tensor:
            if numpy.array_equal(model[0].weight.detach().flatten(), START):
                times[RANK] += batch[2].bincount(minlength=ROWS)
            return cross_entropy(model, batch)

        records = TensorDataset(*dataset().tensors, torch.arange(ROWS))
        # The first request, which is not counted, also tries single records for seeds.
        train(lambda ask: [ask("clippedSum", range(ROWS), at, norm=NORM) for at in (START + 1, START)], records=records, losses=losses)
        torch.distributed.all_reduce(times)
        close(times.sum(0), numpy.ones(ROWS))
        self.assertGreater(times.sum(1).min(), 3)

    def test_records_with_nan_count_as_zero(self) -> None:
        def node(ask: Ask) -> None:
            with self.assertLogs("althing_node"):
                found = ask("clippedSum", range(ROWS), norm=NORM)
            close(found["values"], clipped(GRADIENTS)[:-6].sum(0))
            self.assertEqual(found["failed"], 6)
            self.assertEqual(ask("evaluate", range(ROWS - 6, ROWS), bound=1)["lossSum"], 6)

        inputs = INPUTS.copy()
        inputs[-6:, 0] = numpy.nan
        train(node, records=dataset(inputs))

    def test_all_get_the_buffers_that_local_epochs_set(self) -> None:
        model, eye = linear(), torch.eye(2)
        before = {"unset": None, "grown": torch.ones(1), "empty": torch.ones(0), "sparse": eye.to_sparse()}
        after = {"unset": torch.tensor(True), "grown": eye.bfloat16(), "sparse": eye.flip(0).to_sparse(), "new": eye[:, 1]}
        for name, one in before.items():
            model.register_buffer(name, one)
        train(
            lambda ask: ask("update", range(ROWS), epochs=1, batch=ROWS, learningRate=0.5),
            model=model,
            epoch=lambda *_: [model.register_buffer(name, one) for name, one in after.items()],
        )
        torch.testing.assert_close(dict(model.named_buffers()), {**before, **after})

    def test_the_rank_beside_the_node_leads_and_all_get_the_model(self) -> None:
        def node(ask: Ask) -> None:
            found = ask("evaluate", range(ROWS), bound=1)
            close(found["lossSum"], numpy.minimum(1, -numpy.log(CHANCES[range(ROWS), LABELS])).sum())
            self.assertEqual(found["correct"], (CHANCES.argmax(1) == LABELS).sum())
            close(ask("update", range(ROWS), epochs=1, batch=ROWS, learningRate=0.5)["values"], -0.5 * GRADIENTS.mean(0))

        close(train(node, leader=1)[0].weight.detach().flatten(), START)

    def test_all_get_the_running_means_of_local_epochs(self) -> None:
        model = linear(nn.BatchNorm1d(2, affine=False, momentum=1))
        start = numpy.concatenate([START, [0, 0, 1, 1, 0]], dtype=numpy.float32)
        train(lambda ask: start + ask("update", range(ROWS), start, epochs=1, batch=ROWS, learningRate=0.5)["values"], model=model)
        close(model[1].running_mean, numpy.log(SCORES).mean(0))

    def test_a_failing_record_counts_as_zero_and_the_leader_logs_it(self) -> None:
        def node(ask: Ask) -> None:
            with self.assertLogs("althing_node") as logs:
                found = ask("gradientSum", [0, 1, 2])
            close(found["values"], GRADIENTS[[0, 2]].sum(0))
            self.assertEqual(found["failed"], 1)
            self.assertRegex(logs.output[0], r"index 1 \(IndexError at \S+ on rank \d\)")

        records = dataset(labels=numpy.where(numpy.arange(ROWS) == 1, 99, LABELS))
        owner = int.from_bytes(training.record_hashes(records)[0][1][:4], "little") % 3
        train(node, leader=(owner + 1) % 3, records=records)

    def test_ranks_that_differ_are_refused(self) -> None:
        changed, frozen, plain = INPUTS.copy(), linear(), linear()
        plain.scale = torch.ones(1)
        changed[0, 0] += 1
        frozen.register_buffer("scale", torch.ones(1))
        for what, other in [
            ("records", {"records": dataset(changed)}),
            ("records", {"records": dataset(numpy.roll(INPUTS, 2, 0))}),
            ("persons", {"persons": numpy.roll(IDS, 1)}),
            ("persons", {"persons": None}),
            ("models", {"model": linear(nn.Tanh())}),
            ("models", {"model": frozen}),
            ("models", {"model": plain}),
        ]:
            self.refused("trainer.ranks_differ", f"0 and 2 have different {what}", **{"persons": IDS, **(other if RANK == 2 else {})})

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

    @mock.patch.object(rendezvous, "ALONE_SECONDS", 1)
    def test_ranks_of_different_trainers_or_nodes_train_alone(self) -> None:
        self.train_alone(distributed=False)
        self.train_alone(f"trainer-{RANK}")
        with mock.patch.object(rendezvous, "local_node", lambda _: f"node-{RANK}"):
            self.train_alone()

    def test_late_ranks_do_not_replace_one_that_trains_alone(self) -> None:
        barrier = torch.distributed.barrier
        if RANK == 0:
            with mock.patch.object(rendezvous, "ALONE_SECONDS", 0):
                self.train_alone(during=lambda: (barrier(), barrier()))
        else:
            barrier()
            self.refused("trainer.rank_late", "distributed=True")
            barrier()

    @mock.patch.multiple(rendezvous, ALONE_SECONDS=0, ARRIVAL_SECONDS=0.5)
    def test_ranks_that_are_required_and_never_arrive_are_named(self) -> None:
        if RANK == 0:
            self.refused("trainer.rank_failed", r"Ranks \[1, 2\] have not called", distributed=True)


class Killed(Case):
    def test_no_answer(self) -> None:
        self.lose_last_rank(lambda: os.kill(os.getpid(), signal.SIGKILL))


class Frozen(Case):
    @mock.patch.object(ranks, "SILENCE_SECONDS", 4)
    def test_silence_is_a_failure_but_waiting_for_a_job_is_not(self) -> None:
        train(lambda _: threading.Event().wait(ranks.SILENCE_SECONDS + 1))
        self.lose_last_rank(lambda: os.kill(os.getpid(), signal.SIGSTOP))


def run_rank(rank: int, folder: str) -> None:
    global RANK
    RANK = rank
    os.environ.update(GLOO_SOCKET_IFNAME="lo", ALTHING_DATA_DIR=folder)
    torch.set_num_threads(1)
    torch.distributed.init_process_group("gloo", f"file://{folder}/store", rank=RANK, world_size=3)
    rendezvous.POLL_SECONDS = 0.01
    unittest.main(failfast=True, warnings="ignore")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch:
        # Forked, so that PyTorch is loaded once.
        processes = [multiprocessing.get_context("fork").Process(target=run_rank, args=(rank, scratch)) for rank in range(3)]
        for process in processes:
            process.start()
        # The last rank is lost in the last case.
        for process in processes[:2]:
            process.join(120)
        for process in processes:
            process.kill()
    sys.exit([process.exitcode for process in processes[:2]] != [0, 0])
