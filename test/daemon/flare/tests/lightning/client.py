"""In the shape of FLARE's hello-lightning. Its result depends on the momentum and schedule of earlier rounds."""

import nvflare.client.lightning as flare
import torch
from model import Net
from pytorch_lightning import Trainer
from torch.utils.data import DataLoader, TensorDataset

inputs = torch.randn(40, 4, generator=torch.Generator().manual_seed(1))
loader = DataLoader(TensorDataset(inputs, inputs.sum(1, keepdim=True)), 8)

flare.init()
model = Net()
trainer = Trainer(max_epochs=2, logger=flare.logger(), log_every_n_steps=5, enable_progress_bar=False)
flare.patch(trainer)
while flare.is_running():
    print("round", flare.receive().current_round)
    trainer.validate(model, loader)
    trainer.fit(model, loader, loader)
