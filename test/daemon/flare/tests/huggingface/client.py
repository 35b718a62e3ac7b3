"""Rounds of three steps, which end within an epoch, with AdamW and a schedule across all rounds."""

import nvflare.client.hf as flare
import torch
from model import Net
from transformers import Trainer, TrainingArguments

flare.init()
features = torch.randn(16, 4, generator=torch.Generator().manual_seed(1))
records = [{"features": row, "labels": row.sum()} for row in features]
arguments = TrainingArguments("output", per_device_train_batch_size=4, learning_rate=0.1, use_cpu=True, report_to=[])
trainer = Trainer(Net(), arguments, train_dataset=records, eval_dataset=records)
flare.patch(trainer, local_steps=3)
while flare.is_running():
    trainer.evaluate()
    trainer.train()
