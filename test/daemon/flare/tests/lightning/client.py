"""In the shape of FLARE's hello-lightning. Its result depends on the momentum and schedule of earlier rounds.

With the number of ranks as its argument, it splits each batch among them.
"""

import sys

import nvflare.client.lightning as flare
import torch
from model import Net
from pytorch_lightning import Trainer
from torch.utils.data import DataLoader, TensorDataset

inputs = torch.randn(40, 4, generator=torch.Generator().manual_seed(1))
devices = int(sys.argv[1]) if sys.argv[1:] else 1
records = TensorDataset(inputs, inputs.sum(1, keepdim=True))

flare.init()
model = Net()
if sys.argv[1:]:
    # Each rank would normalize its own half of a batch.
    model.layers[1].forward = lambda values: values
    model.layers[1].requires_grad_(False)
options = {"strategy": "ddp", "devices": devices, "use_distributed_sampler": False} if devices > 1 else {}
trainer = Trainer(max_epochs=2, logger=flare.logger(), log_every_n_steps=5, enable_progress_bar=False, **options)
loader = DataLoader(records, 8 // devices, sampler=range(trainer.global_rank, len(records), devices))
flare.patch(trainer)
while flare.is_running():
    print("round", getattr(flare.receive(), "current_round", None))
    trainer.validate(model, loader)
    trainer.fit(model, loader, loader)
