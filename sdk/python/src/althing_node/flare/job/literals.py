"""Reads the rounds, the model and the script's arguments from a job in Python, where they are literal."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Mapping
from typing import Any

from ..source import last_name, text_of
from . import parts
from .modules import Module, Origin, Value
from .review import UNKNOWN, ModelCall, Setting

# The order of the first positional parameters.
_POSITIONS = {
    "FedAvgJob": ("initial_model", "n_clients", "num_rounds"),
    "SAGMLFlowJob": ("initial_model", "n_clients", "num_rounds"),
    "PTModel": ("model",),
    "TFModel": ("model",),
    "PTFileModelPersistor": ("exclude_vars", "model"),
    "ScriptRunner": ("script", "script_args"),
    "ScatterAndGather": ("min_clients", "num_rounds", "start_round"),
    **dict.fromkeys(parts.AGGREGATORS, ("exclude_vars", "aggregation_weights", "expected_data_kind")),
}
_SCRIPT_OPTIONS = {"train_script": "train_args", "script": "script_args", "task_script_path": "task_script_args"}
# The default of FLARE's FedAvg recipes.
_RECIPE_ROUNDS = 2
_MAX_DEPTH = 20
_MAX_TEXT_LENGTH = 10_000
# Each variable can double the work.
_MAX_STEPS = 10_000


def name_options(name: str, call: Value) -> tuple[dict[str, Value], list[ast.AST]]:
    """Returns the options of a call of the class `name`, and the `*` and `**` arguments that cannot be spelled out."""
    assert isinstance(call.node, ast.Call)
    given = call.node.args
    unknown: list[ast.AST] = [one for one in given if isinstance(one, ast.Starred)]
    options = {key: Value(call.module, one) for key, one in zip(_POSITIONS.get(name, ()), given, strict=False)}
    if name in parts.AGGREGATORS and len(given) > len(options):
        options["weigh_by_local_iter"] = Value(call.module, given[-1])

    for keyword in call.node.keywords:
        if keyword.arg is not None:
            options[keyword.arg] = Value(call.module, keyword.value)
        elif (spelled := _spell_out(Value(call.module, keyword.value))) is not None:
            options |= spelled
        else:
            unknown.append(keyword.value)
    return options, unknown


def read_settings(name: str, options: Mapping[str, Value], place: str) -> Iterator[Setting]:
    """Yields the settings in the options of one of FLARE's classes."""
    script = None
    for script_option, arguments_option in _SCRIPT_OPTIONS.items():
        if script_option in options:
            path = read_literal(options[script_option], with_defaults=True)
            script = path if isinstance(path, str) else None
            arguments = options.get(arguments_option)
            text = "" if arguments is None else read_literal(arguments, with_defaults=True)
            yield Setting("arguments", UNKNOWN if "per_site_config" in options else text, place, script)
    if "num_rounds" in options:
        yield Setting("rounds", read_literal(options["num_rounds"], with_defaults=True), place, script)
    elif name.endswith("Recipe"):
        yield Setting("rounds", _RECIPE_ROUNDS, place, script)
    for option in ("model", "initial_model"):
        if option in options and read_literal(options[option]) is not None:
            yield Setting("model", _read_model(options[option]), place, script)


def read_literal(value: Value, with_defaults: bool = False) -> Any:
    """Returns the value of an expression, or `UNKNOWN`.

    Args:
        with_defaults: whether an option of the job's own command line stands for its default.
    """
    try:
        return _Evaluation(with_defaults).evaluate(value, 0)
    except (ValueError, TypeError):
        return UNKNOWN


class _Evaluation:
    def __init__(self, with_defaults: bool):
        self._with_defaults, self._steps = with_defaults, 0

    def evaluate(self, written: Value, depth: int) -> Any:
        """Raises ValueError or TypeError unless the expression is literal."""
        self._steps += 1
        value = _find_single(written)
        if value is None or depth > _MAX_DEPTH or self._steps > _MAX_STEPS:
            raise ValueError
        node = value.node

        def evaluate(inner: ast.AST | None) -> Any:
            if inner is None:
                raise ValueError
            return self.evaluate(Value(value.module, inner), depth + 1)

        if isinstance(node, ast.List | ast.Tuple):
            items = [evaluate(one) for one in node.elts]
            return items if isinstance(node, ast.List) else tuple(items)
        if isinstance(node, ast.Dict):
            return {evaluate(key): evaluate(one) for key, one in zip(node.keys, node.values, strict=True)}
        if isinstance(node, ast.FormattedValue) and node.conversion == -1 and node.format_spec is None:
            return evaluate(node.value)
        if isinstance(node, ast.JoinedStr):
            text = "".join(str(evaluate(one)) for one in node.values)
            if len(text) > _MAX_TEXT_LENGTH:
                raise ValueError
            return text
        if isinstance(node, ast.Attribute) and self._with_defaults:
            return evaluate(_find_default(value.module, node))
        if not isinstance(node, ast.Constant | ast.UnaryOp):
            raise ValueError
        return ast.literal_eval(node)


