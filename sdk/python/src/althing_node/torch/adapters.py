"""Describes a model's PEFT adapter, so that the node can export the files that `PeftModel.from_pretrained` loads.

The description becomes part of the signed job, which every member reads. It follows from the model's structure and
configuration alone, and holds no paths and none of the settings that only chose the initial values.
"""

from __future__ import annotations

import dataclasses
import enum
import os
import re
import warnings
from typing import Any

from torch import Tensor, nn

_HUB_NAME = re.compile(r"[A-Za-z0-9][\w.-]{0,95}(/[A-Za-z0-9][\w.-]{0,95})?", re.ASCII)
# Settings that the saved tensors make irrelevant, or that describe this machine. Some hold paths or free text.
_OMITTED = re.compile(
    r"auto_mapping|base_model_name_or_path|revision|inference_mode|peft_version|runtime_config|eva_config|loftq_config"
    r"|prompt_tuning_init(_text)?|tokenizer_\w+"
)
# Stated even at their defaults, which another release of PEFT may change.
_ALWAYS_STATED = {"peft_type", "task_type", "r", "lora_alpha"}
# These initializations rewrite the base model from data or random numbers, so loading cannot repeat them.
_UNREPEATABLE_INIT = re.compile(r"corda|loftq|lora_ga|pissa_niter_\d+")


class _NotExportable(Exception):
    """The node's tensors and a public configuration would not reproduce the adapter."""


def describe_adapter(model: nn.Module) -> dict[str, Any] | None:
    """Returns the job's `model.adapter`, or None if the model has no adapter. Warns if one cannot be exported."""
    owner = next((one for one in model.modules() if _has_adapters(one)), None)
    if owner is None:
        return None
    try:
        name = _find_active_adapter(owner)
        config = owner.peft_config[name]
        _require_unordered_patterns(owner, config)
        return {"config": _describe_config(config), **_describe_base(config), **_name_tensors(model, owner, name)}
    except Exception as error:
        # The job can train any model, also one that PEFT itself cannot save.
        reason = error if isinstance(error, _NotExportable) else f"PEFT cannot describe it ({error!r})"
        warnings.warn(
            f"`althing model export` will write no PEFT adapter, because {reason}. Load its model.safetensors with "
            "`althing_node.torch.load_weights`, and then call `save_pretrained`.",
            stacklevel=4,
        )
        return None


def _has_adapters(module: nn.Module) -> bool:
    # A compiled model passes on the attributes of the model inside it.
    return "_orig_mod" not in module._modules and isinstance(getattr(module, "peft_config", None), dict)


def _find_active_adapter(owner: Any) -> str:
    active = getattr(owner, "active_adapters", owner.peft_config)
    names = list(active() if callable(active) else active)
    if len(names) != 1:
        raise _NotExportable(f"{len(names)} adapters are active")
    return str(names[0])


def _require_unordered_patterns(owner: nn.Module, config: Any) -> None:
    """PEFT takes the first pattern that matches a layer, but a signed job does not keep their order."""
    layers = [
        name.removeprefix("base_model.model.") for name, one in owner.named_modules() if hasattr(one, "base_layer")
    ]
    for key in ("rank_pattern", "alpha_pattern"):
        patterns = getattr(config, key, None) or {}
        for layer in layers:
            values = [patterns[one] for one in patterns if re.fullmatch(rf"(.*\.)?({one})", layer)]
            if len(set(values)) > 1:
                raise _NotExportable(f"several entries of its `{key}` match the layer {layer}")


def _describe_base(config: Any) -> dict[str, str]:
    """Names the base model only if it came from the Hub. A relative path can look like such a name."""
    name = str(config.base_model_name_or_path or "")
    return {"baseModel": name} if _HUB_NAME.fullmatch(name) and not os.path.lexists(name) else {}


