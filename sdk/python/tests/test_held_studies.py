"""A study of which one analysis waits for a privacy officer."""

import unittest
from typing import Any

import althing_node as althing
from test_studies import STUDIES, StoredNode

HELD = {"kind": "glm", "refused": {"code": "study.held", "reason": "Analysis 2 waits."}}


def held_node(state: str, part_state: str = "completed") -> StoredNode:
    job: dict[str, Any] = {**STUDIES["exact"], "state": state, "held": {"message": "", "partState": part_state}}
    job["partialAnswer"] = {"analyses": [job.pop("answer")["analyses"][1], HELD]}
    return StoredNode(job)


class TestHeldStudies(unittest.TestCase):
    def test_returns_the_others_on_request_or_after_a_refusal(self) -> None:
        for study in (held_node("proposed").results("3f2a", partial=True), held_node("rejected").results("3f2a")):
            self.assertEqual(study[0].nobs, 686)
            self.assertRaisesRegex(althing.RefusedError, "^Analysis 2 waits", study.__getitem__, 1)

    def test_otherwise_waits(self) -> None:
        for node in (held_node("proposed"), held_node("rejected", "running")):
            self.assertRaisesRegex(althing.AlthingError, "did not end", node.results, "3f2a", timeout=0)
