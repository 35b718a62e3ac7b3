"""Sorts WordNet's definitions into six kinds of noun with a pretrained encoder, fine-tuned with LoRA."""

import csv
from collections.abc import Mapping

import althing_node.transformers as althing
import torch
from peft import LoraConfig, get_peft_model
from transformers import AutoModelForSequenceClassification, AutoTokenizer, Trainer, TrainingArguments

BASE = "sentence-transformers/all-MiniLM-L6-v2"
KINDS = ["act", "artifact", "attribute", "cognition", "communication", "state"]
TOKENS = 10


def brier(model: torch.nn.Module, batch: Mapping[str, torch.Tensor]) -> torch.Tensor:
    truth = torch.nn.functional.one_hot(batch["labels"], len(KINDS))
    return (model(**batch).logits.softmax(1) - truth).square().sum(1)


tokenizer = AutoTokenizer.from_pretrained(BASE)
with open("glosses.csv", newline="") as file:
    records = [
        {
            **tokenizer(row["gloss"], padding="max_length", truncation=True, max_length=TOKENS),
            "labels": KINDS.index(row["kind"]),
        }
        for row in csv.DictReader(file)
    ]

model = AutoModelForSequenceClassification.from_pretrained(BASE, num_labels=len(KINDS))
trainer = Trainer(
    get_peft_model(model, LoraConfig(task_type="SEQ_CLS", r=4)),
    TrainingArguments("trained", per_device_train_batch_size=64, save_strategy="no", report_to="none"),
    train_dataset=records,
)
althing.train("glosses-lora", trainer, metrics={"brier": brier})
