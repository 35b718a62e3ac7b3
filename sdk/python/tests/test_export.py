"""What a PyTorch job evaluates is what it exports."""

import copy
import json
import struct
import tempfile
import unittest
import warnings
from pathlib import Path
from unittest import mock

import numpy
from althing_node.answers import Answers

try:
    import torch
    from althing_node.torch import load_weights
    from althing_node.torch.training import TorchModel
    from torch import nn

    class Centered(nn.Module):
        """Subtracts a moving mean, which it replaces with each batch."""

        def __init__(self, is_saved=True):
            super().__init__()
            self.register_buffer("mean", torch.zeros(6), persistent=is_saved)

        def forward(self, inputs):
            if self.training:
                self.mean = (self.mean + inputs.detach().mean(0)) / 2
            return inputs - self.mean

    class Largest(nn.Module):
        """Divides by the largest input so far, if one is extreme."""

        def __init__(self):
            super().__init__()
            self.register_buffer("scale", torch.ones(()))

        def forward(self, inputs):
            if self.training and inputs.max() > 100:
                self.scale.fill_(inputs.max())
            return inputs / self.scale

except ImportError:
    torch = None

ALL = numpy.arange(16)
STEPS = {"epochs": 2, "batch": 8, "learningRate": 0.1}


def losses(model, batch):
    return nn.functional.cross_entropy(model(batch[0]), batch[1], reduction="none")


def records():
    inputs = 3 + 2 * torch.randn(16, 6, generator=torch.Generator().manual_seed(2))
    return torch.utils.data.TensorDataset(inputs, (inputs[:, 0] > 3).long())


def ask(answers, kind, parameters, **facts):
    said, arrays = answers.answer({"kind": kind, **facts}, {"parameters": parameters, "records": ALL})
    return arrays.get("values", said)


def write_export(path, layout, parameters):
    """As `althing model export` writes a trainer's tensors."""
    ends = 4 * numpy.cumsum([0, *(numpy.prod(shape, dtype=int) for _, shape in layout)])
    entries = {
        name: {"dtype": "F32", "shape": shape, "data_offsets": ends[index : index + 2].tolist()}
        for index, (name, shape) in enumerate(layout)
    }
    header = json.dumps(entries).encode()
    path.write_bytes(struct.pack("<Q", len(header)) + header + parameters.astype("<f4").tobytes())


def train_and_load(test, trained, fresh, has_buffers=True):
    """Trains for a round. Returns the job's evaluation, and `fresh` with the job's export."""
    answers = Answers(trained)
    start = numpy.concatenate([trained.read(), trained.read_buffers()]) if has_buffers else trained.read()
    parameters = start + ask(answers, "update", start, **STEPS)
    evaluated = ask(answers, "evaluate", parameters, bound=1e3, private=False)

    folder = tempfile.TemporaryDirectory()
    test.addCleanup(folder.cleanup)
    path = Path(folder.name, "model.safetensors")
    write_export(path, [*trained.layout, *(trained.buffer_layout if has_buffers else [])], parameters)
    return evaluated, load_weights(fresh, path)


