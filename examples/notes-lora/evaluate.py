"""Measures an exported adapter on the notes that train.py leaves out. It needs no node.

Usage: python evaluate.py EXPORT_FOLDER notes.csv
"""

import math
import sys

import torch
from notes import read_notes
from peft import PeftConfig, PeftModel
from transformers import AutoModelForCausalLM, AutoTokenizer

folder, path = sys.argv[1:]
base = PeftConfig.from_pretrained(folder).base_model_name_or_path
tokenizer = AutoTokenizer.from_pretrained(base)
_, notes = read_notes(path)


def measure_perplexity(model: torch.nn.Module) -> float:
    """Returns the exponential of the mean loss over all tokens that follow another."""
    loss, tokens = 0.0, 0
    for note in notes:
        ids = tokenizer(note, return_tensors="pt").input_ids
        with torch.no_grad():
            loss += model(input_ids=ids, labels=ids).loss.item() * (ids.numel() - 1)
        tokens += ids.numel() - 1
    return math.exp(loss / tokens)


model = AutoModelForCausalLM.from_pretrained(base)
before = measure_perplexity(model)
after = measure_perplexity(PeftModel.from_pretrained(model, folder))
print(f"Perplexity on {len(notes)} held-out notes: {before:.1f} before, {after:.1f} after")
