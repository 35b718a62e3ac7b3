"""The description of a PEFT adapter names the tensors and settings with which PEFT rebuilds the trained model."""

import contextlib
import copy
import json
import os
import tempfile
import unittest
import warnings
from pathlib import Path

try:
    import peft
    import torch
    import transformers
    from althing_node.torch.adapters import describe_adapter
    from safetensors.torch import save_file
except ImportError:
    peft = None


def build_gpt2():
    config = transformers.GPT2Config(n_embd=8, n_layer=2, n_head=2, vocab_size=30, bos_token_id=1, eos_token_id=1)
    return transformers.GPT2LMHeadModel(config)


def build_classifier():
    config = transformers.DistilBertConfig(dim=8, n_layers=1, n_heads=2, hidden_dim=8, vocab_size=30, num_labels=3)
    return transformers.DistilBertForSequenceClassification(config)


def lora(**settings):
    return peft.LoraConfig(**{"r": 2, "target_modules": ["c_attn"], "fan_in_fan_out": True, **settings})


def compute_scores(model):
    return model.eval()(input_ids=torch.tensor([[3, 4, 5, 6]])).logits


@unittest.skipIf(peft is None, "peft is not installed")
class TestAdapters(unittest.TestCase):
    def setUp(self):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.folder = stack.enter_context(tempfile.TemporaryDirectory())
        stack.enter_context(warnings.catch_warnings())
        warnings.simplefilter("ignore")
        warnings.filterwarnings("error", ".*no PEFT adapter|.*missing adapter keys")

    def load_export(self, trained, base):
        """Changes all that a job could, writes the files as the node does, and loads them onto `base`."""
        adapter = json.loads(json.dumps(describe_adapter(trained)))
        tensors = {name: one for name, one in trained.named_parameters() if one.requires_grad}
        tensors |= {name: one for name, one in trained.named_buffers() if "running_" in name}
        for one in tensors.values():
            one.data += torch.rand_like(one)
        pairs = adapter["tensors"] + [pair for pair in adapter["buffers"] if pair[1] in tensors]
        saved = {name: tensors[source].detach().clone() for name, source in pairs}
        save_file(saved, Path(self.folder, "adapter_model.safetensors"))
        Path(self.folder, "adapter_config.json").write_text(json.dumps(adapter["config"]))
        return peft.PeftModel.from_pretrained(base, self.folder)

    def assert_rebuilds(self, base, wrap):
        trained = wrap(copy.deepcopy(base))
        before = compute_scores(base)
        loaded = self.load_export(trained, base)
        torch.testing.assert_close(compute_scores(loaded), compute_scores(getattr(trained, "inner", trained)))
        self.assertFalse(torch.allclose(compute_scores(loaded)[:, -1], before[:, -1]))

    def test_kinds_of_adapter(self):
        causal = {"task_type": "CAUSAL_LM"}
        cases = {
            "Conv1D": (build_gpt2, lora(lora_alpha=5, **causal)),
            "classification head": (build_classifier, lora(task_type="SEQ_CLS", target_modules="all-linear")),
            "modules_to_save": (build_gpt2, lora(modules_to_save=["ln_f", "lm_head"])),
            "tied modules_to_save": (build_gpt2, lora(modules_to_save=["wte"], ensure_weight_tying=True)),
            "DoRA and biases": (build_gpt2, lora(use_dora=True, bias="all")),
            "patterns": (
                build_gpt2,
                lora(rank_pattern={"h.1.attn.c_attn": 3}, alpha_pattern={"c_attn": 3}, use_rslora=True),
            ),
            "embedding": (build_gpt2, lora(target_modules=r".*\.(wte|c_fc)")),
            "PiSSA": (build_classifier, lora(target_modules=["q_lin"], init_lora_weights="pissa")),
            "trainable tokens": (build_gpt2, lora(trainable_token_indices=[3, 4])),
            "IA3": (build_gpt2, peft.IA3Config(**causal)),
            "LoHa": (build_classifier, peft.LoHaConfig(target_modules=["q_lin", "v_lin"])),
            "prompt": (build_gpt2, peft.PromptTuningConfig(num_virtual_tokens=3, **causal)),
            "prefix": (build_gpt2, peft.PrefixTuningConfig(num_virtual_tokens=3, **causal)),
        }
        for name, (build, config) in cases.items():
            for adapter in ("default", "wards"):
                with self.subTest(name, adapter=adapter):
                    self.assert_rebuilds(
                        build(), lambda base, c=config, a=adapter: peft.get_peft_model(base, copy.deepcopy(c), a)
                    )

    def test_other_ways_to_hold_an_adapter(self):
        def add_natively(base):
            base.add_adapter(lora(), "wards")
            return base

        def add_second(base):
            model = peft.get_peft_model(base, lora())
            model.add_adapter("second", lora(r=3))
            model.set_adapter("second")
            return model

        def unfreeze_layer(base):
            model = peft.get_peft_model(base, lora())
            base.transformer.ln_f.requires_grad_()
            return model

        def nest(base):
            return torch.nn.ModuleDict({"inner": peft.get_peft_model(base, lora())})

        for wrap in (add_natively, add_second, unfreeze_layer, nest):
            with self.subTest(wrap.__name__):
                self.assert_rebuilds(build_gpt2(), wrap)

    def test_learned_statistics_come_with_the_adapter(self):
        base = torch.nn.Sequential(torch.nn.Linear(3, 3), torch.nn.BatchNorm1d(3))
        trained = peft.get_peft_model(copy.deepcopy(base), peft.LoraConfig(r=2, target_modules=["0"]))
        loaded, inputs = self.load_export(trained, base), torch.randn(2, 3)
        torch.testing.assert_close(loaded.eval()(inputs), trained.eval()(inputs))

    def test_only_a_name_on_the_hub_is_stated(self):
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.folder)
        Path("models/ward-7").mkdir(parents=True)
        model = peft.get_peft_model(build_gpt2(), lora(revision="ward-7"))
        for name in ("models/ward-7", "/data/ward-7", "./ward-7", "~/ward-7"):
            model.peft_config["default"].base_model_name_or_path = name
            self.assertNotIn("ward-7", json.dumps(describe_adapter(model)))
        model.peft_config["default"].base_model_name_or_path = "distilbert/distilgpt2"
        self.assertEqual(describe_adapter(model)["baseModel"], "distilbert/distilgpt2")

    def test_a_prompts_first_text_is_not_stated(self):
        model = peft.get_peft_model(build_gpt2(), peft.PromptTuningConfig(task_type="CAUSAL_LM", num_virtual_tokens=3))
        vars(model.peft_config["default"]).update(prompt_tuning_init_text="ward 7", tokenizer_name_or_path="/ward")
        self.assertNotIn("ward", json.dumps(describe_adapter(model)))

    def test_warns_of_an_adapter_that_the_job_cannot_rebuild(self):
        frozen = peft.get_peft_model(build_gpt2(), lora())
        frozen.base_model.model.transformer.h[0].attn.c_attn.lora_A.requires_grad_(False)
        encoded = peft.PromptEncoderConfig(task_type="CAUSAL_LM", num_virtual_tokens=3, encoder_hidden_size=4)
        for model, reason in [
            (frozen, "is not a trainable parameter"),
            (peft.get_peft_model(build_gpt2(), encoded), "further layers"),
            (
                peft.get_peft_model(build_gpt2(), lora(alpha_pattern={"h.0.attn.c_attn": 2, "c_attn": 4})),
                "several entries",
            ),
        ]:
            with self.subTest(reason), self.assertWarnsRegex(UserWarning, f"{reason}.*load_weights"):
                self.assertIsNone(describe_adapter(model))
        self.assertIsNone(describe_adapter(build_gpt2()))
