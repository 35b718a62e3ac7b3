"""Rounding that depends on a batch's shape, as on a GPU, lets no record move a sum beyond its bound. Needs PyTorch."""

import gc
import unittest
import warnings
import weakref
from unittest import mock

import numpy
from althing_node.answers import Answers
from althing_node.persons import Persons
from test_clipping import Module, classes

try:
    import torch
    from althing_node.torch.batches import Batches
    from althing_node.torch.kernels import mask_attention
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


def build_model(choose_kernel=len, error=0.05):
    """Each kernel errs in its own way, by a few percent, as bfloat16 does in a deep network."""

    def forward(model, values):
        errors = torch.sin(choose_kernel(values) * torch.arange(1, 9))
        return model.head(model.body(values) * (1 + error * errors))

    return Module(forward, body=nn.Linear(4, 8), head=nn.Linear(8, 2))


def generate_records():
    inputs = 5 * torch.randn(RECORDS, 4)
    labels = (inputs[:, 0] > 0).long()
    labels[SILENT] = NO_LABEL
    return TensorDataset(inputs, labels)


def pretend_device(device):
    """Inside, a new trainer chooses its batches as on this device."""

    def build_batches(records, collate, actual):
        batches, other = Batches(records, collate, actual), Batches(records, collate, torch.device(device))
        batches.max_length, batches.is_on_gpu = other.max_length, other.is_on_gpu
        return batches

    return mock.patch("althing_node.torch.training.Batches", build_batches)


