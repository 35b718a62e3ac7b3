"""Studies and trainings at a member without records, against a node that knows only the published schema."""

import contextlib
import io
import json
import unittest
from typing import Any

import althing_node as althing

NOTE = "Its schema is the one published by North."


class CentreNode(althing.Node):
    """Keeps the parameters of each method's last call, and fails the first call after a submission."""

    def __init__(self, published: Any) -> None:
        super().__init__("unused", "token")
        self.sent: dict[str, Any] = {}
        self.answers = {
            "data.show": althing.AlthingError("There is no such dataset.", code="data.not_found"),
            "data.schema": published,
            "job.check": {"problems": []},
            "job.submit": {"id": "3f2a", "notes": [NOTE]},
        }

    def _fetch(self, method: str, path: str, body: Any = None, timeout: Any = None) -> bytes:
        name = path.rpartition("/")[2]
        self.sent[name] = json.loads(body)
        answer = self.answers.get(name, althing.AlthingError("Submitted.", code="test.submitted"))
        if isinstance(answer, Exception):
            raise answer
        return json.dumps(answer).encode()


class TestCentre(unittest.TestCase):
    def test_protects_the_persons_of_a_published_schema(self) -> None:
        node, printed = CentreNode({"records": {"person": "id"}}), io.StringIO()
        with contextlib.redirect_stderr(printed), self.assertRaisesRegex(althing.AlthingError, "Submitted"):
            node.glm("died ~ age", "ward", epsilon=1, wait_for="North")
        self.assertEqual(node.sent["data.schema"], {"name": "ward", "waitFor": ["North"]})
        spec = node.sent["job.submit"]["spec"]
        self.assertEqual((spec["privacy"]["unit"], spec["waitFor"]), ("person", ["North"]))
        self.assertIn(NOTE, printed.getvalue())

    def test_prints_a_note_once(self) -> None:
        node, printed = CentreNode({}), io.StringIO()
        node.answers["job.submit"] = {"id": "3f2a", "notes": ["It has no records."]}
        for _ in range(2):
            with contextlib.redirect_stderr(printed), self.assertRaisesRegex(althing.AlthingError, "Submitted"):
                node.glm("died ~ age", "ward")
        self.assertEqual(printed.getvalue(), "It has no records.\n")

    def test_submits_nothing_if_the_schemas_differ(self) -> None:
        node = CentreNode(althing.AlthingError("They differ.", code="job.schemas_differ"))
        with self.assertRaisesRegex(althing.AlthingError, "They differ"):
            node.glm("died ~ age", "ward", epsilon=1, wait_for="all")
        self.assertEqual(node.sent["data.schema"]["waitFor"], "all")
        self.assertNotIn("job.submit", node.sent)

    def test_passes_the_expected_size_of_a_training(self) -> None:
        node = CentreNode({})
        with self.assertRaisesRegex(althing.AlthingError, "Submitted"):
            althing.train_model(node, "ward", epsilon=2, federation=True, expected_records=9000)
        expected = {"data": "ward", "epsilon": 2, "federation": True, "expectedRecords": 9000}
        self.assertEqual(node.sent["train.start"], expected)
