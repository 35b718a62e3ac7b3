"""Writes noisy volumes with a few bright spheres, and the masks of the spheres.

Usage: python generate.py FOLDER [COUNT [SEED]]
"""

import argparse
from pathlib import Path

import numpy
from monai.data import create_test_image_3d

parser = argparse.ArgumentParser()
parser.add_argument("folder", type=Path)
parser.add_argument("count", type=int, nargs="?", default=90)
parser.add_argument("seed", type=int, nargs="?", default=0)
args = parser.parse_args()

args.folder.mkdir(parents=True, exist_ok=True)
draws = numpy.random.RandomState(args.seed)
for number in range(args.count):
    size = draws.randint(24, 33, 3)
    _, mask = create_test_image_3d(*size, num_objs=4, rad_min=3, rad_max=7, num_seg_classes=1, random_state=draws)
    image = mask + draws.normal(0, 0.7, size)
    numpy.savez(args.folder / f"{number:04}.npz", image=image.astype("float32"), label=mask.astype("uint8"))
