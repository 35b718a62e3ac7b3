"""No random number of a private request follows a known seed and a record's position."""

import gc
import itertools
import pickle
import random
import unittest
import warnings
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import numpy
from althing_node.answers import Answers
from althing_node.generators import seed_generator
from numpy.random import default_rng

try:
    import torch
    from althing_node.torch.training import TorchModel
    from torch import nn
except ImportError:
    torch = None

ROWS = 12
RARE = 2


class Drawing:
    """A model whose gradient and loss of a record are `draw(records)`, from 0 to 1."""

    layout = (("weights", [1]),)

    def __init__(self, draw):
        self.draw = draw

    def read(self):
        return numpy.zeros(1)

    def write(self, parameters):
        pass

    def clipped_sum(self, records, norm):
        return self.gradient_sum(records), 0

    def gradient_sum(self, records):
        return numpy.array([numpy.sum(self.draw(records))], float)

    def evaluate(self, records, bound):
        return self.gradient_sum(records)[0], 0


def ask(model, kind="clippedSum", **more):
    facts = {"kind": kind, "norm": 1, "bound": 9, **more}
    said, arrays = Answers(model).answer(facts, {"parameters": model.read(), "records": numpy.arange(ROWS)})
    return numpy.array(arrays.get("values", said.get("lossSum")))


def each(draw):
    return lambda records: [draw(int(record)) for record in records]


def seeded(seed, draw):
    return lambda index: (seed(index), draw())[1]


def rarely(draw):
    return lambda index: draw(index) if index == RARE else 0


SEEDED_DRAWS = (
    seeded(random.seed, random.random),
    seeded(numpy.random.seed, numpy.random.random),
    lambda index: random.Random(index).random(),
    lambda index: random.Random(f"{index}" * 5000).random(),
    lambda index: default_rng([7, index]).random(),
    lambda index: numpy.random.RandomState(seed=index).random(),
    lambda index: numpy.random.Generator(numpy.random.PCG64(index)).random(),
    lambda index: numpy.random.Generator(numpy.random.Philox(key=index)).random(),
    lambda index: numpy.random.Generator(numpy.random.Philox(key=7, counter=index)).random(),
)


