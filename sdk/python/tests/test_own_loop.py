"""A user's training loop must stay away from the test set, and may keep its sampler. Needs PyTorch."""

import copy
import io
import itertools
import unittest

import numpy

try:
    import torch
    from althing_node.torch import train
    from althing_node.torch.loop_guard import TrainsOnTestSet
    from althing_node.torch.training import TorchModel
    from torch import nn
    from torch.utils.data import (
        BatchSampler,
        ConcatDataset,
        DataLoader,
        SequentialSampler,
        Subset,
        TensorDataset,
        WeightedRandomSampler,
    )

    torch.set_num_threads(1)
    torch.manual_seed(1)
    X, Y = torch.randn(200, 5), (torch.arange(200) % 7 == 0).long()
except ImportError:
    torch = None

BATCH = 16
TRAINING = numpy.flatnonzero(numpy.arange(200) % 5 != 0)


class Augmented:
    """A dataset whose items differ each time that they are read."""

    def __len__(self):
        return len(X)

    def __getitem__(self, index):
        return X[index] + 0.1 * torch.randn(5), Y[index]


def losses(model, batch):
    return nn.functional.cross_entropy(model(batch[0]), batch[1], reduction="none")


def descend(model, batches):
    optimizer = torch.optim.SGD(model.parameters(), 0.1)
    for batch in batches:
        optimizer.zero_grad()
        losses(model, batch).mean().backward()
        optimizer.step()


def run(records, epoch, **options):
    """Trains two rounds."""
    trained = TorchModel(nn.Sequential(nn.Linear(5, 2)), records, losses, epoch=epoch, **options)
    for _ in range(2):
        trained.update(TRAINING, 1, BATCH, 0.1)


def datasets():
    tensors = TensorDataset(X, Y)
    return {
        "tensors": tensors,
        "list": list(zip(X, Y, strict=True)),
        "augmented": Augmented(),
        "joined": ConcatDataset([Subset(Augmented(), range(120)), Subset(tensors, range(120, 200))]),
    }


def balance(indices):
    return WeightedRandomSampler(1 / Y.bincount()[Y[indices]], len(indices))


@unittest.skipIf(torch is None, "PyTorch is not installed")
class TestGuard(unittest.TestCase):
    def check(self, choose, is_refused, kinds=None):
        """Trains on the batches that `choose(records, loader)` returns, for each kind of dataset."""
        for kind, records in datasets().items():
            if kinds is not None and kind not in kinds:
                continue

            def epoch(model, loader, records=records):
                descend(model, choose(records, loader))

            with self.subTest(kind):
                if is_refused:
                    self.assertRaisesRegex(TrainsOnTestSet, "loader.*sampler=", run, records, epoch)
                else:
                    run(records, epoch)

    def test_refuses_a_loop_over_its_own_loader(self):
        self.check(lambda records, _: DataLoader(records, BATCH, sampler=balance(range(200))), True)

    def test_refuses_a_loop_over_both_loaders(self):
        self.check(lambda records, loader: itertools.chain(loader, DataLoader(records, BATCH)), True)
        self.check(lambda records, loader: itertools.chain(DataLoader(records, BATCH), loader), True)

    def test_refuses_a_loop_that_only_peeks(self):
        def measure(_, loader):
            return [(2 * X[at::10], Y[at::10]) for at in range(len(loader))]

        def peek(_, loader):
            next(iter(loader))
            return DataLoader(Augmented(), BATCH)

        self.check(measure, True)
        self.check(peek, True)

    def test_refuses_a_loop_that_indexes_all_records(self):
        self.check(lambda _, loader: [*loader, (X, Y)], True, ["tensors", "list"])
        self.check(lambda _, loader: DataLoader(loader.dataset.dataset, BATCH), True)

    def test_sees_the_reads_of_workers(self):
        def choose(records, loader):
            return itertools.chain(loader, DataLoader(records, BATCH, num_workers=1, multiprocessing_context="fork"))

        self.check(choose, True, ["augmented"])

    def test_accepts_other_ways_to_read_the_training_set(self):
        self.check(lambda _, loader: itertools.islice(loader, 1), False)
        self.check(lambda _, loader: [next(iter(loader))] * 20, False)
        self.check(lambda _, loader: DataLoader(loader.dataset, 8, sampler=balance(loader.dataset.indices)), False)
        self.check(lambda _, loader: [(X[loader.dataset.indices], Y[loader.dataset.indices])], False)
        self.check(lambda _, loader: DataLoader(copy.deepcopy(loader.dataset), 8), False)
        self.check(
            lambda _, loader: DataLoader(loader.dataset, 8, num_workers=1, multiprocessing_context="fork"),
            False,
            ["augmented"],
        )

    def test_accepts_further_data_and_batches_of_an_earlier_round(self):
        self.check(lambda _, loader: [*loader, (torch.randn(500, 5), torch.zeros(500).long())], False)
        kept = []

        def epoch(model, loader):
            if not kept:
                kept.extend(loader)
            descend(model, kept)

        run(Augmented(), epoch)

    def test_accepts_a_loop_that_counts_classes_evaluates_and_saves(self):
        for records in datasets().values():

            def epoch(model, loader, records=records):
                self.assertEqual(sum(records[index][1] for index in range(200)), 29)
                for batch in loader:
                    descend(model, [batch])
                    with torch.no_grad():
                        losses(model, next(iter(DataLoader(records, 200))))
                torch.save(copy.deepcopy(model), io.BytesIO())

            run(records, epoch)

    def test_accepts_a_loop_that_changes_nothing_and_restores_the_dataset(self):
        read = Augmented.__getitem__
        run(Augmented(), lambda *_: None)
        self.assertIs(Augmented.__getitem__, read)


@unittest.skipIf(torch is None, "PyTorch is not installed")
class TestSampler(unittest.TestCase):
    def collect(self, sampler):
        batches = []
        records = TensorDataset(X, Y, torch.arange(200))
        run(records, lambda _, loader: batches.extend(loader), sampler=sampler)
        return batches

    def test_follows_a_weighted_sampler_within_the_training_set(self):
        batches = self.collect(balance(range(200)))
        _, labels, indices = (torch.cat(column) for column in zip(*batches, strict=True))
        self.assertLessEqual(set(indices.tolist()), set(TRAINING.tolist()))
        self.assertAlmostEqual(labels.float().mean().item(), 0.5, delta=0.15)

    def test_keeps_the_batches_of_a_batch_sampler(self):
        batches = self.collect(BatchSampler(SequentialSampler(range(200)), 5, False))
        self.assertEqual([batch[2].tolist() for batch in batches[:2]], [[1, 2, 3, 4], [6, 7, 8, 9]])

    def test_refuses_a_sampler_that_cannot_work(self):
        self.assertRaisesRegex(ValueError, "from 0 to 199", self.collect, [200])
        self.assertRaisesRegex(ValueError, "no record of the training set", self.collect, [0, 5])
        self.assertRaisesRegex(TypeError, "must have a length", self.collect, itertools.count())
        self.assertRaisesRegex(TypeError, "needs `epoch`", run, TensorDataset(X, Y), None, sampler=[1])

    def test_refuses_records_without_indices(self):
        loader = DataLoader(TensorDataset(X, Y))
        self.assertRaisesRegex(TypeError, "Pass `loader.dataset`", train, "net", nn.Linear(5, 2), loader, losses)
        self.assertRaisesRegex(TypeError, "by index", train, "net", nn.Linear(5, 2), iter(loader), losses)
