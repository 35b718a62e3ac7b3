"""Job files, and what is said where a package is missing."""

import importlib
import sys
import tempfile
import unittest
from importlib.util import find_spec
from pathlib import Path
from unittest import mock

import althing_node as althing
from althing_node.extras import require


@unittest.skipIf(find_spec("yaml") is None, "PyYAML is not installed")
class TestJobs(unittest.TestCase):
    def read(self, text):
        with tempfile.TemporaryDirectory() as folder:
            path = Path(folder, "job.yaml")
            path.write_text(text)
            return althing.read_job(path)

    def test_reads_numbers_as_the_node_does(self):
        job = self.read("name: 1e-6 a day\nprivacy: {delta: 1e-6, epsilon: 2.5E+1, clippingNorm: .5e1, rounds: 3}\n")
        self.assertEqual(job["name"], "1e-6 a day")
        self.assertEqual(job["privacy"], {"delta": 1e-6, "epsilon": 25.0, "clippingNorm": 5.0, "rounds": 3})

    def test_refuses_what_is_no_job(self):
        with self.assertRaisesRegex(ValueError, "job.yaml"):
            self.read("- a list\n")

    def test_reads_code_as_the_command_line_does(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "net").mkdir()
            for path in ("train.py", "net/a.py", ".env", "job.yaml"):
                Path(folder, path).write_bytes("é\r\n".encode())
            expected = [{"path": path, "text": "é\r\n"} for path in ("net/a.py", "train.py")]
            self.assertEqual(althing.read_code(folder), expected)

            Path(folder, "weights.bin").write_bytes(b"\xff")
            with self.assertRaisesRegex(ValueError, "weights.bin is not UTF-8"):
                althing.read_code(folder)
            Path(folder, "b.py").symlink_to("train.py")
            with self.assertRaisesRegex(ValueError, "b.py is a link"):
                althing.read_code(folder)


class TestExtras(unittest.TestCase):
    def test_says_what_to_install(self):
        require("notebook", "json")
        with self.assertRaisesRegex(ModuleNotFoundError, "pip install no_such_package.*`notebook`"):
            require("notebook", "no_such_package")
        with mock.patch.dict(sys.modules, {"torch": None}):
            sys.modules.pop("althing_node.torch", None)
            with self.assertRaisesRegex(ModuleNotFoundError, "pip install torch"):
                importlib.import_module("althing_node.torch")


if __name__ == "__main__":
    unittest.main()
