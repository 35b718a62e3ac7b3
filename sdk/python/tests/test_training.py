"""A PyTorch model as a node asks it. Needs PyTorch."""

import tracemalloc
import types
import unittest
import warnings

import numpy
from althing_node.answers import Answers
from althing_node.persons import Persons
from althing_node.trainer import INCOMPLETE

try:
    import torch
    from althing_node.torch.digests import record_hashes
    from althing_node.torch.training import TorchModel
    from torch import nn
    from torch.nn import functional
    # More would wait for each other on models as small as these.
    torch.set_num_threads(1)
except ImportError:
    torch = None

ALL = numpy.arange(12)


def losses(model, batch):
    return functional.cross_entropy(model(batch[0]), batch[1], reduction="none")


def data():
    torch.manual_seed(4)
    inputs = torch.randn(12, 6)
    return torch.utils.data.TensorDataset(inputs, (inputs[:, 0] > 0).long())


@unittest.skipIf(torch is None, "PyTorch is not installed")
class TestTraining(unittest.TestCase):
    def test_takes_and_gives_parameters_in_the_order_of_the_layout(self):
        model = nn.Sequential(nn.Linear(6, 3), nn.Linear(3, 2, bias=False))
        model[0].bias.requires_grad_(False)
        trained = TorchModel(model, data(), losses)
        self.assertEqual(trained.layout, [("0.weight", [3, 6]), ("1.weight", [2, 3])])
        values = numpy.frombuffer(numpy.arange(24, dtype=numpy.float32).tobytes(), numpy.float32)
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            trained.write(values)
        numpy.testing.assert_array_equal(trained.read(), values)
        self.assertEqual(model[1].weight[1, 2].item(), 23)

    def test_a_person_adds_the_mean_over_their_rows(self):
        model, persons = nn.Linear(6, 2), Persons([0] * 7 + [1] * 3 + [2, 3], 12)
        by_row = TorchModel(model, data(), losses)
        rows = [persons.rows_of(one) for one in ALL[:4, None]]
        gradient = sum(by_row.gradient_sum(own) / len(own) for own in rows)
        metrics = sum(numpy.array(by_row.evaluate(own, 0.7)) / len(own) for own in rows)
        for batch in (1, 4, 256):
            by_person = TorchModel(model, data(), losses, persons=persons, batch=batch)
            numpy.testing.assert_allclose(by_person.gradient_sum(ALL[:4]), gradient, atol=1e-6)
            numpy.testing.assert_allclose(by_person.clipped_sum(ALL[:4], 1e9)[0], gradient, atol=1e-6)
            numpy.testing.assert_allclose(by_person.evaluate(ALL[:4], 0.7), metrics, atol=1e-6)
        seen = []
        own_loop = TorchModel(model, data(), losses, persons=persons, epoch=lambda model, loader: seen.extend(len(y) for _, y in loader))
        own_loop.update(ALL[:4], 1, 256, 0.1)
        self.assertEqual(seen, [12])

    def test_a_person_with_a_failing_row_counts_as_zero_and_is_logged_by_row(self):
        records, persons = data(), Persons(ALL // 3, 12)
        records.tensors[1][7] = 99
        trained = TorchModel(nn.Linear(6, 2), records, losses, persons=persons)
        answers, others = Answers(trained, persons), ALL[:4][persons.first_rows != 6]
        for facts in ({"kind": "clippedSum", "norm": 0.1}, {"kind": "gradientSum"}):
            with self.assertLogs("althing_node") as logs:
                said, with_failing = Answers(trained, persons).answer(facts, {"parameters": trained.read(), "records": ALL[:4]})
            self.assertRegex(logs.output[0], "1 of 4 persons failed .* index 6 ")
            self.assertEqual(said["failed"], 1)
            trained.failed._reported.clear()
            without = answers.answer(facts, {"parameters": trained.read(), "records": others})[1]
            numpy.testing.assert_allclose(with_failing["values"], without["values"], atol=1e-6)

    def test_sums_do_not_depend_on_how_many_records_are_worked_on_at_once(self):
        model = nn.Sequential(nn.Linear(6, 4), nn.Tanh(), nn.Linear(4, 2))
        whole, pieces = TorchModel(model, data(), losses), TorchModel(model, data(), losses, batch=5)
        for ask in (lambda one: one.clipped_sum(ALL, 0.1)[0], lambda one: one.gradient_sum(ALL)):
            self.assertEqual(ask(whole).dtype, numpy.float32)
            numpy.testing.assert_allclose(ask(pieces), ask(whole), atol=1e-6)
        nothing, within = whole.clipped_sum(ALL[:0], 1)
        self.assertEqual((numpy.abs(nothing).sum(), within), (0, 0))

    def test_sparse_embeddings_train_like_dense_ones(self):
        torch.manual_seed(1)
        records = torch.utils.data.TensorDataset(torch.randint(10, (12, 5)), torch.arange(12) % 2)
        for layers in (lambda sparse: [nn.Embedding(10, 4, sparse=sparse), nn.Flatten(), nn.Linear(20, 2)], lambda sparse: [nn.EmbeddingBag(10, 2, sparse=sparse)]):
            dense, sparse = (TorchModel(nn.Sequential(*layers(flag)), records, losses) for flag in (False, True))
            sparse.write(dense.read())
            for ask in (
                lambda one: one.clipped_sum(ALL, 0.1)[0],
                lambda one: one.clipped_sum(ALL[:1], 0.1)[0],
                lambda one: one.gradient_sum(ALL),
                lambda one: (one.update(ALL, 2, 12, 0.5), one.read())[1],
            ):
                numpy.testing.assert_allclose(ask(sparse), ask(dense), atol=1e-5)

    def test_compares_buffers_that_are_not_saved(self):
        def base_with(buffer, persistent=False):
            model = nn.Linear(6, 2)
            model.register_buffer("projection", buffer, persistent=persistent)
            return TorchModel(model, data(), losses).base

        for form in (torch.Tensor.clone, torch.Tensor.to_sparse, torch.Tensor.to_sparse_csr):
            self.assertEqual(base_with(form(torch.eye(3))), base_with(form(torch.eye(3))))
            self.assertNotEqual(base_with(form(torch.eye(3))), base_with(form(2 * torch.eye(3))))
        self.assertEqual(base_with(torch.eye(3)), base_with(torch.eye(3), persistent=True))

    def test_the_base_covers_buffers_that_are_not_persistent(self):
        model = nn.Linear(6, 2)
        model.register_buffer("scale", torch.ones(2))
        without = TorchModel(model, data(), losses)
        model.register_buffer("positions", torch.arange(3), persistent=False)
        held = TorchModel(model, data(), losses)
        self.assertNotEqual(held.base, without.base)

    def assert_clips_each_record(self, trained, model, records):
        """Compares with one backward pass for each record."""
        parameters, expected = [one for one in model.parameters() if one.requires_grad], 0
        for record in ALL:
            gradient = torch.cat([one.flatten() for one in torch.autograd.grad(losses(model, records[record : record + 1]), parameters)])
            expected += gradient * min(1, 0.5 / gradient.norm().item())
        numpy.testing.assert_allclose(trained.clipped_sum(ALL, 0.5)[0], expected, atol=1e-5)

    def test_bounds_each_records_metric_and_measures_it_alone(self):
        records = data()
        values = records.tensors[0][:, 0]
        values[:4] = torch.tensor([numpy.nan, numpy.inf, -9, 7])

        def first_input(model, batch):
            if (batch[0][:, 0] == 7).any():
                raise ValueError
            return batch[0][:, 0].sum()

        def summed(persons, asked):
            with warnings.catch_warnings():
                warnings.simplefilter("ignore")
                trained = TorchModel(nn.Linear(6, 2), records, losses, persons=persons, metrics={"first": first_input})
            facts = {"kind": "evaluate", "bound": 1, "metrics": [{"name": "first", "low": -4, "high": 4}]}
            with self.assertLogs("althing_node"):
                return Answers(trained, persons).answer(facts, {"parameters": trained.read(), "records": asked})[0]["sum:first"]

        self.assertAlmostEqual(summed(None, ALL), 1 + ((values[4:] + 4) / 8).sum().item(), 5)
        self.assertAlmostEqual(summed(Persons(ALL // 4, 12), ALL[:3]), ((values[4:].view(2, 4).mean(1) + 4) / 8).sum().item(), 5)

    def test_takes_smaller_steps_in_pretrained_layers(self):
        model = nn.Sequential(nn.Linear(6, 4), nn.Linear(4, 2))
        nn.init.constant_(model[0].weight, -0.04)
        nn.init.zeros_(model[0].bias)
        self.assertEqual(TorchModel(model, data(), losses).learning_rate_factors, {})
        self.assertEqual(TorchModel(model, data(), losses, pretrained=[model[0]]).learning_rate_factors, {"0.weight": 0.02, "0.bias": 0.1})

    def test_tied_weights_are_trained_and_not_part_of_the_base(self):
        records = torch.utils.data.TensorDataset(torch.arange(12), torch.arange(12).flip(0))

        def tied(is_trained):
            twice = nn.Linear(4, 4)
            model = nn.Sequential(nn.Embedding(12, 4), twice, nn.Tanh(), twice, nn.Linear(4, 12))
            model[4].weight = model[0].weight.requires_grad_(is_trained)
            return TorchModel(model, records, losses), model

        (one, model), (other, _) = tied(True), tied(True)
        self.assertEqual(one.base, other.base)
        self.assertNotEqual(tied(False)[0].base, tied(False)[0].base)
        self.assert_clips_each_record(one, model, records)

    def test_normalization_in_evaluation_mode_keeps_its_statistics(self):
        for is_affine_trained in (False, True):
            norm = nn.BatchNorm1d(4).requires_grad_(is_affine_trained)
            model = nn.Sequential(nn.Linear(6, 4), norm, nn.Dropout(0), nn.Linear(4, 2))
            model(3 * torch.randn(50, 6) + 1)
            statistics = norm.running_mean.clone()
            trained = TorchModel(model.eval(), data(), losses)
            self.assert_clips_each_record(trained, model, data())
            trained.update(ALL, 1, 4, 0.1)
            self.assertEqual([norm.training, model[2].training], [False, True])
            numpy.testing.assert_array_equal(norm.running_mean, statistics)

    def test_a_loop_that_switches_to_training_mode_keeps_frozen_statistics(self):
        def updated(switches, compiled=lambda model: model):
            def epoch(model, loader):
                if switches:
                    model.train()
                optimizer = torch.optim.SGD(model.parameters(), 0.1)
                for batch in loader:
                    optimizer.zero_grad()
                    losses(model, batch).mean().backward()
                    optimizer.step()

            records = data()
            model = nn.Sequential(nn.Linear(6, 4), nn.BatchNorm1d(4).requires_grad_(False), nn.Linear(4, 2)).eval()
            trained = TorchModel(compiled(model), records, losses, epoch=epoch)
            trained.update(ALL, 1, 12, 0.1)
            # Another job's clipped gradients would otherwise depend on all of these records.
            numpy.testing.assert_array_equal(model[1].running_mean, numpy.zeros(4))
            self.assertFalse(model[1]._forward_pre_hooks)
            return trained.read()

        numpy.testing.assert_allclose(updated(True), updated(False), atol=1e-6)
        # PyTorch 2.16 no longer exports this function, but programs that use earlier releases pass its modules.
        updated(True, torch.jit._script.script)

    def test_refuses_normalization_that_uses_the_batch(self):
        without_statistics = nn.Sequential(nn.BatchNorm1d(6, track_running_stats=False), nn.Linear(6, 2)).eval()
        training = nn.Sequential(nn.BatchNorm1d(6), nn.BatchNorm1d(6), nn.Linear(6, 2))
        for model, advice in ((without_statistics, r"batch\. Use GroupNorm"), (training, r"1 more.*`model\.eval\(\)`")):
            with self.assertWarns(UserWarning):
                self.assertRegex(TorchModel(model, data(), losses).unclipped, advice)

    def test_warns_of_a_tensor_that_is_not_compared(self):
        model = nn.Sequential(nn.Linear(6, 2))
        model[0].projection = torch.randn(3)
        with self.assertWarnsRegex(UserWarning, r"0\.projection: .*register_buffer"):
            TorchModel(model, data(), losses)
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            TorchModel(nn.utils.spectral_norm(nn.Linear(6, 2)), data(), losses)
        self.assertFalse([one for one in caught if "register_buffer" in str(one.message)])

    def test_warns_of_a_subset_unless_it_has_all_records(self):
        part, _ = torch.utils.data.random_split(data(), [9, 3])
        for records in (part, part + data()):
            with self.assertWarnsRegex(UserWarning, "`Subset`.* hash of the record"):
                TorchModel(nn.Linear(6, 2), records, losses)
        with warnings.catch_warnings():
            warnings.filterwarnings("error", ".*Subset")
            TorchModel(nn.Linear(6, 2), torch.utils.data.Subset(data(), range(12)), losses)

    def test_leaves_a_sum_alone_that_somebody_has(self):
        trained = TorchModel(nn.Linear(6, 2), data(), losses)
        first = trained.gradient_sum(ALL)[2:]
        kept = first.copy()
        self.assertGreater(numpy.abs(trained.gradient_sum(ALL[:3])[2:] - kept).max(), 1e-3)
        numpy.testing.assert_array_equal(first, kept)

    def test_clips_each_layer_to_its_own_norm(self):
        trained = TorchModel(nn.Sequential(nn.Linear(6, 4), nn.Linear(4, 2)), data(), losses)
        one = trained.clipped_sum_by_layer(ALL[:1], {"0": 0.01, "1": 0.02})
        numpy.testing.assert_allclose([numpy.linalg.norm(one[:28]), numpy.linalg.norm(one[28:])], [0.01, 0.02], rtol=1e-5)

    def test_learns_by_its_own_steps_and_by_a_loop_of_the_user(self):
        def epoch(model, loader):
            optimizer = torch.optim.SGD(model.parameters(), lr=0.5)
            for batch in loader:
                optimizer.zero_grad()
                losses(model, batch).mean().backward()
                optimizer.step()

        for own in (None, epoch):
            trained = TorchModel(nn.Linear(6, 2), data(), losses, epoch=own)
            self.assertEqual(trained.update(ALL, 30, 5, 0.5), 90)
            self.assertEqual(trained.evaluate(ALL, 8)[1], 12)
            other = TorchModel(nn.Linear(6, 2), data(), losses, correct=lambda model, batch: batch[1] == 5)
            self.assertEqual(other.evaluate(ALL, 8)[1], 0)

    def test_adds_up_shares_of_right_answers(self):
        trained = TorchModel(nn.Linear(6, 2), data(), losses, correct=lambda model, batch: torch.full((len(batch[1]),), 0.25), batch=2)
        self.assertEqual(trained.evaluate(ALL, 8)[1], 3)

    def test_patients_may_have_several_images_each(self):
        torch.manual_seed(5)
        patients = [(torch.randn(1 + place % 3, 6), place % 2) for place in range(12)]

        def of_patients(model, batch):
            images, labels = batch
            scores = model(images.flatten(0, 1)).unflatten(0, images.shape[:2])
            return functional.cross_entropy(scores.mean(1), labels, reduction="none")

        model = nn.Linear(6, 2)
        trained = TorchModel(model, patients, of_patients)
        each = [trained.gradient_sum(ALL[place : place + 1]) for place in range(12)]
        expected = sum(one * min(1, 0.3 / numpy.linalg.norm(one)) for one in each)
        numpy.testing.assert_allclose(trained.clipped_sum(ALL, 0.3)[0], expected, atol=1e-6)
        self.assertEqual(trained.update(ALL, 1, 4, 0.1), 3)
        # Which answer would be right is not for us to guess.
        self.assertEqual(trained.evaluate(ALL, 8)[1], 0)

    def test_answers_alike_when_asked_to_also_where_the_data_set_and_the_model_draw(self):
        class Noisy(torch.utils.data.Dataset):
            def __len__(self):
                return 12

            def __getitem__(self, place):
                return torch.full((6,), float(place)) + torch.randn(6), place % 2

        trained = TorchModel(nn.Sequential(nn.Linear(6, 8), nn.Dropout(), nn.Linear(8, 2)), Noisy(), losses)
        self.assertEqual(record_hashes(Noisy()), record_hashes(Noisy()))
        sums = []
        for steady in (True, True, False):
            trained.steady(steady)
            sums.append(trained.clipped_sum(ALL, 0.1)[0])
        numpy.testing.assert_array_equal(sums[0], sums[1])
        self.assertGreater(numpy.abs(sums[1] - sums[2]).max(), 1e-3)

    def test_a_digest_takes_little_more_than_its_bytes(self):
        records = list(range(20_000))
        tracemalloc.start()
        self.addCleanup(tracemalloc.stop)
        record_hashes(records)
        self.assertLess(tracemalloc.get_traced_memory()[1] / len(records), 60)

    def test_records_that_differ_beyond_their_digests_are_not_interchangeable(self):
        # Printing a long tensor leaves out its middle.
        wrapped = [types.SimpleNamespace(x=torch.eye(2000)[place]) for place in (500, 501)]
        with self.assertWarnsRegex(UserWarning, "2 records .* same side"):
            digests, shapes = record_hashes(wrapped)
        self.assertEqual((len(set(digests)), list(shapes)), (1, [INCOMPLETE] * 2))
        digests, shapes = record_hashes([(torch.ones(size), 1) for size in [(2, 3), (3, 2), (2, 3)]])
        self.assertEqual((len(set(digests)), len(set(shapes)), shapes[0]), (1, 2, shapes[2]))
        self.assertNotIn(INCOMPLETE, shapes)

    def test_batch_normalization_is_for_jobs_without_record_level_privacy(self):
        model = nn.Sequential(nn.Linear(6, 4), nn.BatchNorm1d(4), nn.Linear(4, 2))
        with self.assertWarnsRegex(UserWarning, "1 .*GroupNorm"):
            trained = TorchModel(model, data(), losses, batch=11)
        with self.assertRaisesRegex(TypeError, "GroupNorm"):
            trained.clipped_sum(ALL, 1)
        with self.assertWarns(UserWarning), self.assertRaisesRegex(TypeError, "reduction"):
            TorchModel(model, data(), lambda model, batch: losses(model, batch).mean())
        # No record is alone in a batch.
        self.assertEqual(trained.gradient_sum(ALL).shape, (46,))


if __name__ == "__main__":
    unittest.main()
