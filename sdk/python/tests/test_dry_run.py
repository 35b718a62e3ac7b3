"""A dry run works in a process that has used a GPU. Needs PyTorch."""

import os
import subprocess
import sys
import unittest
from unittest import mock

from althing_node.dry_run import try_apart

try:
    import torch
except ImportError:
    torch = None

COUNT_IMPORTS = """
import sys, torch
from althing_node.dry_run import try_apart

def count_imports():
    before = len(sys.modules)
    torch.optim.Adam([torch.zeros(1)]).step()
    return len(sys.modules) - before

print(try_apart(count_imports))
"""


def take_adam_step():
    weight = torch.zeros(1, device="cuda" if torch.cuda.is_available() else "cpu")
    weight.grad = -torch.ones_like(weight)
    torch.optim.Adam([weight], 0.5).step()
    return weight.item()


@unittest.skipIf(torch is None or not hasattr(os, "fork"), "PyTorch is not installed")
class TestDryRun(unittest.TestCase):
    def test_the_copy_finds_no_gpu(self):
        # Where there is a GPU, this starts CUDA.
        self.assertAlmostEqual(take_adam_step(), 0.5, places=5)
        with mock.patch("torch.cuda.is_available", return_value=True):
            self.assertAlmostEqual(try_apart(take_adam_step), 0.5, places=5)
            self.assertTrue(torch.cuda.is_available())

    def test_an_optimizer_imports_little_in_the_copy(self):
        # This process may have made an optimizer already. The first one imports about 800 modules.
        self.assertLess(int(subprocess.check_output([sys.executable, "-c", COUNT_IMPORTS])), 50)


if __name__ == "__main__":
    unittest.main()