def _find_single(value: Value) -> Value | None:
    """Returns the only origin of an expression. A list or dictionary that is used anywhere else may have changed."""
    origins = value.module.trace(value.node)
    if len(origins) != 1 or not isinstance(origin := origins[0], Value):
        return None
    is_container = isinstance(origin.node, ast.List | ast.Dict) or _is_dict_call(origin.node)
    if not is_container or origin.node is value.node:
        return origin
    name = last_name(value.node) or ""
    is_direct = origin.node in value.module.definitions.get(name, [])
    return origin if is_direct and len(value.module.uses[name]) == 1 else None


def _is_dict_call(node: ast.AST) -> bool:
    return isinstance(node, ast.Call) and last_name(node.func) == "dict" and not node.args


def _spell_out(written: Value) -> dict[str, Value] | None:
    """Returns the entries of a dictionary whose keys are all literal."""
    if (value := _find_single(written)) is None:
        return None
    if isinstance(value.node, ast.Dict):
        entries = list(zip(map(text_of, value.node.keys), value.node.values, strict=True))
    elif isinstance(value.node, ast.Call) and _is_dict_call(value.node):
        entries = [(keyword.arg, keyword.value) for keyword in value.node.keywords]
    else:
        return None
    spelled = {key: Value(value.module, one) for key, one in entries if key is not None}
    return spelled if len(spelled) == len(entries) else None


def _find_default(module: Module, node: ast.Attribute) -> ast.AST | None:
    """Returns the default of `args.name`, if `args` comes from argparse and nothing else sets that name."""
    parsed = module.trace(node.value)
    if len(parsed) != 1 or not _is_parsed_in(module, parsed[0]):
        return None
    nodes = module.nodes
    is_stored = (isinstance(one, ast.Attribute) and isinstance(one.ctx, ast.Store) and one.attr for one in nodes)
    if node.attr in is_stored or any(last_name(one) == "set_defaults" for one in nodes):
        return None

    calls = {one for one in nodes if isinstance(one, ast.Call) and last_name(one.func) == "add_argument"}
    declared = [one for one in calls if _name_destination(one) == node.attr]
    if len(declared) != 1:
        return None
    keywords = {keyword.arg: keyword.value for keyword in declared[0].keywords}
    is_switch = text_of(keywords.get("action")) == "store_true"
    default = keywords.get("default", ast.Constant(False) if is_switch else None)
    # argparse converts a default that is a text.
    is_converted = text_of(default) is not None and "type" in keywords and last_name(keywords["type"]) != "str"
    return None if is_converted else default


def _is_parsed_in(module: Module, origin: Origin) -> bool:
    if not isinstance(origin, Value) or not isinstance(origin.node, ast.Call):
        return False
    return origin.module is module and last_name(origin.node.func) == "parse_args"


def _name_destination(call: ast.Call) -> str | None:
    stated = [text_of(keyword.value) for keyword in call.keywords if keyword.arg == "dest"]
    flags = [flag for flag in map(text_of, call.args) if flag and flag.startswith("--")]
    return next(iter([*stated, *(flag[2:].replace("-", "_") for flag in flags)]), None)


def _read_model(written: Value) -> Any:
    """Returns a `ModelCall`, or `UNKNOWN`. A model whose variable is used elsewhere may have loaded weights there."""
    literal = read_literal(written, with_defaults=True)
    if isinstance(literal, list):
        return ModelCall("numpy:array", arguments=(literal, "float32"))
    if isinstance(literal, dict) and isinstance(path := literal.get("class_path", literal.get("path")), str):
        return ModelCall(":".join(path.rsplit(".", 1)), keywords=literal.get("args") or {})

    module, call = written.module, written.node
    if isinstance(call, ast.Name) and len(module.uses[call.id]) == len(module.definitions.get(call.id, [])) == 1:
        (definition,) = module.definitions[call.id]
        call = call if isinstance(definition, str) else definition
    if not isinstance(call, ast.Call):
        return UNKNOWN

    root, *attributes = ast.unparse(call.func).split(".")
    imported = module.definitions.get(root, [])
    arguments = [read_literal(Value(module, one), with_defaults=True) for one in call.args]
    keywords = {one.arg or "**": read_literal(Value(module, one.value), with_defaults=True) for one in call.keywords}
    is_literal = "**" not in keywords and not any(one is UNKNOWN for one in [*arguments, *keywords.values()])
    if len(imported) != 1 or not isinstance(imported[0], str) or not is_literal:
        return UNKNOWN
    dotted = ".".join([imported[0], *attributes])
    return ModelCall(":".join(dotted.rsplit(".", 1)), arguments=tuple(arguments), keywords=keywords)
