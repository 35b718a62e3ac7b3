"""The line that ends a refusal."""

import json
import unittest
from typing import Any

from althing_node.errors import AlthingError, printable
from althing_node.study.calls import StudyCalls

HOSTILE = "a'\"\\ \u202e\x1b\n\u00e9"
JOB = {
    "name": "s",
    "description": HOSTILE,
    "technique": "study",
    "waitFor": ["A"],
    "data": {"set": "d", "where": "x > 1", "derive": [{"name": "z", "expression": "x + 1", "bounds": [0, 9]}]},
    "privacy": {"mechanism": "distributed_gaussian", "epsilon": 0.5, "unit": "person", "rowsPerPerson": 2},
    "analyses": [{"kind": "glm", "formula": "y ~ x", "reference": {HOSTILE: "b"}, "crude": True}],
    "levels": {"dose": [1, 2]},
}


class RefusingNode(StudyCalls):
    def __init__(self, step: dict[str, Any]):
        self.step = {"purpose": "To continue", "text": "Its own.", **step}
        self.checked: Any = None

    def _request(self, method: str, /, **parameters: Any) -> Any:
        self.checked = json.loads(parameters["file"])
        return {"problems": [{"code": "job.invalid", "message": "No.", "nextStep": self.step}]}


class NextSteps(unittest.TestCase):
    def read_line(self, node: RefusingNode) -> str:
        with self.assertRaises(AlthingError) as raised:
            node.glm("y ~ x", "d")
        return str(raised.exception).split("\n")[-1].strip()

    def test_the_line_submits_the_suggested_study(self) -> None:
        node = RefusingNode({"job": JOB})
        line = self.read_line(node)
        self.assertEqual(printable(line), line)
        with self.assertRaises(AlthingError):
            eval(line, {"node": node})
        self.assertEqual(node.checked, JOB)

    def test_the_line_keeps_how_the_caller_waits(self) -> None:
        with self.assertRaisesRegex(AlthingError, r"partial=True, timeout=5\)\[0\]$"):
            RefusingNode({"job": JOB}).study([{"kind": "glm"}], "d", partial=True, timeout=5)

    def test_the_line_can_be_another_call(self) -> None:
        node = RefusingNode({"method": "data.schema", "params": {"name": "d"}})
        self.assertEqual(self.read_line(node), "node.call('data.schema', name='d')")

    def test_a_key_without_an_option_is_never_left_out(self) -> None:
        self.assertEqual(self.read_line(RefusingNode({"job": {**JOB, "predictions": {}}})), "Its own.")
