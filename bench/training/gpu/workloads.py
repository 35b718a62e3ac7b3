"""The models and records of the `gpu` benchmark. Weights are random, and records are generated."""

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise, starmap
from typing import Any

import torch
from torch import Tensor, nn
from torch.nn import functional
from torch.utils.data import TensorDataset

DEVICE = "cuda" if torch.cuda.is_available() else "cpu"
IS_FULL_SIZE = DEVICE == "cuda"
BATCH = 256 if IS_FULL_SIZE else 8
SIDE_PIXELS = 224 if IS_FULL_SIZE else 32
TOKENS = 128 if IS_FULL_SIZE else 16
CLASSES = 10
# The loss ignores this label, so the gradient of a record that has it is exactly zero.
NO_LABEL = -100

Row = dict[str, float | str]


class Block(nn.Module):  # type: ignore[misc]
    """A residual block of ResNet-18 (He et al. 2016), with group normalization."""

    def __init__(self, before: int, after: int):
        super().__init__()
        stride = after // before
        self.body = nn.Sequential(convolve(before, after, 3, stride), nn.ReLU(True), convolve(after, after, 3, 1))
        self.shortcut = nn.Identity() if stride == 1 else convolve(before, after, 1, stride)
        self.activation = nn.ReLU(True)

    def forward(self, images: Tensor) -> Tensor:
        return self.activation(self.body(images) + self.shortcut(images))


class Classifier(nn.Module):  # type: ignore[misc]
    """Returns float32 scores, also if the network runs under autocast."""

    def __init__(self, network: nn.Module, is_bfloat16: bool):
        super().__init__()
        self.network, self.is_bfloat16 = network, is_bfloat16

    def forward(self, inputs: Tensor) -> Tensor:
        with torch.autocast(DEVICE, torch.bfloat16, enabled=self.is_bfloat16):
            if inputs.is_floating_point():
                return self.network(inputs).float()
            return self.network(input_ids=inputs, attention_mask=inputs > 0).logits.float()


def convolve(before: int, after: int, kernel: int, stride: int) -> nn.Module:
    return nn.Sequential(nn.Conv2d(before, after, kernel, stride, kernel // 2, bias=False), nn.GroupNorm(32, after))


def build_resnet() -> nn.Module:
    widths = [64, 64, 64, 128, 128, 256, 256, 512, 512] if IS_FULL_SIZE else [64, 64, 128]
    stem = [convolve(3, 64, 7, 2), nn.ReLU(True), nn.MaxPool2d(3, 2, 1)]
    head = [nn.AdaptiveAvgPool2d(1), nn.Flatten(), nn.Linear(widths[-1], CLASSES)]
    return nn.Sequential(*stem, *starmap(Block, pairwise(widths)), *head)


def build_lora() -> nn.Module:
    # These take seconds to import.
    from peft import LoraConfig, get_peft_model
    from transformers import BertConfig, BertForSequenceClassification

    small = {"hidden_size": 48, "intermediate_size": 96, "num_hidden_layers": 2}
    bert = BertForSequenceClassification(BertConfig(num_labels=CLASSES, **({} if IS_FULL_SIZE else small)))
    # An adapter that starts at zero would leave half of its parameters without a gradient.
    return get_peft_model(bert, LoraConfig(task_type="SEQ_CLS", r=8, init_lora_weights=False))


def compute_losses(model: nn.Module, batch: Sequence[Tensor]) -> Tensor:
    return functional.cross_entropy(model(batch[0]), batch[1], reduction="none", ignore_index=NO_LABEL)


def pad_to_longest(items: list[Any]) -> tuple[Tensor, Tensor]:
    texts, labels = (torch.stack(column) for column in zip(*items, strict=True))
    return texts[:, : int((texts > 0).sum(1).max())].contiguous(), labels


@dataclass(frozen=True)
class Workload:
    model: str
    """`resnet` or `lora`. Texts differ in length in `lora-padded`, where they are padded to one length, and in
    `lora-ragged`, where a collator pads each batch to its longest text."""
    precision: str
    """`default`, which has TF32 convolutions on a GPU, or `bfloat16` autocast."""

    def describe(self) -> Row:
        return {"model": self.model, "precision": self.precision}

    def build_model(self) -> nn.Module:
        torch.manual_seed(0)
        network = build_resnet() if self.model == "resnet" else build_lora()
        return Classifier(network, self.precision == "bfloat16").to(DEVICE).train()

    def generate_records(self, count: int, seed: int = 0) -> TensorDataset:
        """Returns records on the device, so that no timing includes loading. Those of a class resemble each other."""
        torch.manual_seed(seed)
        labels = torch.randint(CLASSES, (count,), device=DEVICE)
        if self.model == "resnet":
            waves = torch.sin(torch.arange(SIDE_PIXELS, device=DEVICE) * (1 + labels[:, None, None, None]) / 8)
            return TensorDataset(torch.randn(count, 3, SIDE_PIXELS, SIDE_PIXELS, device=DEVICE) + waves, labels)
        texts = torch.randint(1, 3000, (count, TOKENS), device=DEVICE) + 3000 * labels[:, None]
        if self.model != "lora":
            lengths = torch.randint(TOKENS // 8, 3 * TOKENS // 4, (count, 1), device=DEVICE)
            texts *= torch.arange(TOKENS, device=DEVICE) < lengths
        return TensorDataset(texts, labels)


def list_workloads(*models: str) -> list[Workload]:
    return [Workload(model, precision) for model in models for precision in ("default", "bfloat16")]
