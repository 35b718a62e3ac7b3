"""A trainer of several processes. Needs PyTorch. The assertions are in rank_cases.py."""

import contextlib
import importlib.util
import os
import pickle
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from althing_node import AlthingError

HERE = Path(__file__).resolve().parent


@unittest.skipUnless(importlib.util.find_spec("torch") and sys.platform == "linux", "needs PyTorch and Linux")
class TestRanks(unittest.TestCase):
    def run_ranks(self, *cases: str) -> None:
        """The last of the three ranks is lost in the last case."""
        path = os.pathsep.join([str(HERE.parent / "src"), *sys.path])
        with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
            command = [sys.executable, str(HERE / "rank_cases.py"), f"{folder}/store", *cases]
            log = Path(folder, "log")
            output = stack.enter_context(log.open("a"))
            ranks = []
            for rank in range(3):
                env = {**os.environ, "PYTHONPATH": path, "RANK": str(rank), "GLOO_SOCKET_IFNAME": "lo"}
                ranks.append(stack.enter_context(subprocess.Popen(command, env=env, stderr=output)))
                stack.callback(ranks[-1].kill)
            self.assertEqual([one.wait(100) for one in ranks[:2]], [0, 0], log.read_text())
            self.assertNotIn("FAILED", log.read_text())

    def test_ranks_answer_as_one_process_until_one_is_killed(self) -> None:
        self.run_ranks("Alive", "Killed")

    def test_a_frozen_rank_ends_the_others(self) -> None:
        self.run_ranks("Frozen")

    def test_an_error_keeps_its_code_in_another_process(self) -> None:
        error = pickle.loads(pickle.dumps(AlthingError("Lost.", code="trainer.rank_failed", status=409)))
        self.assertEqual((str(error), error.code, error.status), ("Lost.", "trainer.rank_failed", 409))
