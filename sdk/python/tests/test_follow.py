"""What `follow` shows of a noisy learning curve."""

from __future__ import annotations

import contextlib
import copy
import io
import unittest
from typing import Any
from unittest import mock

import althing_node as althing
from althing_node.smoothing import smoothed


def curve(name: str, values: list[float], reach: float) -> list[dict[str, Any]]:
    common = {"survivors": ["a"], "epsilonSpent": 1}
    return [
        {**common, "round": at, name: value, f"{name}Interval": [value - reach, value + reach]}
        for at, value in enumerate(values)
    ]


class FollowTest(unittest.TestCase):
    def test_leads_with_discrimination_and_calibration_for_a_rare_outcome(self) -> None:
        final = {"round": 0, "survivors": ["a"], "epsilonSpent": 1, "accuracy": 0.96, "majorityAccuracy": 0.96}
        final |= {"auc": 0.8, "meanPredicted": 0.05, "observedRate": 0.04}
        job = {"id": "3f2a", "name": "deaths", "state": "completed", "promise": {}, "history": []}
        node = mock.Mock(**{"job.show.return_value": {**job, "finalEvaluation": final}})
        with contextlib.redirect_stdout(io.StringIO()) as printed:
            althing.follow(node, "3f2a")
        self.assertIn("organizations, AUC 0.8, mean predicted 0.05, observed 0.04, epsilon 1\n", printed.getvalue())

    def test_leaves_out_the_loss_of_capped_errors(self) -> None:
        final = {"round": 0, "survivors": ["a"], "epsilonSpent": 1, "evaluationLoss": 0.1, "meanError": 12}
        job = {"id": "3f2a", "name": "costs", "state": "completed", "promise": {}, "history": []}
        node = mock.Mock(**{"job.show.return_value": {**job, "finalEvaluation": {**final, "errorCap": 64}}})
        with contextlib.redirect_stdout(io.StringIO()) as printed:
            althing.follow(node, "3f2a")
        self.assertIn("1 organizations, off by 12, epsilon 1, errors capped at 64", printed.getvalue())

    def test_shows_noisy_rounds_as_means_and_returns_their_own_figures(self) -> None:
        history = curve("accuracy", [0.68, 1, 0.84, 0.8], 0.2)
        job = {"id": "3f2a", "name": "visits", "state": "completed", "promise": {}, "history": history}
        node = mock.Mock(**{"job.show.return_value": copy.deepcopy(job)})
        with contextlib.redirect_stdout(io.StringIO()) as printed:
            self.assertEqual(althing.follow(node, "3f2a"), job)
        self.assertEqual(
            [line.split("organizations, ")[1] for line in printed.getvalue().splitlines()[:4]],
            [
                "metrics too noisy to show, epsilon 1",
                "metrics too noisy to show, epsilon 1",
                "accuracy 0.84 (0.72 to 0.96), epsilon 1, mean of 3 evaluations",
                "accuracy 0.88 (0.76 to 1.00), epsilon 1, mean of 3 evaluations",
            ],
        )

    def test_prints_each_state_once(self) -> None:
        states = ["running", "running", "running", "completed"]
        jobs = [{"id": "3f2a", "name": "visits", "state": state, "history": []} for state in states]
        events = iter([mock.Mock(type="job.round")] * 3)
        node = mock.Mock(**{"job.show.side_effect": jobs, "events.return_value": events})
        with contextlib.redirect_stdout(io.StringIO()) as printed:
            althing.follow(node, "3f2a")
        self.assertEqual(printed.getvalue().splitlines(), ["visits: running", "visits: completed"])

    def test_judges_a_mean_error_by_its_size(self) -> None:
        self.assertEqual(smoothed(curve("meanError", [40, 50], 10)), curve("meanError", [40, 50], 10))
        first, second = smoothed(curve("meanError", [30, 34], 10))
        self.assertEqual((first["tooNoisy"], second["meanError"], second["smoothedPoints"]), (True, 32, 2))
