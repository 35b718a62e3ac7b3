"""A trainer's first attachment."""

import unittest
from types import SimpleNamespace
from unittest import mock

import numpy
from althing_node import trainer
from althing_node.errors import AlthingError

MODEL = SimpleNamespace(layout=[("w", [1])], base="00" * 32, read=lambda: numpy.zeros(1), write=lambda _: None)


def serve(is_running):
    """The node goes away while the trainer attaches, and then delivers a model."""
    finished = (1, {"kind": "finished"}, {"parameters": numpy.ones(1)})
    node = mock.MagicMock()
    node.say.side_effect = [AlthingError("gone", code="node.unreachable"), finished, None]
    replaced = {"_Node": lambda *_: node, "local_node": lambda _: "1/1" if is_running else None, "AGAIN_SECONDS": 0}
    with mock.patch.multiple(trainer, **replaced):
        trainer.serve("net", MODEL, [trainer.digest(b"a")])
    return [call.args[0] for call in node.say.call_args_list]


class Attaching(unittest.TestCase):
    def test_waits_for_a_node_that_restarts(self):
        self.assertEqual(serve(is_running=True), ["attach", "attach", "answer/1"])

    def test_fails_if_no_node_runs(self):
        with self.assertRaisesRegex(AlthingError, "gone"):
            serve(is_running=False)
