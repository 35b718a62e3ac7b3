"""Trains a 3D U-Net on random crops of volumes, and measures Dice on whole volumes."""

import os
from collections.abc import Iterable
from pathlib import Path

import althing_node.torch as althing
import torch
from monai import transforms
from monai.data import Dataset
from monai.inferers import sliding_window_inference
from monai.losses import DiceCELoss
from monai.metrics import compute_dice
from monai.networks.nets import UNet

KEYS = ("image", "label")
CROP_VOXELS = (16, 16, 16)
Batch = dict[str, torch.Tensor]

load = [
    transforms.LoadImaged("image", reader="NumpyReader", npz_keys="image"),
    transforms.LoadImaged("label", reader="NumpyReader", npz_keys="label"),
    transforms.EnsureChannelFirstd(KEYS, channel_dim="no_channel"),
    transforms.NormalizeIntensityd("image"),
]
augment = [
    transforms.RandCropByPosNegLabeld(KEYS, "label", CROP_VOXELS, num_samples=4),
    transforms.RandFlipd(KEYS, prob=0.5, spatial_axis=0),
    transforms.RandRotate90d(KEYS, prob=0.5),
    transforms.RandShiftIntensityd("image", offsets=0.1, prob=0.5),
]
files = [{"image": path, "label": path} for path in sorted(Path(os.environ["ALTHING_RECORDS"]).glob("*.npz"))]

model = UNet(spatial_dims=3, in_channels=1, out_channels=1, channels=(8, 16, 32), strides=(2, 2), num_res_units=1)
loss_function = DiceCELoss(sigmoid=True)


def predict(model: torch.nn.Module, images: torch.Tensor) -> torch.Tensor:
    """Training sees crops, and evaluation sees whole volumes."""
    return model(images) if model.training else sliding_window_inference(images, CROP_VOXELS, 8, model)


def losses(model: torch.nn.Module, batch: Batch) -> torch.Tensor:
    return loss_function(predict(model, batch["image"]), batch["label"])


def dice(model: torch.nn.Module, batch: Batch) -> torch.Tensor:
    return compute_dice(predict(model, batch["image"]) > 0, batch["label"], ignore_empty=False)


def epoch(model: torch.nn.Module, loader: Iterable[Batch]) -> None:
    optimizer = torch.optim.Adam(model.parameters(), lr=0.01)
    for batch in loader:
        optimizer.zero_grad()
        losses(model, batch).backward()
        optimizer.step()


if __name__ == "__main__":
    crops, volumes = Dataset(files, load + augment), Dataset(files, load)
    metrics = {"dice": dice}
    althing.train("volumes-monai", model, crops, losses, evaluation_records=volumes, epoch=epoch, metrics=metrics)
