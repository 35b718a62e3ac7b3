"""Sums of clipped gradients are those of one record at a time, for each kind of layer. Needs PyTorch."""

import unittest
import warnings
from unittest import mock

import numpy
from althing_node.persons import Persons

try:
    import torch
    from althing_node.torch.batches import Batches, PersonBatches
    from althing_node.torch.clipping import ClippedSum, RecordsMix, totals_for
    from althing_node.torch.persons import ClippedMeans
    from torch import nn
    from torch.nn import functional
    from torch.utils.checkpoint import checkpoint
    # More would wait for each other on models as small as these.
    torch.set_num_threads(1)
except ImportError:
    torch = None
    nn = None

RECORDS = 9
# Two persons with two rows, one with one row, and one with four.
OWNERS = [0, 1, 3, 0, 3, 2, 1, 3, 3]


class Module(nn.Module if nn else object):
    """A module as its forward pass."""

    def __init__(self, forward, **parts):
        super().__init__()
        self.compute = forward
        for name, part in parts.items():
            setattr(self, name, part)

    def forward(self, values):
        return self.compute(self, values)


def classes(model, batch):
    return functional.cross_entropy(model(batch[0]), batch[1], reduction="none")


def next_words(model, batch):
    return functional.cross_entropy(model(batch[0]).transpose(1, 2), batch[0], reduction="none").mean(1)


def chain(*layers):
    """With what they give in one row, and five scores of it."""
    return nn.Sequential(*layers, nn.Flatten(), nn.LazyLinear(5))


def summed(sequence):
    """Behind a layer of sequences, [records, steps, 8]."""

    def forward(model, values):
        found = model.sequence(values)
        return model.head((found[0] if isinstance(found, tuple) else found).mean(1))

    return Module(forward, sequence=sequence, head=nn.Linear(8, 5))


def images(*shape):
    return torch.randn(RECORDS, *shape)


def words(count, steps):
    return torch.randint(0, count, (RECORDS, steps))


def layers():
    """Models and inputs by name; none of them needs copies of parameters."""
    yield "linear, changed in place", chain(nn.Linear(6, 8), nn.ReLU(inplace=True)), images(6)
    yield "convolution", chain(nn.Conv2d(2, 4, 3, 2, 1), nn.ReLU(inplace=True), nn.GroupNorm(2, 4), nn.Conv2d(4, 40, 3)), images(2, 6, 6)
    yield "large convolution", chain(nn.Conv2d(40, 40, 3, padding=1)), images(40, 3, 3)
    yield "padding", chain(nn.Conv2d(2, 3, (4, 3), padding="same"), nn.Conv2d(3, 2, 3, padding=1, padding_mode="circular")), images(2, 6, 5)
    yield "one dimension", chain(nn.Conv1d(2, 4, 3, dilation=2, stride=2)), images(2, 12)
    yield "three dimensions, grouped", chain(nn.Conv3d(4, 4, 3, groups=2, padding=1)), images(4, 4, 4, 4)
    yield "depthwise", chain(nn.Conv2d(4, 8, 3, groups=4, padding=1), nn.Conv2d(8, 4, 1)), images(4, 6, 6)
    up = nn.ConvTranspose2d(4, 3, 3, stride=2, padding=1, output_padding=1)
    yield "up and down", chain(nn.Conv2d(2, 4, 3, 2, 1), nn.InstanceNorm2d(4, affine=True), nn.PReLU(), up, nn.PReLU(3)), images(2, 6, 6)
    learned = nn.BatchNorm2d(2).eval()
    yield "batch normalization as learned", chain(learned, nn.Conv2d(2, 3, 3)), images(2, 6, 6)
    yield "embedding", chain(nn.Embedding(11, 6, padding_idx=0), nn.LayerNorm(6), nn.Linear(6, 7)), words(11, 4)
    yield "embedding of few", chain(nn.Embedding(3, 6)), words(3, 4)
    yield "bags", chain(nn.EmbeddingBag(11, 6, padding_idx=0)), words(11, 4)
    yield "LSTM", summed(nn.LSTM(8, 4, 2, bidirectional=True, batch_first=True)), images(7, 8)
    yield "GRU", summed(nn.GRU(8, 8, bias=False, batch_first=True)), images(7, 8)
    yield "attention", summed(nn.TransformerEncoderLayer(8, 2, 16, batch_first=True)), images(7, 8)
    attended = Module(masked, attention=nn.MultiheadAttention(8, 2, batch_first=True), head=nn.Linear(8, 5))
    yield "masked attention", attended, images(7, 8)
    # As many steps as records.
    late = Module(lambda model, values: model.head(model.sequence(values.transpose(0, 1)).mean(0)))
    late.sequence, late.head = nn.TransformerEncoderLayer(8, 2, 16), nn.Linear(8, 5)
    yield "steps first", late, images(RECORDS, 8)
    yield "image transformer", image_transformer(), images(3, 6, 6)
    scaled = Module(lambda model, values: model.scale * values / values.norm(dim=-1, keepdim=True), scale=nn.Parameter(torch.randn(8)))
    yield "a scale of its own", summed(scaled), images(7, 8)
    twice = Module(lambda model, values: model.head(model.layer(model.layer(values).tanh()).mean(1)))
    twice.layer, twice.head = nn.Linear(8, 8), nn.Linear(8, 5)
    yield "a layer used twice", twice, images(7, 8)
    rows = Module(lambda model, values: model.head(values.flatten(0, 1)).unflatten(0, values.shape[:2]).mean(1), head=nn.Linear(8, 5))
    yield "several rows a record", rows, images(3, 8)


