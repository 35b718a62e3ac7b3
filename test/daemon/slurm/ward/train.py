"""A logistic regression that stops in the middle of its third round, until Slurm has restarted it twice."""

import os
import threading

import althing_node.torch as althing
import torch

torch.manual_seed(0)
model = torch.nn.Linear(2, 2)
inputs = torch.randn(600, 2, generator=torch.Generator().manual_seed(int(os.environ.get("SITE", "0"))))
stops = "SLURM_JOB_ID" in os.environ and int(os.environ.get("SLURM_RESTART_COUNT", "0")) < 2
seen_models: set[float] = set()


class Records(torch.utils.data.Dataset):  # type: ignore[misc]
    def __len__(self) -> int:
        return len(inputs)

    def __getitem__(self, index: int) -> tuple[torch.Tensor, torch.Tensor]:
        seen_models.add(model.bias[0].item())
        if stops and len(seen_models) > 3:
            print(f"in mid-round after {os.environ.get('SLURM_RESTART_COUNT', '0')} restarts")
            threading.Event().wait()
        return inputs[index], (inputs[index, 0] > 0).long()


def losses(model: torch.nn.Module, batch: list[torch.Tensor]) -> torch.Tensor:
    return torch.nn.functional.cross_entropy(model(batch[0]), batch[1], reduction="none")


althing.train("ward", model, Records(), losses, distributed=True)
print(f"trained {model.weight.flatten().tolist()}")
