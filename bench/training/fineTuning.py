"""Simulates private fine-tuning of MiniLM with LoRA, for several factors on the adapters' learning rate.

    python bench/training/fineTuning.py /usr/share/wordnet/data.noun 0 1 0.3 0.1

The factor 0 is a frozen encoder with a linear head. The records are short definitions from WordNet 3.0 (Princeton
University; Debian's wordnet-base), labelled with their lexicographer file. They are also written to glosses.csv, for
examples/glosses-lora. Needs PyTorch 2 and transformers.
"""

import csv
import random
import sys
from pathlib import Path
from typing import Any

import torch
from torch import Tensor
from torch.nn import functional
from transformers import AutoModel, AutoTokenizer

BASE = "sentence-transformers/all-MiniLM-L6-v2"
KINDS = {4: "act", 6: "artifact", 7: "attribute", 9: "cognition", 10: "communication", 26: "state"}
TOKENS, WIDTH, HEADS, RANK, SCALING = 10, 384, 12, 4, 2
TRAINING_RECORDS, TEST_RECORDS = 2000, 1000
# A tenth of the work of a default job, with the same distance of noise, rate x sqrt(rounds), and about the same
# signal, sqrt(rounds) x batch / sigma, as 200 rounds that sample 0.1 with a noise multiplier of 1.3.
ROUNDS, SAMPLING_RATE, SIGMA, LEARNING_RATE = 100, 0.02, 0.18, 0.02


def read_glosses(path: Path) -> list[tuple[str, str]]:
    """Returns 700 definitions of 3 to 7 words for each kind, shuffled."""
    by_kind: dict[int, list[tuple[str, str]]] = {kind: [] for kind in KINDS}
    for line in path.read_text().splitlines():
        if not line.startswith(" "):
            kind, gloss = int(line.split()[1]), line.split("| ")[1].split(";")[0].strip()
            if kind in KINDS and 3 <= len(gloss.split()) <= 7:
                by_kind[kind].append((gloss, KINDS[kind]))

    draw = random.Random(1)
    rows = [row for some in by_kind.values() for row in draw.sample(some, 700)]
    draw.shuffle(rows)
    return rows


def scores_of(encoder: Any, hidden: Tensor, mask: Tensor, parameters: list[Tensor]) -> Tensor:
    """`parameters` are the head's weight and bias, then any adapters. Each may have a copy for every record."""

    def heads(values: Tensor) -> Tensor:
        return values.view(len(values), -1, HEADS, WIDTH // HEADS).transpose(1, 2)

    for at, layer in enumerate(encoder.encoder.layer):
        attention = layer.attention.self
        query, value = attention.query(hidden), attention.value(hidden)
        if adapters := parameters[2 + 4 * at : 6 + 4 * at]:
            query = query + SCALING * hidden @ adapters[0] @ adapters[1]
            value = value + SCALING * hidden @ adapters[2] @ adapters[3]
        mixed = functional.scaled_dot_product_attention(
            heads(query), heads(attention.key(hidden)), heads(value), mask[:, None, None]
        )
        hidden = layer.attention.output(mixed.transpose(1, 2).flatten(2), hidden)
        hidden = layer.output(layer.intermediate(hidden), hidden)
    return (encoder.pooler(hidden)[:, None] @ parameters[0] + parameters[1])[:, 0]


def train(encoder: Any, hidden: Tensor, mask: Tensor, labels: Tensor, factor: float) -> list[Tensor]:
    """DP-SGD with a clipping norm of 1, and Adam as the node runs it for a trainer."""
    torch.manual_seed(0)
    parameters = [torch.randn(WIDTH, len(KINDS)) * 0.02, torch.zeros(1, len(KINDS))]
    for _ in range(2 * len(encoder.encoder.layer) if factor > 0 else 0):
        parameters += [(torch.rand(WIDTH, RANK) * 2 - 1) / WIDTH**0.5, torch.zeros(RANK, WIDTH)]
    groups = [{"params": parameters[:2]}, {"params": parameters[2:], "lr": LEARNING_RATE * factor}]
    optimizer = torch.optim.Adam(groups, LEARNING_RATE, (0.5, 0.999))

    for _ in range(ROUNDS):
        batch = (torch.rand(TRAINING_RECORDS) < SAMPLING_RATE).nonzero()[:, 0]
        copies = [one.expand(len(batch), *one.shape).clone().requires_grad_() for one in parameters]
        loss = functional.cross_entropy(
            scores_of(encoder, hidden[batch], mask[batch], copies), labels[batch], reduction="sum"
        )
        gradients = torch.autograd.grad(loss, copies)
        shrinkage = torch.stack([one.square().sum((1, 2)) for one in gradients]).sum(0).rsqrt().clamp_max(1)
        for one, gradient in zip(parameters, gradients, strict=True):
            noisy = (gradient * shrinkage[:, None, None]).sum(0) + SIGMA * torch.randn_like(one)
            one.grad = noisy / (SAMPLING_RATE * TRAINING_RECORDS)
        optimizer.step()
    return parameters


def main(path: str, *factors: str) -> None:
    rows = read_glosses(Path(path))
    with open("glosses.csv", "w", newline="") as file:
        csv.writer(file).writerows([("gloss", "kind"), *rows])

    glosses, kinds = zip(*rows[: TRAINING_RECORDS + TEST_RECORDS], strict=True)
    labels = torch.tensor([sorted(KINDS.values()).index(kind) for kind in kinds])
    tokens = AutoTokenizer.from_pretrained(BASE)(
        list(glosses), padding="max_length", truncation=True, max_length=TOKENS, return_tensors="pt"
    )
    encoder = AutoModel.from_pretrained(BASE).eval().requires_grad_(False)
    hidden, mask = encoder.embeddings(tokens.input_ids), tokens.attention_mask.bool()

    test = slice(TRAINING_RECORDS, None)
    for factor in factors:
        scores = scores_of(encoder, hidden[test], mask[test], train(encoder, hidden, mask, labels, float(factor)))
        print(f"factor {factor}: {(scores.argmax(1) == labels[test]).float().mean():.1%}", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