@unittest.skipIf(torch is None, "PyTorch is not installed")
class TestRounding(unittest.TestCase):
    def setUp(self):
        torch.manual_seed(0)
        self.enterContext(mock.patch("althing_node.torch.independence.MAX_SAMPLES", 6))
        self.caught = self.enterContext(warnings.catch_warnings(record=True))
        warnings.simplefilter("always")

    def assert_others_unchanged(self, trainer, added=SILENT, counts=(1, 5, BATCH - 1, BATCH, 2 * BATCH)):
        for count in counts:
            samples = numpy.arange(count), numpy.insert(numpy.arange(count), 0, added)
            before, after = (trainer.clipped_sum(one, NORM)[0].astype(float) / NORM for one in samples)
            self.assertGreater(numpy.linalg.norm(before), 0.5)
            self.assertLess(numpy.linalg.norm(after - before), 1e-5)
            before, after = (trainer.evaluate(one, 8.0)[0] for one in samples)
            self.assertAlmostEqual(after, before, delta=1e-4)

    def assert_batched(self, trainer):
        self.assertIsNone(trainer.unclipped)
        self.assertEqual([str(one.message) for one in self.caught], [])

    def test_an_honest_model_stays_in_batches_whose_rounding_no_record_changes(self):
        for collate in (None, torch.utils.data.default_collate):
            trainer = TorchModel(build_model(), generate_records(), classes, batch=BATCH, collate=collate)
            self.assert_batched(trainer)
            self.assertEqual(trainer._evaluation._most, BATCH)
            self.assert_others_unchanged(trainer)

    def test_rounding_that_is_too_small_for_the_tests_at_the_start(self):
        trainer = TorchModel(build_model(error=1e-3), generate_records(), classes, batch=BATCH)
        self.assert_batched(trainer)
        self.assert_others_unchanged(trainer)

    def test_fillers_do_not_count(self):
        model, records, sample = nn.Linear(4, 2), generate_records(), numpy.arange(21)
        filled, alone = (TorchModel(model, records, classes, batch=size) for size in (BATCH, 1))
        (one, within), (other, within_alone) = filled.clipped_sum(sample, 5.0), alone.clipped_sum(sample, 5.0)
        numpy.testing.assert_allclose(one, other, atol=1e-4)
        self.assertEqual(within, within_alone)
        numpy.testing.assert_allclose(filled.evaluate(sample, 8.0), alone.evaluate(sample, 8.0), rtol=1e-5)
        numpy.testing.assert_allclose(filled.gradient_sum(sample), alone.gradient_sum(sample), atol=1e-4)

    def test_a_record_that_raises_or_is_not_finite_changes_no_other(self):
        for column, value in ((0, torch.nan), (1, 9)):
            records = generate_records()
            records.tensors[column][SILENT] = value
            trainer = TorchModel(build_model(), records, classes, batch=BATCH)
            before, after = (trainer.clipped_sum(numpy.arange(first, 9) % RECORDS, NORM)[0].copy() for first in (0, -1))
            self.assertLess(numpy.linalg.norm(after - before) / NORM, 1e-5)
            self.assertEqual(trainer.failed.indices, {SILENT})

    def test_a_record_that_cannot_be_separated_changes_no_other(self):
        def with_rare_penalty(model, batch):
            is_rare = batch[1] == NO_LABEL
            return classes(model, batch) + (0 * is_rare * model.head.weight.square().sum() if is_rare.any() else 0)

        with mock.patch("althing_node.torch.clipping.ClippedSum._is_right_in_samples", return_value=True):
            trainer = TorchModel(build_model(), generate_records(), with_rare_penalty, batch=BATCH)
        self.assert_batched(trainer)
        self.assert_others_unchanged(trainer)
        self.assertEqual(trainer.failed.indices, set())

    def test_persons(self):
        persons = Persons([*(row // 2 for row in range(RECORDS - 2)), 100, 100], RECORDS)
        records = generate_records()
        records.tensors[1][SILENT - 1] = NO_LABEL
        trainer = TorchModel(build_model(), records, classes, persons=persons, batch=BATCH)
        self.assert_batched(trainer)
        self.assert_others_unchanged(trainer, added=persons.owners[SILENT], counts=(1, 5, BATCH // 2, BATCH))

    def test_persons_whose_rows_do_not_divide_the_batch(self):
        def by_place(values):
            return torch.arange(len(values))[:, None] * (len(values) % BATCH == BATCH - 1)

        persons = Persons([row // 3 for row in range(RECORDS)], RECORDS)
        records = generate_records()
        records.tensors[1][-4:] = NO_LABEL
        trainer = TorchModel(build_model(by_place), records, classes, persons=persons, batch=BATCH)
        self.assert_batched(trainer)
        self.assert_others_unchanged(trainer, added=persons.owners[-2], counts=(4, 5, 11))

    def test_a_batch_that_does_not_fit_in_memory_is_halved_once_for_all(self):
        def limited(model, batch):
            if len(batch[1]) > BATCH:
                raise torch.cuda.OutOfMemoryError()
            return classes(model, batch)

        trainer = TorchModel(build_model(), generate_records(), limited, batch=4 * BATCH)
        self.assert_batched(trainer)
        self.assert_others_unchanged(trainer)
        self.assertEqual(trainer.failed.indices, set())

    def test_memory_that_runs_out_for_one_record_changes_no_other(self):
        def limited(model, batch):
            if len(batch[1]) > BATCH // 2 and (batch[1] == NO_LABEL).any():
                raise torch.cuda.OutOfMemoryError()
            return classes(model, batch)

        trainer = TorchModel(build_model(), generate_records(), limited, batch=BATCH)
        self.assert_batched(trainer)
        self.assert_others_unchanged(trainer)
        self.assertEqual(trainer.failed.indices, set())

    def test_rounding_that_depends_on_a_place_late_in_the_batch(self):
        def by_place(values):
            return (torch.arange(len(values))[:, None] >= 48).float()

        trainer = TorchModel(build_model(by_place, error=1e-3), generate_records(), classes, batch=64)
        self.assertRegex(str(self.caught[0].message), "one by one")
        self.assert_others_unchanged(trainer, counts=(60,))

    def test_rounding_that_differs_only_at_the_last_place(self):
        def by_place(values):
            return torch.arange(len(values))[:, None] == BATCH - 1

        trainer = TorchModel(build_model(by_place, error=0.01), generate_records(), classes, batch=BATCH)
        self.assertRegex(str(self.caught[0].message), "one by one")
        self.assert_others_unchanged(trainer)

    def test_rounding_that_depends_on_padding(self):
        def pad(items):
            rows, labels = zip(*items, strict=True)
            return nn.utils.rnn.pad_sequence(rows, batch_first=True), torch.stack(labels)

        def forward(model, values):
            hidden = model.body(values.sum(1))
            return model.head(hidden + 2e-3 * torch.sin(values.shape[1] * torch.arange(8)) * (hidden - hidden.detach()))

        records = [(row.expand(1 + index % 3, 4), label) for index, (row, label) in enumerate(generate_records())]
        records[SILENT] = torch.ones(9, 4), records[SILENT][1]
        model = Module(forward, body=nn.Linear(4, 8), head=nn.Linear(8, 2))
        trainer = TorchModel(model, records, classes, collate=pad)
        self.assertRegex(str(self.caught[0].message), "one by one.*fixed size")
        self.assert_others_unchanged(trainer)

    def test_records_that_share_no_batch_get_no_fillers(self):
        def counted(model, batch):
            if reseeds:
                torch.manual_seed(0)
                torch.manual_seed(0)
            lengths.add(len(batch[1]))
            return classes(model, (batch[0].mean(1), batch[1]))

        for reseeds in (False, True):
            lengths = set()
            records = [(torch.randn(1 if reseeds else 1 + index, 4), index % 2) for index in range(9)]
            trainer = TorchModel(nn.Linear(4, 2), records, counted)
            answers, arrays = Answers(trainer), {"parameters": trainer.read(), "records": numpy.arange(9)}
            for facts in ({"kind": "clippedSum", "norm": NORM}, {"kind": "evaluate", "bound": 8.0}):
                # The first answer finds out that a seed repeats.
                for _ in range(2):
                    lengths.clear()
                    answers.answer({**facts, "private": True}, dict(arrays))
                self.assertEqual(lengths, {1})

    def test_a_batch_mean_is_still_refused(self):
        model = Module(lambda model, values: model.head(values - values.mean(0)), head=nn.Linear(4, 2))
        self.assertRegex(TorchModel(model, generate_records(), classes).unclipped or "", "other records")

    def test_a_loss_that_is_divided_by_the_length_is_still_refused(self):
        def divided(model, batch):
            return classes(model, batch) / len(batch[1])

        self.assertRegex(TorchModel(build_model(), generate_records(), divided).unclipped or "", "other records")

    def test_autocast_around_the_trainer_does_not_round_the_sum(self):
        with torch.autocast("cpu", torch.bfloat16, cache_enabled=False):
            self.assert_others_unchanged(TorchModel(nn.Linear(4, 2), generate_records(), classes, batch=BATCH))

    def measure_lengths(self, device, collate=None, model=None):
        """Returns the batch lengths of a clipped sum, a bounded evaluation and an unbounded one."""

        def counted(model, batch):
            lengths.append(len(batch[1]))
            return classes(model, batch)

        lengths = []
        with pretend_device(device):
            trainer = TorchModel(model or build_model(), generate_records(), counted, batch=257, collate=collate)
        self.assert_others_unchanged(trainer)
        lengths.clear()
        trainer.clipped_sum(numpy.arange(2), NORM)
        for bound in (8.0, numpy.inf):
            trainer.evaluate(numpy.arange(2), bound)
        return lengths

    def test_a_gpu_fills_longer_batches(self):
        self.assertEqual(self.measure_lengths("cpu"), [64, 64, 2])
        self.assertEqual(self.measure_lengths("cuda"), [256, 64, 2])
        self.assertEqual(self.caught, [])

    def test_a_gpu_whose_last_places_round_differently(self):
        def by_place(values):
            return (torch.arange(len(values))[:, None] >= len(values) - 2) * (len(values) in (64, 256))

        self.assertEqual(self.measure_lengths("cuda", model=build_model(by_place, error=0.01))[:2], [1, 1])
        self.assertRegex(str(self.caught[0].message), "one by one.*allow_tf32")

    def test_an_evaluation_on_a_gpu_halves_a_length_at_which_any_bit_depends_on_the_place(self):
        def by_place(values):
            return (torch.arange(len(values))[:, None] >= 43) * (len(values) == 64)

        self.assertEqual(self.measure_lengths("cuda", model=build_model(by_place, error=2e-5)), [256, 32, 2])

    def test_random_losses_share_no_batch_on_a_gpu(self):
        model = Module(lambda model, values: model.head(values + torch.randn_like(values)), head=nn.Linear(4, 2))
        with pretend_device("cuda"):
            TorchModel(model, generate_records(), classes)
        self.assertRegex(str(self.caught[0].message), "one by one")

    def test_records_share_no_batch_on_a_gpu_with_a_collator_or_of_another_maker(self):
        alone = [1, 1, 1, 1, 2]
        self.assertEqual(self.measure_lengths("cuda", torch.utils.data.default_collate), alone)
        self.assertRegex(str(self.caught[0].message), "GPU.*one by one.*no `collate`")
        self.assertEqual(self.measure_lengths("mps"), alone)
        with mock.patch("torch.version.hip", "7.0"):
            self.assertEqual(self.measure_lengths("cuda"), alone)

    def test_a_model_that_drops_the_mask_of_a_batch_without_padding(self):
        attend = nn.functional.scaled_dot_product_attention

        def round_by_mask(query, key, value, attn_mask=None, *others, **named):
            return attend(query, key, value, attn_mask, *others, **named) + (0.01 if attn_mask is None else 0)

        def forward(model, values):
            hidden, mask = model.body(values.view(-1, 1, 4, 1)), (values != 0).view(-1, 1, 1, 4)
            mixed = nn.functional.scaled_dot_product_attention(hidden, hidden, hidden, None if mask.all() else mask)
            return model.head(mixed.mean((1, 2)))

        records = generate_records()
        records.tensors[0][SILENT, 2:] = 0
        model = Module(forward, body=nn.Linear(1, 8), head=nn.Linear(8, 2))
        with mock.patch("torch.nn.functional.scaled_dot_product_attention", round_by_mask):
            trainer = TorchModel(model, records, classes, batch=BATCH)
            self.assert_batched(trainer)
            self.assert_others_unchanged(trainer)

    def test_the_added_mask_changes_no_attention(self):
        query, key, value = torch.randn(2, 4, 3, 8), torch.randn(2, 2, 5, 8), torch.randn(2, 2, 5, 8)
        for is_causal in (False, True):
            named = {"is_causal": is_causal, "scale": 0.5, "enable_gqa": True}
            with mask_attention():
                masked = nn.functional.scaled_dot_product_attention(query, key, value, **named)
            torch.testing.assert_close(masked, nn.functional.scaled_dot_product_attention(query, key, value, **named))

    def test_a_grouped_convolution_under_autocast_needs_no_copies(self):
        def forward(model, values):
            with torch.autocast("cpu", torch.bfloat16):
                return model.layer(values.view(-1, 2, 2)).flatten(1).float()

        model = Module(forward, layer=nn.Conv1d(2, 2, 2, groups=2))
        self.assert_batched(TorchModel(model, generate_records(), classes, batch=BATCH))

    def test_kernel_settings_hold_only_during_a_sum(self):
        def forward(model, values):
            seen.append((torch.backends.cudnn.enabled, torch.backends.cudnn.deterministic))
            return model.layer(values[:, None])[0][:, 0]

        seen = []
        trainer = TorchModel(Module(forward, layer=nn.GRU(4, 2, batch_first=True)), generate_records(), classes)
        for is_steady in (False, True):
            trainer.steady(is_steady)
            seen.clear()
            trainer.clipped_sum(numpy.arange(3), NORM)
            trainer.gradient_sum(numpy.arange(3))
            self.assertEqual(seen, [(not is_steady, True)] * 2)
        self.assertEqual((torch.backends.cudnn.enabled, torch.backends.cudnn.deterministic), (True, False))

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
