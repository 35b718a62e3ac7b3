"""Sent code that trains a named adapter and a head. With a folder, it prints the outputs of that export instead."""

import json
import sys

import althing_node.torch as althing
import torch
from peft import LoraConfig, PeftModel, get_peft_model
from transformers import GPT2Config, GPT2ForSequenceClassification

torch.manual_seed(0)
config = GPT2Config(n_embd=8, n_layer=1, n_head=2, vocab_size=30, pad_token_id=0, name_or_path="/srv/ward-7/gpt2")
base = GPT2ForSequenceClassification(config)
texts = torch.randint(1, 30, (200, 4))


def losses(model, batch):
    return torch.nn.functional.cross_entropy(model(input_ids=batch[0]).logits, batch[1], reduction="none")


def print_outputs(name, model):
    print(name, json.dumps(model.eval()(input_ids=texts[:3]).logits.flatten().tolist()), flush=True)


print_outputs("base", base)
if len(sys.argv) > 1:
    print_outputs("loaded", PeftModel.from_pretrained(base, sys.argv[1]))
else:
    lora = LoraConfig(task_type="SEQ_CLS", r=2, lora_alpha=5, fan_in_fan_out=True, modules_to_save=["ln_f"])
    model = get_peft_model(base.train(), lora, "wards")
    althing.train("adapter", model, torch.utils.data.TensorDataset(texts, texts[:, -1] % 2), losses)
    print_outputs("trained", model)
