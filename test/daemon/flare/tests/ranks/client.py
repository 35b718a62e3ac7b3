"""Splits each batch among its ranks. With `broadcast`, only rank 0 asks whether the job is running, as in FLARE 2.9."""

import os
import sys

import nvflare.client as flare
import torch
from torch import distributed
from torch.nn.parallel import DistributedDataParallel

rank, count = int(os.environ.get("RANK", 0)), int(os.environ.get("WORLD_SIZE", 1))
if count > 1:
    distributed.init_process_group("gloo")
flare.init(rank=rank)
features = torch.randn(16, 4, generator=torch.Generator().manual_seed(1))[rank::count]
model = torch.nn.Linear(4, 1)


def is_running():
    if count == 1 or "broadcast" not in sys.argv:
        return flare.is_running()
    answer = [rank == 0 and flare.is_running()]
    distributed.broadcast_object_list(answer)
    return answer[0]


while is_running():
    received = flare.receive()
    assert (received is None) == (rank > 0)
    if rank == 0:
        model.load_state_dict(received.params)
    assert rank == 0 or "fail" not in sys.argv, "rank 1 fails"
    shared = DistributedDataParallel(model) if count > 1 else model
    optimizer = torch.optim.SGD(model.parameters(), 0.1)
    for _ in range(2):
        optimizer.zero_grad()
        (shared(features).squeeze(1) - features.sum(1)).square().mean().backward()
        optimizer.step()
    del shared
    flare.send(flare.FLModel(params=model.state_dict(), meta={"NUM_STEPS_CURRENT_ROUND": 2}))

if count > 1:
    distributed.destroy_process_group()
print(f"rank {rank} of {count} has ended")
