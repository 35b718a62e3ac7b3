"""The result of a validation as warnings and as data frames."""

import json
import math
import unittest
from importlib.util import find_spec
from typing import Any
from unittest import mock

import althing_node as althing


def build_estimate(value: float) -> dict[str, Any]:
    return {"value": value, "interval": [value - 0.25, value + 0.25], "standardError": 0.125}


REPORT = {
    "task": "survival",
    "records": 90,
    "measures": {"concordance": build_estimate(0.75)},
    "calibration": [{"records": 90, "predicted": 0.25, "observed": build_estimate(0.5)}],
    "horizons": [{"time": 365, "measures": {"auc": build_estimate(0.5)}}],
    "groups": [{"name": "sex = male", "measures": {"concordance": build_estimate(0.25)}}],
}
VALIDATION = {
    **REPORT,
    "model": "3f2a-r1",
    "excluded": {"noLabel": 10},
    "warnings": [{"code": "evaluation.training_overlap", "message": "About 20 of the rows were in training."}],
    "notes": [],
}
COMPARISON = {
    "measures": {"concordance": {"model": 0.75, "other": 0.25, "gain": build_estimate(0.5)}},
    "horizons": [{"time": 365, "measures": {"auc": {"model": 0.5, "other": 0.5}}}],
    "verdict": "better",
}


class TestWarnings(unittest.TestCase):
    def test_issues_the_warnings_of_a_validation_at_the_call(self) -> None:
        node = althing.Node("unused", "token")
        fetching = mock.patch.object(node, "_fetch", return_value=json.dumps(VALIDATION).encode())
        with fetching, self.assertWarnsRegex(althing.AnswerWarning, "20 of the rows") as caught:
            node.model.validate(job="3f2a", path="/srv/new.csv")
        self.assertEqual((caught.warning.code, caught.filename), ("evaluation.training_overlap", __file__))


@unittest.skipIf(find_spec("pandas") is None, "pandas is not installed")
class TestFrames(unittest.TestCase):
    def test_has_a_row_for_each_measure_of_each_group_and_horizon(self) -> None:
        table = althing.frame(VALIDATION)
        self.assertEqual(
            table[["measure", "value", "low", "high"]].to_numpy().tolist(),
            [["concordance", 0.75, 0.5, 1], ["auc", 0.5, 0.25, 0.75], ["concordance", 0.25, 0, 0.5]],
        )
        self.assertEqual(table["group"].dropna().to_dict(), {2: "sex = male"})
        self.assertEqual(table["horizon"].dropna().to_dict(), {1: 365})
        self.assertEqual(table.attrs["excluded"], {"noLabel": 10})
        self.assertEqual(althing.frame(VALIDATION, "calibration")["observed.value"].tolist(), [0.5])

    def test_keeps_its_columns_without_any_measure(self) -> None:
        table = althing.frame({**VALIDATION, "measures": {}, "horizons": [], "groups": []})
        self.assertEqual(table["value"].tolist(), [])

    def test_gives_the_comparison_by_name(self) -> None:
        found = {**VALIDATION, "comparison": COMPARISON}
        self.assertTrue(althing.frame(found).equals(althing.frame(VALIDATION)))
        table = althing.frame(found, "comparison")
        self.assertEqual((table["gainLow"][0], table["horizon"][1], table.attrs["verdict"]), (0.25, 365, "better"))
        self.assertTrue(math.isnan(table["gain"][1]))

    def test_keeps_the_columns_that_version_0_4_gave_a_test_set(self) -> None:
        measures = {"f1": {"value": 0.5, "interval": [0.25, 0.75]}}
        table = althing.frame({"model": "3f2a-r1", "records": 90, "measures": measures, "performance": REPORT})
        self.assertEqual(list(table), ["scope", "name", "records", "measure", "value", "valueLow", "valueHigh"])
        self.assertEqual(table[["scope", "measure"]].to_numpy().tolist(), [["overall", "f1"]])

    def test_gives_the_report_of_a_test_set(self) -> None:
        found = {"model": "3f2a-r1", "measures": {}, "performance": REPORT}
        self.assertTrue(althing.frame(found, "performance").equals(althing.frame(VALIDATION)))
        self.assertEqual(althing.frame(found, "calibration")["predicted"].tolist(), [0.25])
