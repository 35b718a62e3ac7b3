"""A trainer of several processes. Needs PyTorch. The assertions are in rank_cases.py, whose other cases run before a release."""

import importlib.util
import os
import pickle
import subprocess
import sys
import unittest
from pathlib import Path

from althing_node import AlthingError

HERE = Path(__file__).resolve().parent


@unittest.skipUnless(importlib.util.find_spec("torch") and sys.platform == "linux", "needs PyTorch and Linux")
class TestRanks(unittest.TestCase):
    def test_ranks_answer_as_one_process_until_one_is_killed(self) -> None:
        env = {**os.environ, "PYTHONPATH": os.pathsep.join([str(HERE.parent / "src"), *sys.path]), "OMP_NUM_THREADS": "1"}
        ended = subprocess.run([sys.executable, str(HERE / "rank_cases.py"), "Core", "Killed"], env=env, capture_output=True, text=True)
        self.assertEqual(ended.returncode, 0, ended.stderr)
        self.assertNotIn("FAILED", ended.stderr)

    def test_an_error_keeps_its_code_in_another_process(self) -> None:
        error = pickle.loads(pickle.dumps(AlthingError("Lost.", code="trainer.rank_failed", status=409)))
        self.assertEqual((str(error), error.code, error.status), ("Lost.", "trainer.rank_failed", 409))
