"""Classifies triage notes as routine or urgent with a small language model, fine-tuned with LoRA."""

import zlib

import althing_node.transformers as althing
import numpy
import pandas
from peft import LoraConfig, get_peft_model
from transformers import AutoModelForSequenceClassification, AutoTokenizer, Trainer, TrainingArguments

BASE = "sentence-transformers/all-MiniLM-L6-v2"
KINDS = ["routine", "urgent"]

table = pandas.read_csv("notes.csv", dtype=str, keep_default_na=False)
tokenizer = AutoTokenizer.from_pretrained(BASE)
records = [
    {**tokenizer(note), "labels": KINDS.index(urgency)} for note, urgency in zip(table["note"], table["urgency"])
]
# Each record decides its own side. A split by position would let one record move others, and void the guarantee.
is_test = [zlib.crc32(note.encode()) % 5 == 0 for note in table["note"]]

model = AutoModelForSequenceClassification.from_pretrained(BASE, num_labels=len(KINDS))
trainer = Trainer(
    get_peft_model(model, LoraConfig(task_type="SEQ_CLS", r=4)),
    TrainingArguments("trained", learning_rate=1e-3, num_train_epochs=1, save_strategy="no", report_to="none"),
    train_dataset=[record for record, held in zip(records, is_test) if not held],
    eval_dataset=[record for record, held in zip(records, is_test) if held],
    processing_class=tokenizer,
    compute_metrics=lambda found: {"accuracy": numpy.mean(found.predictions.argmax(1) == found.label_ids)},
)
althing.train("notes-lora", trainer)

print(f"{trainer.evaluate()['eval_accuracy']:.1%} accuracy on {sum(is_test)} test notes")
