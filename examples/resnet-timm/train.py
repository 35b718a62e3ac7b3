"""Fine-tunes a pretrained ResNet-18 on a folder of images, with one subfolder for each class."""

import argparse
import os
from collections.abc import Iterable

import althing_node.torch as althing
import timm
import torch
from torch import nn
from torchvision import datasets, transforms

CLASSES = 10
SIZE_PIXELS = 32
Batch = tuple[torch.Tensor, torch.Tensor]

parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float, default=0.001)
args = parser.parse_args()

model = timm.create_model("resnet18.a1_in1k", pretrained=True, num_classes=CLASSES)
normalize = transforms.Normalize(model.pretrained_cfg["mean"], model.pretrained_cfg["std"])
prepare = transforms.Compose([transforms.Resize((SIZE_PIXELS, SIZE_PIXELS)), transforms.ToTensor(), normalize])
# Every organization needs all subfolders, even empty ones, because their order numbers the classes.
records = datasets.ImageFolder(os.environ["ALTHING_RECORDS"], prepare, allow_empty=True)


def losses(model: nn.Module, batch: Batch) -> torch.Tensor:
    images, labels = batch
    return nn.functional.cross_entropy(model(images), labels, reduction="none")


def epoch(model: nn.Module, loader: Iterable[Batch]) -> None:
    optimizer = torch.optim.AdamW(model.parameters(), lr=args.lr)
    for batch in loader:
        optimizer.zero_grad()
        losses(model, batch).mean().backward()
        optimizer.step()


althing.train("resnet", model, records, losses, epoch=epoch)