class TestPlainTrainers(unittest.TestCase):
    def assert_fresh(self, build):
        for kind in ("clippedSum", "evaluate"):
            self.assertNotEqual(ask(Drawing(build()), kind), ask(Drawing(build()), kind))

    def test_global_generators_are_reseeded(self):
        for module in (random, numpy.random):
            self.assert_fresh(lambda module=module: (module.seed(0), each(lambda _: module.random()))[1])

    def test_the_global_generator_is_reseeded_after_the_collector_is_frozen(self):
        gc.freeze()
        self.addCleanup(gc.unfreeze)
        self.assert_fresh(lambda: (random.seed(0), each(lambda _: random.random()))[1])

    def test_generators_of_the_script_are_reseeded(self):
        for create in (random.Random, numpy.random.RandomState, default_rng):
            self.assert_fresh(lambda create=create: each(lambda _, own=create(0): own.random()))  # noqa: B008

    def test_a_generator_that_the_first_step_creates_is_reseeded(self):
        def build():
            held = []
            return each(lambda _: (held or held.append(default_rng(0)) or held)[0].random())

        self.assert_fresh(build)

    def test_a_seed_that_follows_the_index_is_replaced(self):
        for draw in SEEDED_DRAWS:
            with self.assertWarnsRegex(UserWarning, "sets a seed"):
                self.assert_fresh(lambda draw=draw: each(draw))

    def test_seeds_work_again_after_a_request(self):
        before = [draw(5) for draw in SEEDED_DRAWS]
        with self.assertWarns(UserWarning):
            ask(Drawing(each(SEEDED_DRAWS[0])))
        self.assertEqual([draw(5) for draw in SEEDED_DRAWS], before)

    def test_a_script_without_seeds_is_not_warned_and_keeps_its_batch(self):
        def draw(records):
            sizes.append(len(records))
            return [default_rng().random(), random.Random().random(), numpy.random.RandomState().random()]

        sizes = []
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            ask(Drawing(draw))
        self.assertEqual(sizes, [ROWS])

    def test_a_seed_of_a_rare_record_is_replaced(self):
        for draw in SEEDED_DRAWS:
            self.assert_fresh(lambda draw=draw: each(rarely(draw)))

    def test_a_seed_in_every_hundredth_call_is_replaced(self):
        def build():
            calls = itertools.count(1)
            return lambda _: sum(default_rng(call).random() for call in [next(calls)] if call % 100 == 0)

        def total(answers):
            request = {"parameters": numpy.zeros(1), "records": numpy.arange(ROWS)}
            return sum(answers.answer({"kind": "evaluate", "bound": 9}, {**request})[0]["lossSum"] for _ in range(10))

        self.assertNotEqual(*(total(Answers(Drawing(each(build())))) for _ in range(2)))

    def test_a_seed_in_a_thread_pool_is_replaced(self):
        with ThreadPoolExecutor(1) as pool:
            pool.submit(int).result()
            for draw in SEEDED_DRAWS:
                self.assert_fresh(lambda draw=draw: lambda records: list(pool.map(draw, records.tolist())))

    def test_another_trainer_in_this_process_keeps_its_seeds(self):
        with ThreadPoolExecutor(1) as other:
            other.submit(Answers, Drawing(None)).result()
            found = ask(Drawing(lambda _: other.submit(lambda: default_rng(3).random()).result()))
        self.assertEqual(found, default_rng(3).random())

    def test_a_seed_in_a_personal_step_is_replaced(self):
        model = Drawing(each(lambda index: default_rng(index).random()))
        self.assertNotEqual(*(ask(model, "gradientSum", private=True) for _ in range(2)))

    def test_a_generator_that_a_check_creates_between_steps_is_reseeded(self):
        def last_sum():
            held = {}
            answers = Answers(Drawing(lambda records: [one.random() for one in held.values()]))
            for facts in ({}, {"steady": True}, {}):
                if facts:
                    held["own"] = default_rng(0)
                request = {"parameters": numpy.zeros(1), "records": numpy.arange(ROWS)}
                _, arrays = answers.answer({"kind": "clippedSum", "norm": 1, **facts}, request)
            return arrays["values"]

        self.assertNotEqual(last_sum(), last_sum())

    def test_a_seed_that_is_given_to_an_existing_generator_is_replaced(self):
        def draw(generator, index):
            generator.seed(index)
            return generator.random()

        held = numpy.random.RandomState(0)
        for one in (
            lambda index: draw(held, index),
            lambda index: draw(numpy.random.RandomState(), index),
            seeded(numpy.random.seed, numpy.random.random),
        ):
            self.assert_fresh(lambda one=one: each(one))
        self.assertEqual(draw(pickle.loads(pickle.dumps(held)), 5), numpy.random.RandomState(5).random())

    @unittest.skipUnless(hasattr(numpy.random.Generator, "spawn"), "NumPy is older than 1.25")
    def test_spawned_generators_are_fresh(self):
        self.assert_fresh(lambda: each(lambda _, own=default_rng(0): own.spawn(1)[0].random()))  # noqa: B008

    def test_a_constant_seed_does_not_reach_the_next_record(self):
        def draw(_):
            drawn.append(numpy.random.randn())
            numpy.random.seed(3)
            return numpy.random.randn()

        drawn = []
        with self.assertWarnsRegex(UserWarning, "one by one"):
            ask(Drawing(each(draw)))
        self.assertEqual(len(set(drawn[-ROWS:])), ROWS)

    def test_a_seed_that_follows_a_counter_is_replaced(self):
        def build():
            steps = itertools.count()
            return lambda records: default_rng(next(steps)).random(len(records))

        with self.assertWarnsRegex(UserWarning, "sets a seed"):
            self.assert_fresh(build)

    def test_equal_seeds_still_give_equal_numbers(self):
        model = Drawing(each(lambda index: default_rng(index).random() - default_rng(index).random()))
        with self.assertWarns(UserWarning):
            self.assertEqual(ask(model), 0)

    def test_one_record_does_not_decide_whether_the_others_keep_their_seed(self):
        def known(labels):
            draw = each(lambda index: default_rng(labels[index]).random() == first)
            return ask(Drawing(draw)).item()

        first = default_rng(0).random()
        self.assertEqual([known([0] * ROWS), known([1] + [0] * (ROWS - 1))], [0, 0])

    def test_records_with_equal_seeds_share_no_numbers(self):
        def draw(seed):
            drawn.append(default_rng(seed).random())
            return 0

        drawn = []
        for seed_of in (lambda index: 3, lambda index: index // 2):
            ask(Drawing(each(lambda index, seed_of=seed_of: draw(seed_of(index)))))
            self.assertEqual(len(set(drawn[-ROWS:])), ROWS)

    def test_records_with_different_seeds_keep_their_batch(self):
        def draw(records):
            sizes.append(len(records))
            return [(random.seed(index), numpy.random.seed(index), 0)[2] for index in records.tolist()]

        sizes = []
        ask(Drawing(draw))
        self.assertEqual(sizes, [ROWS])

    def test_a_job_without_record_level_privacy_keeps_the_scripts_seed(self):
        for kind, facts in (
            ("gradientSum", {}),
            ("evaluate", {"private": False}),
            ("evaluate", {"private": True, "keepsSeeds": True}),
        ):
            numpy.random.seed(0)
            found = ask(Drawing(lambda records: numpy.random.random(len(records))), kind, **facts)
            numpy.testing.assert_allclose(found, numpy.random.RandomState(0).random(ROWS).sum())


@unittest.skipIf(torch is None, "PyTorch is not installed")
@mock.patch("althing_node.torch.independence.MAX_SAMPLES", 3)
class TestTorch(unittest.TestCase):
    def setUp(self):
        quiet = warnings.catch_warnings()
        quiet.__enter__()
        self.addCleanup(quiet.__exit__)
        warnings.simplefilter("ignore")

    def trained(self, dropout=0.0, before_batch=lambda: None, noise=lambda index: 0):
        torch.manual_seed(0)
        inputs, labels = torch.randn(ROWS, 6), torch.arange(ROWS) % 2
        model = nn.Sequential(nn.Linear(6, 16), nn.Dropout(dropout), nn.Linear(16, 2))

        class Records:
            def __len__(self):
                return len(inputs)

            def __getitem__(self, index):
                return inputs[index] + noise(index), labels[index]

        def losses(model, batch):
            before_batch()
            return nn.functional.cross_entropy(model(batch[0]), batch[1], reduction="none")

        return TorchModel(model, Records(), losses)

    def assert_fresh(self, build, kind="clippedSum"):
        self.assertGreater(numpy.abs(ask(build(), kind) - ask(build(), kind)).max(), 1e-5)

    def test_dropout_is_fresh_after_a_seed(self):
        self.assert_fresh(lambda: self.trained(dropout=0.5))

    def test_augmentation_by_a_generator_of_the_script_is_fresh(self):
        def build():
            held = {"generator": torch.Generator().manual_seed(1)}
            return self.trained(noise=lambda _: torch.randn(6, **held))

        self.assert_fresh(build)

    def test_augmentation_that_is_seeded_by_the_index_is_fresh(self):
        def noise(index):
            return torch.randn(6, generator=torch.Generator().manual_seed(index))

        self.assert_fresh(lambda: self.trained(noise=noise), "evaluate")
        self.assert_fresh(lambda: self.trained(noise=seeded(torch.manual_seed, lambda: torch.randn(6))))

    def test_augmentation_that_is_seeded_rarely_or_in_a_thread_is_fresh(self):
        held = torch.Generator()
        with ThreadPoolExecutor(1) as pool:
            for noise in (
                lambda index: torch.randn(6, generator=torch.Generator().manual_seed(index)),
                lambda index: torch.randn(6, generator=held.manual_seed(index)),
                seeded(torch.manual_seed, lambda: torch.randn(6)),
            ):
                for varied in (rarely(noise), lambda index, noise=noise: pool.submit(noise, index).result()):
                    trained = self.trained(noise=varied)
                    self.assert_fresh(lambda trained=trained: trained)

    def test_a_model_whose_dropout_follows_a_seed_in_each_batch_is_refused(self):
        self.assertIn("other records", self.trained(dropout=0.5, before_batch=lambda: torch.manual_seed(5)).unclipped)

    def test_a_seed_for_each_step_is_replaced(self):
        def build():
            steps = itertools.count()
            return self.trained(dropout=0.5, before_batch=lambda: torch.manual_seed(next(steps)))

        self.assert_fresh(build)

    def test_the_generator_depends_on_more_than_the_32_bits_of_a_seed(self):
        def drawn(last):
            generator = torch.Generator()
            seed_generator(generator, bytes([1] * 31 + [last]))
            return torch.rand(10_000, generator=generator)

        self.assertTrue(torch.equal(drawn(0), drawn(0)))
        self.assertAlmostEqual((drawn(0) - drawn(1)).abs().mean().item(), 1 / 3, delta=0.02)
