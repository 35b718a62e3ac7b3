"""A script for `torchrun --nproc_per_node=2 --max_restarts=1`, run before a release. It starts without a process group."""

import os
from typing import Any
from unittest import mock

import rank_cases as cases
import torch
from althing_node.torch import rendezvous

cases.RANK = int(os.environ["RANK"])


def node(ask: Any) -> None:
    cases.close(ask("clippedSum", range(cases.ROWS), norm=cases.NORM)["values"], cases.clipped(cases.GRADIENTS).sum(0))
    # The launcher's store then holds this attempt's keys.
    if os.environ["TORCHELASTIC_RESTART_COUNT"] == "0":
        os._exit(1)


cases.train(node)
if cases.RANK == 0:
    with mock.patch.object(rendezvous, "ALONE_SECONDS", 1):
        cases.Case().train_alone()
# The default group is still the script's to create.
torch.distributed.init_process_group("gloo")
torch.distributed.barrier()
torch.distributed.destroy_process_group()