def masked(model, values):
    late, padded = torch.ones(7, 7).triu(1).bool(), torch.zeros(len(values), 7).bool()
    padded[:, 5:] = True
    found, shares = model.attention(values, values, values, key_padding_mask=padded, attn_mask=late)
    return model.head(found.mean(1) + shares.mean(1)[:, :1])


def image_transformer():
    def forward(model, values):
        patches = model.patches(values).flatten(2).transpose(1, 2)
        tokens = torch.cat([model.first.expand(len(values), -1, -1), patches], 1) + model.places[:, :10]
        return model.head(model.decoder(model.asked.expand(len(values), -1, -1), model.encoder(tokens)).mean(1))

    return Module(
        forward,
        patches=nn.Conv2d(3, 8, 2, 2),
        first=nn.Parameter(torch.randn(1, 1, 8)),
        places=nn.Parameter(torch.randn(1, 12, 8)),
        encoder=nn.TransformerEncoder(nn.TransformerEncoderLayer(8, 2, 16, batch_first=True), 1),
        asked=nn.Parameter(torch.randn(1, 3, 8)),
        decoder=nn.TransformerDecoderLayer(8, 2, 16, batch_first=True),
        head=nn.Linear(8, 5),
    )


def language_model():
    """Reads and writes words by one table, and numbers places for all records at once."""

    def forward(model, numbers):
        places = torch.arange(numbers.shape[1])
        return model.write((model.read(numbers) + model.places(places)).tanh())

    model = Module(forward, read=nn.Embedding(11, 8), places=nn.Embedding(RECORDS, 8), write=nn.Linear(8, 11, bias=False))
    model.write.weight = model.read.weight
    return model


