"""Fine-tunes DistilGPT2 on triage notes with LoRA and differential privacy."""

import althing_node.transformers as althing
from notes import read_notes
from peft import LoraConfig, get_peft_model
from transformers import (
    AutoModelForCausalLM,
    AutoTokenizer,
    DataCollatorForLanguageModeling,
    Trainer,
    TrainingArguments,
)

BASE = "distilbert/distilgpt2"

tokenizer = AutoTokenizer.from_pretrained(BASE)
tokenizer.pad_token = tokenizer.eos_token
training_notes, _ = read_notes("notes.csv")

lora = LoraConfig(task_type="CAUSAL_LM", r=4, lora_alpha=16, target_modules=["c_attn"], fan_in_fan_out=True)
trainer = Trainer(
    get_peft_model(AutoModelForCausalLM.from_pretrained(BASE), lora),
    TrainingArguments("trained", per_device_train_batch_size=8, save_strategy="no", report_to="none"),
    train_dataset=[dict(tokenizer(note)) for note in training_notes],
    data_collator=DataCollatorForLanguageModeling(tokenizer, mlm=False),
)
althing.train("notes-lora", trainer)
