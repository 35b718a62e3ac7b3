"""Finds the names of a script's metrics in its source, so that they depend on no record."""

from __future__ import annotations

import ast
from collections import defaultdict
from collections.abc import Iterator

from .source import Source, last_name, text_of

# Its position among the arguments of `FLModel`.
METRICS_ARGUMENT = 3


def metric_names(source: Source) -> set[str]:
    """Returns the literal keys that can reach an `FLModel`'s metrics, and those that a `LightningModule` logs.

    It follows variables and functions by their names alone, so it may find a key that is never sent.
    """
    nodes = [node for tree in source.trees for node in ast.walk(tree)]
    values: defaultdict[str | None, list[ast.expr]] = defaultdict(list)
    for node in nodes:
        for name, value in _definitions(node):
            values[name].append(value)

    waiting = [value for node in nodes for value in _sent_metrics(node, source.uses_lightning)]
    keys: set[str | None] = {"eval_loss"} if source.evaluates_with_transformers else set()
    while waiting:
        value = waiting.pop()
        if isinstance(value, ast.Dict):
            keys.update(map(text_of, value.keys))
            waiting += [inner for key, inner in zip(value.keys, value.values, strict=True) if key is None]
        elif isinstance(value, ast.Call) and last_name(value.func) == "dict":
            keys.update(keyword.arg for keyword in value.keywords)
            waiting += [*value.args, *(keyword.value for keyword in value.keywords if keyword.arg is None)]
        elif isinstance(value, ast.Call):
            waiting.append(value.func)
        elif isinstance(value, ast.Tuple | ast.IfExp | ast.BinOp | ast.BoolOp):
            waiting += [child for child in ast.iter_child_nodes(value) if isinstance(child, ast.expr)]
        elif isinstance(value, ast.DictComp):
            waiting += [part for loop in value.generators for part in _items_of(loop.iter)]
        elif (name := last_name(value)) is not None:
            waiting += values.pop(name, [])
    return {key for key in keys if key is not None}


def _sent_metrics(node: ast.AST, uses_lightning: bool) -> Iterator[ast.expr]:
    if isinstance(node, ast.Attribute) and node.attr == "metrics" and isinstance(node.ctx, ast.Store):
        yield node
    if not isinstance(node, ast.Call):
        return
    called = last_name(node.func)
    if called == "FLModel":
        yield from node.args[METRICS_ARGUMENT : METRICS_ARGUMENT + 1]
        yield from (keyword.value for keyword in node.keywords if keyword.arg == "metrics")
    elif uses_lightning and called == "log_dict":
        yield from node.args[:1]
    elif uses_lightning and node.args and ast.unparse(node.func) == "self.log":
        yield _with_key(node.args[0])


def _definitions(node: ast.AST) -> Iterator[tuple[str | None, ast.expr]]:
    """Yields each variable or function to which `node` gives a value or adds keys, with that value."""
    if isinstance(node, ast.FunctionDef):
        yield from ((node.name, one.value) for one in ast.walk(node) if isinstance(one, ast.Return) and one.value)
    elif isinstance(node, ast.Assign | ast.AnnAssign | ast.AugAssign) and node.value is not None:
        for target in node.targets if isinstance(node, ast.Assign) else [node.target]:
            if isinstance(target, ast.Subscript):
                yield last_name(target.value), _with_key(target.slice)
            else:
                yield from ((last_name(one), node.value) for one in getattr(target, "elts", [target]))
    elif isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) and node.func.attr == "update":
        yield last_name(node.func.value), ast.Call(ast.Name("dict"), node.args, node.keywords)


def _with_key(key: ast.expr) -> ast.Dict:
    return ast.Dict([key], [ast.Constant(None)])


def _items_of(node: ast.expr) -> Iterator[ast.expr]:
    """Yields `x` for `x.items()`."""
    if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) and node.func.attr == "items":
        yield node.func.value