@mock.patch("althing_node.torch.independence.MAX_SAMPLES", 3)
@unittest.skipIf(torch is None, "PyTorch is not installed")
class TestClipping(unittest.TestCase):
    def setUp(self):
        torch.manual_seed(3)

    def assert_as_one_by_one(self, model, inputs, losses=None):
        losses = losses or classes
        model(inputs)
        data = torch.utils.data.TensorDataset(inputs, torch.randint(0, 5, (len(inputs),)))
        batches = Batches(data, None, torch.device("cpu"))
        modes = {layer: layer.training for layer in model.modules()}
        clipped = ClippedSum(model, losses, batches, len(data))
        self.assertEqual(modes, {layer: layer.training for layer in model.modules()})
        # Without dropout, and by the fast path that PyTorch has for this.
        model.eval()
        parameters = [one for one in model.parameters() if one.requires_grad]
        each = []
        for record in range(len(data)):
            loss = losses(model, batches.join(batches.items([record]))).sum()
            found = torch.autograd.grad(loss, parameters, allow_unused=True)
            each.append([torch.zeros_like(one) if one_found is None else one_found for one, one_found in zip(parameters, found)])
        norms = [torch.cat([one.flatten() for one in gradients]).double().norm().item() for gradients in each]
        norm = float(numpy.median(norms))
        totals = totals_for(parameters)
        within = clipped.add(numpy.arange(len(data)), 256, [0] * len(parameters), [norm], totals)
        self.assertAlmostEqual(within, (len(data) + 1) // 2, delta=1)
        for place, total in enumerate(totals):
            expected = sum(gradients[place].double() * min(1, norm / own) for gradients, own in zip(each, norms))
            self.assertLess((total - expected).norm().item(), 1e-5 * norm)
        self.assert_means_as_one_by_one(clipped, batches, each)
        return clipped

    def assert_means_as_one_by_one(self, clipped, batches, each):
        """With three of a person's rows, in shared passes and in passes of their own, clipped as a whole and by parameter."""
        persons = Persons(OWNERS, RECORDS)
        persons.begin(3, is_steady=False)
        # Reuses what `clipped` has found out about the model, which takes far longer than the sums.
        by_person = object.__new__(ClippedMeans)
        vars(by_person).update(vars(clipped), _person_batches=PersonBatches(batches, persons))
        everyone, places = numpy.arange(len(persons)), range(len(each[0]))
        means = [[torch.stack([each[row][place] for row in persons.rows_of(one)]).double().mean(0) for place in places] for one in everyone[:, None]]
        squares = numpy.array([[one.square().sum().item() for one in mean] for mean in means])
        for size, groups in [(256, [0] * len(places)), (2, [place % 2 for place in places])]:
            norms = numpy.sqrt(squares @ numpy.eye(max(groups) + 1)[groups])
            limits = numpy.median(norms, 0)
            totals = totals_for(each[0])
            with mock.patch.object(by_person, "_mean_alone", wraps=by_person._mean_alone) as alone:
                within = by_person.add(everyone, size, groups, limits.tolist(), totals)
            # A fault in a shared pass would otherwise hide behind the fallback.
            self.assertEqual(alone.call_count, len(persons) if clipped._most == 1 else int(size == 2))
            self.assertEqual(within, (norms <= limits).all(1).sum())
            for place, (total, group) in enumerate(zip(totals, groups)):
                expected = sum(mean[place] * min(1, limits[group] / own[group]) for mean, own in zip(means, norms))
                self.assertLess((total - expected).norm().item(), 1e-5 * numpy.linalg.norm(limits))
        self.assertEqual(batches.failed.indices, set())

    def test_sums_are_those_of_one_record_at_a_time(self):
        for name, model, inputs in layers():
            with self.subTest(name), warnings.catch_warnings():
                warnings.simplefilter("error")
                warnings.filterwarnings("ignore", "Lazy modules|Using padding='same'")
                self.assert_as_one_by_one(model, inputs)
        with self.subTest("a table that reads and writes"), warnings.catch_warnings():
            warnings.simplefilter("error")
            self.assert_as_one_by_one(language_model(), words(11, RECORDS), next_words)

    def test_takes_copies_where_it_does_not_know_a_layer(self):
        scaled = Module(lambda model, values: (1 + model.scale) * values, scale=nn.Parameter(torch.randn(8)))
        with self.assertWarnsRegex(UserWarning, r"sequence \(Module\).* 8 numbers"):
            self.assert_as_one_by_one(summed(scaled), images(7, 8))

    def test_takes_records_alone_where_nothing_else_works(self):
        with self.assertWarnsRegex(UserWarning, "one by one"):
            self.assert_as_one_by_one(summed(nn.LSTM(8, 9, proj_size=8, batch_first=True)), images(7, 8))

    def test_refuses_what_mixes_records(self):
        centred = Module(lambda model, values: model.head(values - values.mean(0)), head=nn.Linear(6, 5))
        for model, reason in [(chain(nn.Linear(6, 4), nn.BatchNorm1d(4)), "GroupNorm"), (centred, "other records")]:
            with self.assertRaisesRegex(RecordsMix, reason):
                self.assert_as_one_by_one(model, images(6))

    def test_tries_what_layers_do_only_while_they_train(self):
        def centred(model, values):
            return model.head(values - values.mean(0) if model.training else values)

        def again(reentrant):
            def forward(model, values):
                if not model.training:
                    return model.head(model.layer(values).tanh())
                values = values.clone().requires_grad_()
                return model.head(checkpoint(lambda inputs: model.layer(inputs).tanh(), values, use_reentrant=reentrant))

            return Module(forward, layer=nn.Linear(6, 6), head=nn.Linear(6, 5))

        for model, reason in [(Module(centred, head=nn.Linear(6, 5)), "other records"), (again(True), "use_reentrant=False")]:
            with self.assertRaisesRegex(RecordsMix, reason):
                self.assert_as_one_by_one(model, images(6))
        with self.assertWarnsRegex(UserWarning, "one by one"):
            self.assert_as_one_by_one(again(False), images(6))

    def test_half_precision_is_clipped_as_exactly_and_not_one_by_one(self):
        model, inputs = nn.Sequential(nn.Linear(6, 64), nn.Tanh(), nn.Linear(64, 5)).bfloat16(), images(6).bfloat16()
        data = torch.utils.data.TensorDataset(inputs[:1].expand(300, -1), torch.zeros(300, dtype=torch.long))
        parameters = list(model.parameters())
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            clipped = ClippedSum(model, classes, Batches(data, None, torch.device("cpu")), len(data))
        sums = [totals_for(parameters), totals_for(parameters)]
        for count, totals in zip((299, 300), sums):
            clipped.add(numpy.arange(count), 512, [0] * len(parameters), [1e-3], totals)
        moved = torch.cat([(one - other).flatten() for one, other in zip(*sums)]).norm().item()
        self.assertAlmostEqual(moved, 1e-3, delta=1e-6)

    def test_wants_a_loss_for_each_record(self):
        with self.assertRaisesRegex(TypeError, "reduction"):
            self.assert_as_one_by_one(chain(nn.Linear(6, 4)), images(6), lambda model, batch: functional.cross_entropy(model(batch[0]), batch[1]))

    def test_leaves_out_a_record_whose_gradient_is_not_finite(self):
        model, inputs = chain(nn.Linear(6, 4)), images(6)
        model(inputs)
        labels = torch.randint(0, 5, (RECORDS,))
        sums = []
        for chosen in (inputs, torch.cat([inputs[:8], torch.full((1, 6), torch.inf)])):
            data = torch.utils.data.TensorDataset(chosen, labels)
            clipped = ClippedSum(model, classes, Batches(data, None, torch.device("cpu")), 8)
            sums.append(totals_for(list(model.parameters())))
            clipped.add(numpy.arange(8 if len(sums) == 1 else 9), 256, [0] * 4, [0.5], sums[-1])
        for one, other in zip(*sums):
            torch.testing.assert_close(one, other)


if __name__ == "__main__":
    unittest.main()