@unittest.skipIf(torch is None, "PyTorch is not installed")
@mock.patch("althing_node.torch.independence.MAX_SAMPLES", 3)
class TestExport(unittest.TestCase):
    def adapted(self, model, **options):
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            return TorchModel(model, records(), losses, **options)

    def exported(self, create, has_buffers=True, **options):
        """Returns the exported model, whose loss and accuracy must be those that the job reports."""
        torch.manual_seed(0)
        model = nn.Sequential(create(), nn.Linear(6, 2))
        fresh = copy.deepcopy(model)
        evaluated, loaded = train_and_load(self, self.adapted(model, **options), fresh, has_buffers)
        inputs, labels = records().tensors
        self.assertAlmostEqual(evaluated["lossSum"], losses(loaded, (inputs, labels)).sum().item(), 3)
        self.assertEqual(evaluated["correct"], (loaded(inputs).argmax(1) == labels).sum().item())
        return loaded

    def test_without_buffers(self):
        self.exported(lambda: nn.Sequential(nn.Linear(6, 6), nn.Dropout()))

    def test_batch_normalization(self):
        for options in ({}, {"momentum": None}, {"affine": False}):
            layer = self.exported(lambda options=options: nn.BatchNorm1d(6, **options))[0]
            self.assertGreater(layer.running_mean.min(), 0.5)
            self.assertEqual(layer.num_batches_tracked, 4)

    def test_a_buffer_of_the_scripts_own_layer(self):
        self.assertGreater(self.exported(Centered)[0].mean.min(), 1)

    def test_a_job_without_buffers_evaluates_their_initial_values(self):
        self.assertFalse(self.exported(Centered, has_buffers=False)[0].mean.any())
        with self.assertWarnsRegex(UserWarning, r"0\.mean: .* initial values"):
            TorchModel(nn.Sequential(Centered(), nn.Linear(6, 2)), records(), losses)

    def test_only_the_kinds_of_layers_make_buffers_needed(self):
        def found(layer, first):
            data = records()
            data.tensors[0][0, 0] = first
            with warnings.catch_warnings():
                warnings.simplefilter("ignore")
                trained = TorchModel(nn.Sequential(layer, nn.Linear(6, 2)), data, losses)
            return len(trained.buffer_layout), trained.needs_buffers

        self.assertEqual([found(Largest(), first) for first in (1, 1e3)], [(0, False), (1, False)])
        self.assertEqual(found(nn.BatchNorm1d(6), 1), (3, True))
        self.assertEqual(found(nn.BatchNorm1d(6).eval(), 1), (0, False))

    def test_spectral_normalization_with_buffers_and_without(self):
        for normalize in (nn.utils.parametrizations.spectral_norm, nn.utils.spectral_norm):
            for has_buffers in (True, False):
                self.exported(lambda normalize=normalize: normalize(nn.Linear(6, 6)), has_buffers)

    def test_spectral_normalization_that_is_kept_in_evaluation_mode(self):
        self.exported(lambda: nn.utils.parametrizations.spectral_norm(nn.Linear(6, 6)).eval())

    def test_an_attribute_that_shares_its_memory_with_a_parameter(self):
        def create(view):
            layer = nn.Linear(6, 6)
            layer.shown = view(layer.weight.detach()[1:])
            return layer

        self.exported(lambda: create(torch.Tensor.t))
        self.exported(lambda: create(torch.Tensor.numpy))

    def test_a_buffer_that_is_not_saved_is_evaluated_with_its_initial_value(self):
        with self.assertWarnsRegex(UserWarning, r"0\.mean: .* initial values"):
            self.exported(lambda: Centered(is_saved=False))

    def test_a_frozen_parameter_that_the_loop_changes_is_evaluated_with_its_initial_value(self):
        def epoch(model, loader):
            with torch.no_grad():
                model[0].weight += 1

        def frozen():
            return nn.Linear(6, 6).requires_grad_(False)

        with self.assertWarnsRegex(UserWarning, r"0\.weight: .* initial values"):
            self.exported(frozen, epoch=epoch)
        with (
            mock.patch("althing_node.torch.buffers.MAX_COPIED", 41),
            self.assertRaisesRegex(ValueError, r"changes 0\.weight"),
        ):
            self.exported(frozen, epoch=epoch)

    def test_a_gradient_sum_ends_with_the_buffers_after_its_pass(self):
        trained = self.adapted(nn.Sequential(nn.BatchNorm1d(6, affine=False), nn.Linear(6, 2)))
        given = numpy.concatenate([trained.read(), [5] * 6, [2] * 6, [7]]).astype(numpy.float32)
        inputs = records().tensors[0].numpy()
        expected = [*(0.9 * 5 + 0.1 * inputs.mean(0)), *(0.9 * 2 + 0.1 * inputs.var(0, ddof=1)), 8]
        numpy.testing.assert_allclose(ask(Answers(trained), "gradientSum", given)[14:], expected, rtol=1e-5)

    def test_initial_and_frozen_buffers_hold_nothing_of_the_records(self):
        trained = self.adapted(nn.Sequential(Centered(), nn.BatchNorm1d(6).eval(), nn.Linear(6, 2)))
        self.assertEqual(trained.buffer_layout, [("0.mean", [6])])
        self.assertFalse(trained.read_buffers().any())

    def test_refuses_the_file_of_another_model(self):
        with self.assertRaisesRegex(ValueError, "differ in weight"):
            train_and_load(self, self.adapted(nn.Linear(6, 2)), nn.Linear(6, 3))
