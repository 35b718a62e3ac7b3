"""All crops of a volume are one record, and the test set is read without cropping."""

import unittest
import warnings
from unittest import mock

import numpy

try:
    import torch
    from althing_node.torch import training
    from torch import nn
except ImportError:
    torch = None

# As many crops as records in a batch, and counts that add up to a multiple of it, invite a wrong grouping.
CROP_COUNTS = [2, 4, 3, 3, 1, 5]
ALL = numpy.arange(len(CROP_COUNTS))


def build_volumes():
    draws = torch.Generator().manual_seed(0)
    return [
        [{"image": torch.randn(4, generator=draws), "label": torch.randn(1, generator=draws)} for _ in range(count)]
        for count in CROP_COUNTS
    ]


def flatten(items):
    return torch.utils.data.default_collate([crop for item in items for crop in item])


def losses(model, batch):
    return (model(batch["image"]) - batch["label"]).square()


def attach(model, records, losses=losses, **options):
    with mock.patch.object(training, "serve") as serve:
        training.train("crops", model, records, losses, **options)
    return serve.call_args.args[1:3]


def compute_gradient(model, items):
    mean = torch.stack([losses(model, flatten([item])).mean() for item in items]).mean()
    return torch.cat([one.flatten() for one in torch.autograd.grad(mean, list(model.parameters()))]).numpy()


@unittest.skipIf(torch is None, "PyTorch is not installed")
@mock.patch("althing_node.torch.independence.MAX_SAMPLES", 3)
class TestCrops(unittest.TestCase):
    def test_the_mean_over_a_volumes_crops_is_clipped_once(self):
        model, volumes = nn.Linear(4, 1), build_volumes()
        gradients = [compute_gradient(model, [item]) for item in volumes]
        expected = sum(one * 0.01 / numpy.linalg.norm(one) for one in gradients)
        for collate in (None, flatten):
            for function in (losses, lambda model, batch: losses(model, batch).mean()):
                trained, digests = attach(model, volumes, function, collate=collate)
                self.assertEqual((len(digests), trained.unclipped), (len(volumes), None))
                numpy.testing.assert_allclose(trained.clipped_sum(ALL, 0.01)[0], expected, atol=1e-7)
                numpy.testing.assert_allclose(trained.gradient_sum(ALL), sum(gradients), atol=1e-5)

    def test_a_persons_volumes_are_clipped_together(self):
        model, volumes = nn.Linear(4, 1), build_volumes()
        trained, persons = attach(model, volumes, persons=["a", "a", "b", "b", "c", "c"])
        gradients = [compute_gradient(model, volumes[at : at + 2]) for at in (0, 2, 4)]
        expected = sum(one * 0.01 / numpy.linalg.norm(one) for one in gradients)
        numpy.testing.assert_allclose(trained.clipped_sum(numpy.arange(len(persons)), 0.01)[0], expected, atol=1e-7)

    def test_a_loop_gets_the_crops_of_its_volumes_in_one_batch(self):
        sizes = []

        def epoch(model, loader):
            sizes.extend(len(batch["image"]) for batch in loader)

        model = nn.Sequential(nn.Linear(4, 2), nn.BatchNorm1d(2), nn.Linear(2, 1))
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            trained, _ = attach(model, build_volumes(), epoch=epoch)
        trained.update(ALL[:2], 1, 2, 0.1)
        self.assertEqual(sizes, [6])
        self.assertIn("1.running_mean", dict(trained.buffer_layout))

    def test_whole_volumes_are_evaluated_and_identify_the_records(self):
        model, volumes = nn.Linear(4, 1), build_volumes()
        whole = [{"image": torch.full((4,), float(index)), "label": torch.ones(1)} for index in ALL]
        metrics = {"first": lambda _, batch: batch["image"][:, 0]}
        trained, digests = attach(model, volumes, evaluation_records=whole, metrics=metrics)
        self.assertEqual(digests, training.record_hashes(whole)[0])
        self.assertEqual([trained.metrics["first"](index) for index in ALL], ALL.tolist())
        expected = sum(losses(model, one).item() for one in whole)
        self.assertAlmostEqual(trained.evaluate(ALL, numpy.inf)[0], expected, 4)

        with self.assertRaisesRegex(ValueError, "has 5 items, and `records` has 6"):
            attach(model, volumes, evaluation_records=whole[1:])

    def test_a_script_that_handles_the_list_itself_keeps_its_batches(self):
        def of_views(model, views):
            return sum(losses(model, view) for view in views)

        model, pairs = nn.Linear(4, 1), [(item * 2)[:2] for item in build_volumes()]
        trained, _ = attach(model, pairs, of_views)
        expected = sum(2 * compute_gradient(model, [item]) for item in pairs)
        numpy.testing.assert_allclose(trained.gradient_sum(ALL), expected, atol=1e-5)
