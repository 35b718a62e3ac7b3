"""Trains with Flower's weighted mean on the nodes' own split, and compares an export with the result.

reference.py EXPORT MU NODE...
"""

import json
import sys
from pathlib import Path

import torch
from flwr.server.strategy.aggregate import aggregate
from network.train import build, correct, load, losses
from safetensors.torch import load_file

ROUNDS, EPOCHS = 3, 2
export, mu, *nodes = sys.argv[1:]
sites = []
for node in nodes:
    columns = load(f"{node}/digits.csv")
    is_trained = torch.isin(columns[2], torch.tensor(json.loads(Path(node, "rows.json").read_text())))
    sites.append(([one[is_trained] for one in columns], [one[~is_trained] for one in columns]))


def trained(state, batch):
    model = build()
    model.load_state_dict(state)
    start = [one.detach().clone() for one in model.parameters()]
    optimizer = torch.optim.SGD(model.parameters(), lr=0.5, weight_decay=0.01)
    for _ in range(EPOCHS):
        optimizer.zero_grad()
        distance = sum((one - first).square().sum() for one, first in zip(model.parameters(), start, strict=True))
        (losses(model, batch).mean() + float(mu) / 2 * distance).backward()
        optimizer.step()
    return [one.numpy() for one in model.state_dict().values()], len(batch[0])


state = build().state_dict()
for _ in range(ROUNDS):
    means = aggregate([trained(state, training) for training, _ in sites])
    state = {name: torch.tensor(mean) for name, mean in zip(state, means, strict=True)}

exported = build()
exported.load_state_dict(load_file(export))
test_set = [torch.cat(parts) for parts in zip(*(test for _, test in sites), strict=True)]
print(
    json.dumps(
        {
            "distance": max(float((one - state[name]).abs().max()) for name, one in exported.state_dict().items()),
            "accuracy": correct(exported.eval(), test_set).mean().item(),
            "loss": losses(exported, test_set).mean().item(),
        }
    )
)
