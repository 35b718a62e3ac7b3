"""Prints MONAI's mean Dice of an export on whole volumes. Usage: reference_dice.py SCRIPT WEIGHTS VOLUME..."""

import runpy
import sys

import numpy
import torch
from monai.inferers import SlidingWindowInferer
from monai.metrics import DiceMetric
from safetensors.torch import load_file

script, weights, *paths = sys.argv[1:]
model = runpy.run_path(script)["model"].eval()
model.load_state_dict(load_file(weights))
metric, infer = DiceMetric(), SlidingWindowInferer((16, 16, 16))
for path in paths:
    image, label = (torch.from_numpy(numpy.load(path)[key])[None, None] for key in ("image", "label"))
    with torch.no_grad():
        metric(infer((image - image.mean()) / image.std(correction=0), model).sigmoid() > 0.5, label)
print(metric.aggregate().item())
