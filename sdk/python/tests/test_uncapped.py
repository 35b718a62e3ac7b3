"""Evaluations for a job without noise."""

import json
import math
import unittest

import numpy
from althing_node.answers import Answers
from althing_node.persons import persons_in

try:
    import torch
    from althing_node.torch.training import TorchModel

    torch.set_num_threads(1)
except ImportError:
    torch = None

NO_CAP = 2.0**120


def evaluate(model, count, persons=None, **facts):
    request = {"kind": "evaluate", "private": False, "uncapped": True, "bound": NO_CAP, **facts}
    arrays = {"parameters": model.read(), "records": numpy.arange(count, dtype=numpy.uint32)}
    said, _ = Answers(model, persons).answer(request, arrays)
    return json.loads(json.dumps(said, allow_nan=False))


class Plain:
    """Each record has a given loss, or fails if that is None. There is no accuracy."""

    layout = (("weight", [1]),)

    def __init__(self, values):
        self.values = values
        self.metrics = {"value": lambda record: values[record]}

    def read(self):
        return numpy.zeros(1, numpy.float32)

    def write(self, parameters):
        pass

    def evaluate(self, records, bound):
        return sum(min(self.values[record], bound) for record in records), None


METRICS = [{"name": "value", "low": 0, "high": 1}]


class TestPlainModel(unittest.TestCase):
    def test_clamps_nothing_and_leaves_out_failing_records(self):
        expected = {"evaluated": 2, "lossSum": 1e12 - 3, "correct": 0, "failed": 1}
        named = {"count:value": 2, "total:value": 1e12 - 3, "squares:value": 1e24}
        self.assertEqual(evaluate(Plain([1e12, None, -3]), 3, metrics=METRICS), expected | named)

    def test_marks_a_loss_of_zero_as_measured_once_it_has_had_another(self):
        model = Plain([0])
        answers = Answers(model, None)
        request = {"kind": "evaluate", "private": False, "uncapped": True, "bound": NO_CAP}
        arrays = {"parameters": model.read(), "records": numpy.zeros(1, numpy.uint32)}
        marks = []
        for loss in (0, 2, 0):
            model.values = [loss]
            marks.append([key for key in answers.answer(request, dict(arrays))[0] if key.startswith("measured:")])
        self.assertEqual(marks, [[], [], ["measured:lossSum"]])

    def test_reports_a_sum_that_is_not_finite_as_the_bound(self):
        for value in (math.nan, math.inf, -math.inf):
            said = evaluate(Plain([1, value]), 2, metrics=METRICS)
            self.assertEqual([said["lossSum"], said["total:value"], said["evaluated"]], [NO_CAP, NO_CAP, 2])

    def test_says_with_noise_that_it_has_no_score(self):
        said = evaluate(Plain([100, 1]), 2, uncapped=False, bound=8)
        self.assertEqual(said, {"lossSum": 9, "correct": 0, "scoreKind": "none"})


@unittest.skipIf(torch is None, "PyTorch is not installed")
class TestTorchModel(unittest.TestCase):
    def adapt(self, values, persons=None, **options):
        records = torch.utils.data.TensorDataset(torch.ones(len(values), 1), torch.tensor(values).double())
        grouped = persons_in(records, persons)

        def losses(model, batch):
            return 0 * model(batch[0])[:, 0] + batch[1]

        return TorchModel(torch.nn.Linear(1, 1), records, losses, persons=grouped, **options), grouped

    def test_sums_losses_of_any_scale(self):
        for scale in (1e-6, 1e12, -50):
            said = evaluate(self.adapt([scale, 3 * scale])[0], 2)
            self.assertAlmostEqual(said["lossSum"] / scale, 4, 5)
            self.assertAlmostEqual(said["lossSquares"] / scale**2, 10, 5)
            self.assertEqual((said["evaluated"], said["scoreKind"]), (2, "none"))

    def test_reports_a_loss_that_is_not_finite(self):
        self.assertEqual(evaluate(self.adapt([1, 2, 3, math.nan])[0], 4)["lossSum"], NO_CAP)

    def test_says_what_the_score_measures(self):
        graded = evaluate(self.adapt([1, 3], correct=lambda _, batch: 1 - batch[1])[0], 2)
        self.assertEqual((graded["scoreKind"], graded["correct"]), ("graded", -2))
        hits = evaluate(self.adapt([1, 3], correct=lambda _, batch: batch[1] < 2)[0], 2)
        self.assertEqual((hits["scoreKind"], hits["correct"]), ("hits", 1))

    def test_counts_each_person_with_their_mean(self):
        model, persons = self.adapt([10, 30, -4], ["a", "a", "b"])
        said = evaluate(model, 2, persons, rowsPerPerson=2)
        self.assertEqual((said["lossSum"], said["lossSquares"], said["evaluated"]), (16, 416, 2))
