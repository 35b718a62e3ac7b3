"""Records keep their digests from one start to the next, however their dataset augments them."""

import random
import secrets
import unittest
from pathlib import Path
from unittest import mock

import numpy
from althing_node.trainer import digest

try:
    import torch
    from althing_node.torch import training
    from althing_node.torch.digests import record_hashes
except ImportError:
    torch = None

COUNT = 12


class Jittered:
    def __init__(self, draw, values=range(COUNT)):
        self.draw, self.values = draw, list(values)

    def __len__(self):
        return len(self.values)

    def __getitem__(self, index):
        return torch.tensor([self.values[index] + float(self.draw())]), index % 2


def build_draw():
    """Draws from unseeded generators of every kind, which only a closure holds."""
    held = {"python": [random.Random()], "legacy": numpy.random.RandomState(), "torch": (torch.Generator(),)}
    modern = [numpy.random.default_rng(), numpy.random.Generator(numpy.random.Philox())]
    held["torch"][0].seed()

    def draw():
        values = [held["python"][0].gauss(0, 1), held["legacy"].normal(), torch.rand(1, generator=held["torch"][0])]
        return sum(values) + sum(one.normal() for one in modern) + random.random()

    return draw


def losses(model, batch):
    return torch.nn.functional.cross_entropy(model(batch[0]), batch[1], reduction="none")


@unittest.skipIf(torch is None, "PyTorch is not installed")
@mock.patch("althing_node.torch.independence.MAX_SAMPLES", 3)
class TestRecordIdentity(unittest.TestCase):
    def test_held_generators_change_no_digest_and_stay_random(self):
        first, second = Jittered(build_draw()), Jittered(build_draw())
        second[0]
        digests, _ = record_hashes(first)
        self.assertEqual(digests, record_hashes(second)[0])
        self.assertEqual(len(set(digests)), COUNT)
        self.assertNotEqual(first[0][0], second[0][0])

    def test_a_generator_that_one_record_uses_is_fixed_too(self):
        def build():
            draws = numpy.random.RandomState()
            records = Jittered(lambda: 0, range(100))
            return torch.utils.data.ConcatDataset([records, Jittered(draws.normal, [7]), records])

        self.assertEqual(record_hashes(build()), record_hashes(build()))

    def test_digests_from_global_generators_are_those_of_earlier_releases(self):
        digests, _ = record_hashes(Jittered(random.random))
        values = [numpy.float32(index + random.Random(index).random()) for index in range(COUNT)]
        self.assertEqual(list(digests), [digest(one.tobytes(), b"%d" % (at % 2)) for at, one in enumerate(values)])
        self.assertIsNone(digests.former)

    def test_a_seeded_generator_also_gives_the_digests_of_earlier_releases(self):
        digests, _ = record_hashes(Jittered(random.Random(5).random))
        draws = random.Random(5)
        values = [numpy.float32(index + draws.random()) for index in range(COUNT)]
        self.assertEqual(
            list(digests.former), [digest(one.tobytes(), b"%d" % (at % 2)) for at, one in enumerate(values)]
        )

    def test_steady_sums_repeat_and_others_do_not(self):
        trained = training.TorchModel(torch.nn.Linear(1, 2), Jittered(build_draw()), losses)
        sums = []
        for is_steady in (True, False, True):
            trained.steady(is_steady)
            sums.append(trained.gradient_sum(numpy.arange(COUNT)).tolist())
        self.assertEqual(sums[0], sums[2])
        self.assertNotEqual(sums[0], sums[1])

    def test_records_that_cannot_repeat_need_names(self):
        def attach(draw, **options):
            with mock.patch.object(training, "serve") as serve:
                training.train("jittered", torch.nn.Linear(1, 2), Jittered(draw), losses, **options)
            return serve.call_args.args[2]

        names = [Path(f"scan-{index}.nii") for index in range(COUNT)]
        with self.assertWarnsRegex(UserWarning, "differs each time.*`ids=`"):
            self.assertEqual(len(attach(lambda: numpy.random.default_rng().normal())), COUNT)
        digests = attach(lambda: numpy.random.default_rng().normal(), ids=names)
        self.assertEqual(list(digests), [digest(b"althing/record-id/1", str(name).encode()) for name in names])

    def test_invalid_names_are_refused(self):
        records = Jittered(secrets.SystemRandom().random, range(3))
        for ids, error in [
            (["a", "b"], "one name for each of the 3"),
            ("abc", "one name for each"),
            ({"a", "b", "c"}, "one name for each"),
            (["a", None, "c"], "no name at index 1"),
            (["a", "b", float("nan")], "no name at index 2"),
            ([7, "b", "7"], "same name at indices 0 and 2"),
        ]:
            with self.subTest(ids), self.assertRaisesRegex(ValueError, error):
                record_hashes(records, ids)

    def test_a_text_that_quotes_an_address_has_the_digest_of_earlier_releases(self):
        text = numpy.str_("segmentation fault at 0x7f00")
        self.assertEqual(list(record_hashes([text])[0]), [digest(repr(text).encode())])

    def test_an_image_is_known_by_its_pixels(self):
        try:
            from PIL import Image
        except ImportError:
            self.skipTest("Pillow is not installed")
        starts = [[{"image": Image.new("L", (2, 2), shade)} for shade in range(3)] for _ in range(2)]
        self.assertEqual(record_hashes(starts[0]), record_hashes(starts[1]))
        self.assertEqual(len(set(record_hashes(starts[0])[0])), 3)
