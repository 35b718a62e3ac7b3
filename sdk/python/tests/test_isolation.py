"""A failing record counts as zero by itself, in any model."""

import sys
import unittest

import numpy
from althing_node.answers import Answers
from althing_node.isolation import FailedRecords

SECRET = "Jane Doe"


class Numbers:
    """A record's gradient is its index. Records in `bad` raise, those in `bad_in_loop` only in `update`."""

    layout = [("weights", [1])]

    def __init__(self, bad=(), bad_in_loop=()):
        self.bad, self.bad_in_loop = list(bad), list(bad_in_loop)
        self.weights, self.loops = numpy.zeros(1), 0

    def read(self):
        return self.weights

    def write(self, parameters):
        self.weights = parameters.astype(float)

    def gradient_sum(self, records):
        if numpy.isin(records, self.bad).any():
            raise ValueError(SECRET)
        return numpy.array([records.sum()], float)

    def clipped_sum(self, records, norm):
        return self.gradient_sum(records), len(records)

    def update(self, records, epochs, batch, learning_rate):
        self.loops += 1
        for record in records:
            self.weights -= epochs * self.gradient_sum(numpy.array([record]))
            if record in self.bad_in_loop:
                raise ValueError(SECRET)
        return epochs * len(records)

    def evaluate(self, records, bound):
        return float(self.gradient_sum(records)[0]), len(records)


def ask(answers, kind, records=range(10), **more):
    facts = {"kind": kind, "norm": 1, "bound": 1, "epochs": 2, "batch": 1, "learningRate": 1, **more}
    said, arrays = answers.answer(facts, {"parameters": numpy.ones(1, numpy.float32), "records": numpy.array(records)})
    return {**said, **{name: values.tolist() for name, values in arrays.items()}}


class TestIsolation(unittest.TestCase):
    def test_other_records_count_in_every_kind_of_request_and_the_log_quotes_none(self):
        answers = Answers(Numbers(bad=[3]))
        with self.assertLogs("althing_node", "WARNING") as logged:
            self.assertEqual(ask(answers, "clippedSum"), {"values": [42], "within": 9, "failed": 1})
            self.assertEqual(ask(answers, "gradientSum"), {"values": [42], "failed": 1})
            self.assertEqual(ask(answers, "evaluate"), {"lossSum": 42, "correct": 9, "failed": 1})
            self.assertEqual(ask(answers, "update"), {"values": [-84], "steps": 18, "failed": 1})
        self.assertEqual(len(logged.output), 1)
        self.assertRegex(logged.output[0], r"index 3 \(ValueError at .*test_isolation.py:\d+\)")
        self.assertNotIn(SECRET, "".join(logged.output))

    def test_goes_on_when_all_records_of_a_private_request_fail(self):
        answers = Answers(Numbers(bad=range(10)))
        for kind in ("clippedSum", "gradientSum", "update"):
            with self.assertLogs("althing_node", "ERROR"):
                self.assertEqual(ask(answers, kind, private=True)["values"], [0])
        # An evaluation is private unless its request says otherwise.
        for facts in ({"private": True}, {}):
            with self.assertLogs("althing_node", "ERROR"):
                self.assertEqual(ask(answers, "evaluate", **facts), {"lossSum": 0, "correct": 0, "failed": 10})

    def test_raises_the_error_of_a_loop_that_has_worked_before_and_does_not_run_it_again(self):
        model = Numbers()
        answers = Answers(model)
        ask(answers, "update")
        model.bad_in_loop = [7]
        with self.assertRaisesRegex(ValueError, SECRET):
            ask(answers, "update")
        self.assertEqual(model.loops, 2)

    def test_warns_of_a_loop_that_changes_nothing(self):
        model = Numbers()
        with self.assertNoLogs("althing_node"):
            ask(Answers(model), "update")
        model.update = lambda records, *_: len(records)
        with self.assertLogs("althing_node") as logged:
            ask(Answers(model), "update")
        self.assertIn("changed no parameter", logged.output[0])

    def test_runs_a_loop_once_a_round_when_it_is_known_that_records_fail(self):
        model = Numbers(bad=[3])
        answers = Answers(model)
        with self.assertLogs("althing_node"):
            self.assertEqual([ask(answers, "update")["values"] for _ in range(3)], [[-84]] * 3)
        self.assertEqual(model.loops, 4)

    def test_a_private_loop_that_fails_changes_nothing_and_logs_its_frames(self):
        model = Numbers(bad_in_loop=[7])
        with self.assertLogs("althing_node", "ERROR") as logged:
            self.assertEqual(ask(Answers(model), "update", private=True), {"values": [0], "steps": 0, "failed": 10})
        self.assertEqual(model.loops, 1)
        self.assertRegex(logged.output[0], r"(?s)in update.*ValueError$")
        self.assertNotIn(SECRET, "".join(logged.output))

    def test_raises_without_privacy_when_records_that_have_worked_fail(self):
        for kind in ("gradientSum", "evaluate", "update"):
            model = Numbers()
            answers = Answers(model)
            ask(answers, kind, private=False)
            model.bad = range(10)
            with self.assertRaisesRegex(ValueError, SECRET):
                ask(answers, kind, private=False)

    def test_a_batch_of_only_failing_records_counts_as_zero_if_others_work(self):
        answers = Answers(Numbers(bad=[3]))
        with self.assertLogs("althing_node", "ERROR"):
            with self.assertRaises(ValueError):
                ask(answers, "gradientSum", [3])
            ask(answers, "gradientSum", [2])
            self.assertEqual(ask(answers, "gradientSum", [3]), {"values": [0], "failed": 1})

    def test_refuses_a_model_that_fails_on_every_record_before_it_attaches(self):
        self.assertIsNone(Answers(Numbers(bad=range(900))).try_out(1000))
        with self.assertRaises(ValueError):
            Answers(Numbers(bad=range(1000))).try_out(1000)
        model = Numbers()
        model.clipped_sum = lambda records, norm: (numpy.array([numpy.nan]), 0)
        self.assertIn("fails for every record", Answers(model).try_out(1000))

    def test_bisection_takes_few_calls(self):
        for bad, max_calls in (([], 1), ([700], 21), ([1, 500, 1000], 61), (range(1024), 2047)):
            calls, failed = [], FailedRecords()
            model = Numbers(bad)
            total = sum(failed.bisect(numpy.arange(1024), lambda part: calls.append(part) or model.gradient_sum(part)[0]))
            self.assertEqual((total, failed.indices), (sum(range(1024)) - sum(bad), set(bad)))
            self.assertLessEqual(len(calls), max_calls)

    def test_an_exit_by_a_record_is_a_failure_and_one_by_a_signal_is_not(self):
        self.assertEqual(list(FailedRecords().bisect(numpy.arange(2), lambda part: sys.exit() if 0 in part else 1)), [1])
        signals = [SystemExit()]

        def interrupted(part):
            if signals:
                raise signals.pop()

        with self.assertRaises(SystemExit):
            list(FailedRecords().bisect(numpy.arange(2), interrupted))

    def test_ends_when_a_record_has_broken_the_device(self):
        with self.assertRaises(ZeroDivisionError):
            list(FailedRecords(lambda: 1 / 0).bisect(numpy.arange(4), Numbers([1]).gradient_sum))


if __name__ == "__main__":
    unittest.main()
