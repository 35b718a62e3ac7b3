"""Runs train.py on two Ray Train workers. This folder and the current directory must have the same paths on both."""

import os
import runpy
from pathlib import Path

from ray.train import FailureConfig, RunConfig, ScalingConfig
from ray.train.torch import TorchTrainer

script, data = Path(__file__).resolve().with_name("train.py"), Path.cwd()


def work() -> None:
    os.chdir(data)
    runpy.run_path(str(script))


restarts = RunConfig(failure_config=FailureConfig(max_failures=2))
TorchTrainer(work, scaling_config=ScalingConfig(num_workers=2), run_config=restarts).fit()
