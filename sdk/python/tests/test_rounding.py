"""Rounding that depends on a batch's shape, as on a GPU, lets no record move a sum beyond its bound. Needs PyTorch."""

import gc
import unittest
import warnings
import weakref
from unittest import mock

import numpy
from test_clipping import Module, classes

try:
    import torch
    from althing_node.torch.training import TorchModel
    from torch import nn
    from torch.utils.data import TensorDataset
except ImportError:
    torch = None

RECORDS = 70
BATCH = 16
NORM = 0.01
# The loss ignores this label, so whatever the record changes is the rounding of the others.
SILENT, NO_LABEL = RECORDS - 1, -100


def build_model():
    """Each length of a batch errs in its own way: not in the loss, but by a few percent in the gradient."""

    def forward(model, values):
        hidden = model.body(values)
        errors = 0.05 * torch.sin(len(values) * torch.arange(1, 9))
        return model.head(hidden + errors * (hidden - hidden.detach()))

    return Module(forward, body=nn.Linear(4, 8), head=nn.Linear(8, 2))


def generate_records():
    inputs = 5 * torch.randn(RECORDS, 4)
    labels = (inputs[:, 0] > 0).long()
    labels[SILENT] = NO_LABEL
    return TensorDataset(inputs, labels)


@unittest.skipIf(torch is None, "PyTorch is not installed")
class TestRounding(unittest.TestCase):
    def setUp(self):
        torch.manual_seed(0)
        self.enterContext(mock.patch("althing_node.torch.independence.MAX_SAMPLES", 6))
        self.caught = self.enterContext(warnings.catch_warnings(record=True))
        warnings.simplefilter("always")

    def assert_others_unchanged(self, trainer):
        for count in (2, 5, BATCH - 1, 2 * BATCH - 1):
            samples = numpy.arange(count), numpy.insert(numpy.arange(count), 0, SILENT)
            before, after = (trainer.clipped_sum(one, NORM)[0].astype(float) / NORM for one in samples)
            self.assertGreater(numpy.linalg.norm(before), 0.5)
            self.assertLess(numpy.linalg.norm(after - before), 1e-5)
            before, after = (trainer.evaluate(one, 8.0)[0] for one in samples)
            self.assertAlmostEqual(after, before, delta=1e-4)

    def test_a_model_whose_rounding_depends_on_the_batch_computes_records_apart(self):
        trainer = TorchModel(build_model(), generate_records(), classes, batch=BATCH)
        self.assertIsNone(trainer.unclipped)
        self.assertRegex(str(self.caught[0].message), "own copy|one by one")
        self.assert_others_unchanged(trainer)

    def test_autocast_around_the_trainer_does_not_round_the_sum(self):
        with torch.autocast("cpu", torch.bfloat16, cache_enabled=False):
            self.assert_others_unchanged(TorchModel(nn.Linear(4, 2), generate_records(), classes, batch=BATCH))
        self.assertEqual(self.caught, [])

    def test_a_step_frees_its_activations_without_a_garbage_collection(self):
        def forward(model, values):
            hidden = values.tanh()
            storages.append(weakref.ref(hidden.untyped_storage()))
            return model.head(hidden)

        storages = []
        trainer = TorchModel(Module(forward, head=nn.Linear(4, 2)), generate_records(), classes, batch=BATCH)
        gc.disable()
        self.addCleanup(gc.enable)
        trainer.clipped_sum(numpy.arange(3), NORM)
        self.assertIsNone(storages[-1]())


if __name__ == "__main__":
    unittest.main()