def _describe_config(config: Any) -> dict[str, Any]:
    """Leaves out default values, so that members and users may have different releases of PEFT."""
    if _UNREPEATABLE_INIT.fullmatch(str(getattr(config, "init_lora_weights", ""))):
        raise _NotExportable("its initialization has changed the base model")

    described = {}
    for field in dataclasses.fields(config):
        value = getattr(config, field.name)
        default = field.default if field.default_factory is dataclasses.MISSING else field.default_factory()
        is_default = value is None or (value == default and field.name not in _ALWAYS_STATED)
        if not (is_default or _OMITTED.fullmatch(field.name) or (field.name, value) == ("init_lora_weights", "eva")):
            described[field.name] = _convert_setting(field.name, value)
    # PEFT appends the names of a classifier's head whenever it wraps a model.
    if "modules_to_save" in described:
        described["modules_to_save"] = sorted(set(described["modules_to_save"]))
    return described


def _convert_setting(key: str, value: Any) -> Any:
    """Returns a setting as JSON."""
    if isinstance(value, enum.Enum):
        return value.value
    if isinstance(value, set | frozenset | list | tuple):
        return [_convert_setting(key, one) for one in (value if isinstance(value, list | tuple) else sorted(value))]
    if isinstance(value, dict):
        return {_convert_setting(key, name): _convert_setting(key, one) for name, one in value.items()}
    if value is None or isinstance(value, bool | int | float) or (isinstance(value, str) and "/" not in value):
        return value
    raise _NotExportable(f"its setting `{key}` is a path or an object")


def _name_tensors(model: nn.Module, owner: nn.Module, adapter: str) -> dict[str, list[list[str]]]:
    """Pairs each name in the adapter's file with the name of the job's tensor.

    PEFT chooses the names, and its tensors are recognized by their memory. Other tensors that training may change keep
    their own names, under which PEFT loads them too.
    """
    from peft import PeftModel, get_peft_model_state_dict

    trained = {_locate(one): name for name, one in model.named_parameters() if one.requires_grad}
    if owner.peft_config[adapter].is_prompt_learning:
        saved = _list_prompt_tensors(owner, adapter)
    else:
        saved = get_peft_model_state_dict(owner, adapter_name=adapter, save_embedding_layers=False)
    missing = next((key for key, one in saved.items() if _locate(one) not in trained), None)
    if missing is not None:
        raise _NotExportable(f"its tensor {missing} is not a trainable parameter")

    places = {_locate(one) for one in saved.values()}
    others = {key: one for key, one in owner.state_dict().items() if isinstance(one, Tensor)}
    others = {key: one for key, one in others.items() if _locate(one) not in places}
    buffers = {_locate(one): name for name, one in model.named_buffers()}
    # Transformers' own `add_adapter` wraps nothing, and saves under the names of a wrapped model.
    prefix = "" if isinstance(owner, PeftModel) else "base_model.model."

    def pair(tensors: dict[str, Tensor], names: dict[object, str]) -> list[list[str]]:
        return [[prefix + key, names[_locate(one)]] for key, one in tensors.items() if _locate(one) in names]

    return {"tensors": pair(saved | others, trained), "buffers": pair(others, buffers)}


def _list_prompt_tensors(owner: Any, adapter: str) -> dict[str, Tensor]:
    """PEFT saves a copy of the prompt encoder's output, which is its embedding unless it has further layers."""
    from peft import get_peft_model_state_dict

    encoder = owner.prompt_encoder[adapter]
    if [name for name, _ in encoder.named_parameters()] != ["embedding.weight"]:
        raise _NotExportable("its prompt is computed by further layers")
    saved = get_peft_model_state_dict(owner, adapter_name=adapter, save_embedding_layers=False)
    if saved["prompt_embeddings"].shape != encoder.embedding.weight.shape:
        raise _NotExportable("its saved prompt is only a part of the trained one")
    return {**saved, "prompt_embeddings": encoder.embedding.weight}


def _locate(tensor: Tensor) -> object:
    """Returns a key that is equal for a parameter and its entry in a state dictionary."""
    return id(tensor) if tensor.is_sparse else (tensor.data_ptr(), tensor.shape)
