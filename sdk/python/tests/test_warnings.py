"""Warnings in the answer of a job reach the caller."""

import json
import unittest
import warnings
from typing import Any
from unittest import mock

import althing_node as althing


def shown(job: dict[str, Any]) -> Any:
    node = althing.Node("unused", "token")
    with mock.patch.object(node, "_fetch", return_value=json.dumps(job).encode()):
        return node.job.show(job="3f2a")


class TestWarnings(unittest.TestCase):
    def test_issues_each_warning_at_the_call(self) -> None:
        job = {"answer": {"warnings": [{"code": "fit.not_converged", "message": "Raise steps."}]}}
        with self.assertWarnsRegex(althing.AnswerWarning, "Raise steps") as caught:
            self.assertEqual(shown(job), job)
        self.assertEqual((caught.warning.code, caught.filename), ("fit.not_converged", __file__))

    def test_warns_of_the_organizations_that_a_completed_training_lacks(self) -> None:
        coverage = {"warnings": [{"code": "coverage.missing_organizations", "message": "It lacks D."}]}
        with self.assertWarnsRegex(althing.AnswerWarning, "lacks D"):
            shown({"state": "completed", "coverage": coverage})
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            shown({"state": "running", "coverage": coverage})

    def test_warns_when_an_unfinished_model_is_used(self) -> None:
        node = althing.Node("unused", "token")
        header = json.dumps({"__metadata__": {"model": "{}"}}).encode()
        result = {"files": [{"name": "model.safetensors", "path": "/file"}], "unfinishedWarning": "After 3 of 20 rounds."}

        def fetch(_method: str, path: str, *_: Any) -> bytes:
            return len(header).to_bytes(8, "little") + header if path == "/file" else json.dumps(result).encode()

        for use in (lambda: node.model.predict(job="3f2a", rows=[[1]]), lambda: althing.fetch_weights(node, "3f2a")):
            with mock.patch.object(node, "_fetch", fetch), self.assertWarnsRegex(althing.AnswerWarning, "3 of 20") as caught:
                use()
            self.assertEqual((caught.warning.code, caught.filename), ("model.unfinished", __file__))

    def test_warns_of_a_result_of_an_earlier_version(self) -> None:
        notice = {"code": "job.earlier_version", "message": "Run it again."}
        for result in ({"codedNotices": [notice]}, {"versionWarning": notice["message"]}):
            with self.assertWarnsRegex(althing.AnswerWarning, r"Run it again. \(job.earlier_version\)"):
                shown(result)

    def test_warns_of_erased_records_in_a_compared_model(self) -> None:
        with self.assertWarnsRegex(althing.AnswerWarning, r"against: Retrain it. \(model.erased_records\)"):
            shown({"against": {"erasureWarning": "Retrain it."}})

    def test_warns_of_gaps_in_predicted_rows(self) -> None:
        node = althing.Node("unused", "token")
        with mock.patch.object(node, "_fetch", return_value=b'{"inputWarning": "1 missing."}'):
            self.assertWarnsRegex(althing.AnswerWarning, "model.input_gaps", node.model.predict, job="3f2a", rows=[[None]])

    def test_is_silent_without_warnings(self) -> None:
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            for job in ({}, {"answer": 3}, {"answer": {"mean": 1}}):
                self.assertEqual(shown(job), job)
