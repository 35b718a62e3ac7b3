"""Finds the metrics that a script computes during or after its training, which describe its local model.

FLARE's convention is to report the metrics of the received model, but many scripts do not follow it. This follows the
source in the order of execution, into the project's own functions. Variables are told apart by their last names alone.
"""

from __future__ import annotations

import ast
import re
from collections import defaultdict
from collections.abc import Iterable, Sequence
from typing import TypeAlias

from .metrics import METRICS_ARGUMENT
from .source import last_name, text_of

# Whether a value is computed after training has begun. A dictionary or tuple has that by key, with None for all others.
Lateness: TypeAlias = "bool | dict[object, Lateness]"

_STEP = re.compile(r"backward|step|minimize|apply_gradients|partial_fit")
_TRAINING = re.compile(r"(\w+_)?(train|fit)(_(?!test_split)\w+)?")
_PREPARING = re.compile(r"(is|get|load|make|build|create|eval|evaluate)_")
# These pass on their arguments or their owner, and read no model.
_CONVERSIONS = {"float", "int", "round", "len", "sum", "min", "max", "mean", "item", "cpu", "detach", "items", "copy"}
_COLLECTING = {"update", "append", "extend"}
_MAX_STATEMENTS = 100_000


class MetricOrder:
    """Takes the syntax of the script, and then that of its own modules. If it is too large, every metric is late."""

    def __init__(self, trees: Sequence[ast.Module]):
        self._functions: defaultdict[str, list[ast.FunctionDef]] = defaultdict(list)
        for node in (node for tree in trees for node in ast.walk(tree)):
            if isinstance(node, ast.FunctionDef):
                self._functions[node.name].append(node)
        self._variables: dict[str | None, Lateness] = {}
        self._received: set[str | None] = set()
        # The functions that are running, with what each has returned so far.
        self._calls: dict[ast.FunctionDef, Lateness] = {}
        self._has_trained = False
        self._statements = 0
        self._sent: Lateness = False
        try:
            self._run(trees[0].body)
        except RecursionError:
            self._sent = True

    def is_late(self, metric: str) -> bool:
        return _is_late(_select(self._sent, metric))

    def _run(self, block: Iterable[ast.AST]) -> None:
        for node in block:
            self._statements += 1
            if self._statements > _MAX_STATEMENTS:
                raise RecursionError
            if isinstance(node, ast.If):
                self._run_either(node)
            elif isinstance(node, ast.For | ast.While):
                self._run_loop(node)
            elif isinstance(node, ast.Assign | ast.AnnAssign | ast.AugAssign):
                self._run_assignment(node)
            elif isinstance(node, ast.Return) and self._calls:
                function = next(reversed(self._calls))
                self._calls[function] = _merge(self._calls[function], self._read(node.value))
            elif isinstance(node, ast.expr):
                self._read(node)
            elif not isinstance(node, ast.FunctionDef | ast.ClassDef):
                self._run(ast.iter_child_nodes(node))

    def _run_either(self, node: ast.If) -> None:
        self._read(node.test)
        variables, had_trained = dict(self._variables), self._has_trained
        self._run(node.body)
        first, first_trains = self._variables, self._has_trained
        self._variables, self._has_trained = variables, had_trained
        self._run(node.orelse)
        if not isinstance(node.body[-1], ast.Continue | ast.Return | ast.Raise):
            self._has_trained |= first_trains
            self._variables |= {name: _merge(one, self._variables.get(name, False)) for name, one in first.items()}

    def _run_loop(self, node: ast.For | ast.While) -> None:
        self._read(node.iter if isinstance(node, ast.For) else node.test)
        had_trained = self._has_trained
        self._run(node.body)
        # A loss that is added up before each step follows the steps of the earlier batches.
        if self._has_trained and not had_trained:
            self._run(node.body)

    def _run_assignment(self, node: ast.Assign | ast.AnnAssign | ast.AugAssign) -> None:
        value = self._read(node.value)
        for target in node.targets if isinstance(node, ast.Assign) else [node.target]:
            if isinstance(node.value, ast.Call) and last_name(node.value.func) == "receive":
                self._received.add(last_name(target))
            self._has_trained |= _is_descent(node, target)
            self._store(target, _merge(value, self._read(target)) if isinstance(node, ast.AugAssign) else value)

    def _store(self, target: ast.expr, value: Lateness) -> None:
        if isinstance(target, ast.Tuple | ast.List):
            for index, one in enumerate(target.elts):
                self._store(one, _select(value, index))
        elif isinstance(target, ast.Subscript):
            self._store(target.value, _merge(self._read(target.value), _put_under(text_of(target.slice), value)))
        else:
            self._variables[last_name(target)] = value
            if isinstance(target, ast.Attribute) and target.attr == "metrics" and last_name(target.value) != "self":
                self._sent = _merge(self._sent, value)

    def _read(self, node: ast.AST | None) -> Lateness:
        if node is None or isinstance(node, ast.Lambda):
            return False
        if isinstance(node, ast.Call):
            return self._call(node)
        if isinstance(node, ast.Name):
            return self._variables.get(node.id, False)
        if isinstance(node, ast.Attribute):
            return _is_late(self._read(node.value)) or self._variables.get(node.attr, False)
        if isinstance(node, ast.Subscript) and isinstance(node.slice, ast.Constant):
            return _select(self._read(node.value), node.slice.value)
        if isinstance(node, ast.Tuple):
            return {index: self._read(one) for index, one in enumerate(node.elts)}
        if isinstance(node, ast.Dict):
            entries = zip(node.keys, map(self._read, node.values), strict=True)
            return _merge(*(value if key is None else _put_under(text_of(key), value) for key, value in entries))
        return _merge(*map(self._read, ast.iter_child_nodes(node)))

    def _call(self, call: ast.Call) -> Lateness:
        name = last_name(call.func) or ""
        owner = call.func.value if isinstance(call.func, ast.Attribute) else None
        of_owner = self._read(owner)
        arguments = [self._read(one) for one in call.args]
        keywords = {one.arg: self._read(one.value) for one in call.keywords}
        named = [value if key is None else _put_under(key, value) for key, value in keywords.items()]
        given = _merge(*arguments, *named)

        if name == "receive":
            self._has_trained = False
            return False
        if name == "FLModel":
            self._sent = _merge(self._sent, keywords.get("metrics", False), *arguments[METRICS_ARGUMENT:][:1])
            return False
        if name in _COLLECTING and owner is not None:
            self._store(owner, _merge(of_owner, given))
            return self._has_trained
        if name == "dict" or name in _CONVERSIONS:
            return _merge(of_owner, given)

        had_trained = self._has_trained
        result = self._enter(call, name, arguments, keywords)
        evaluates_received = had_trained and any(map(self._is_received, [*call.args, *call.keywords]))
        return False if evaluates_received and not _is_late(given) and not _trains(call, name) else result

    def _enter(
        self, call: ast.Call, name: str, arguments: list[Lateness], keywords: dict[str | None, Lateness]
    ) -> Lateness:
        """Runs the project's functions of this name. Any other function may read the model."""
        own = [one for one in self._functions.get(name, []) if one not in self._calls and not _sets_mode(call, one)]
        results: list[Lateness] = []
        for function in own:
            outer = dict(self._variables)
            names = [one.arg for one in function.args.args if one.arg != "self"]
            self._variables.update(zip(names, [*arguments, *[False] * len(names)], strict=False))
            self._variables.update(keywords)
            self._calls[function] = False
            self._run(function.body)
            results.append(self._calls.pop(function))
            stored = (one for one in ast.walk(function) if isinstance(one, ast.Name) and isinstance(one.ctx, ast.Store))
            self._variables |= {one: outer.get(one, False) for one in [*names, *(one.id for one in stored)]}

        if _trains(call, name) and not (own and self._has_trained):
            self._has_trained = True
            return True
        return _merge(*results) if own else self._has_trained

    def _is_received(self, argument: ast.AST) -> bool:
        node = argument.value if isinstance(argument, ast.keyword) else argument
        return isinstance(node, ast.Attribute) and node.attr == "params" and last_name(node.value) in self._received


def _trains(call: ast.Call, name: str) -> bool:
    """PyTorch's `model.train()` only sets a mode."""
    if isinstance(call.func, ast.Attribute) and name == "train" and _has_no_data(call):
        return "trainer" in (last_name(call.func.value) or "").lower()
    return bool(_STEP.fullmatch(name) or (_TRAINING.fullmatch(name) and not _PREPARING.match(name)))


def _sets_mode(call: ast.Call, function: ast.FunctionDef) -> bool:
    """Whether a call is `model.train()`, and not one of the project's own `train(model, ...)`."""
    is_method = [one.arg for one in function.args.args[:1]] == ["self"]
    return isinstance(call.func, ast.Attribute) and function.name == "train" and _has_no_data(call) and not is_method


def _has_no_data(call: ast.Call) -> bool:
    return all(isinstance(one, ast.Constant) for one in [*call.args, *(keyword.value for keyword in call.keywords)])


def _is_descent(node: ast.Assign | ast.AnnAssign | ast.AugAssign, target: ast.expr) -> bool:
    """Whether it is `w -= rate * gradient` or `w = w - rate * gradient`."""
    if isinstance(node, ast.AugAssign):
        return isinstance(node.op, ast.Sub) and isinstance(node.value, ast.BinOp)
    value = node.value
    if not (isinstance(value, ast.BinOp) and isinstance(value.op, ast.Sub)):
        return False
    return isinstance(value.right, ast.BinOp) and ast.unparse(value.left) == ast.unparse(target)


def _put_under(key: str | None, value: Lateness) -> Lateness:
    return {key: value}


def _select(value: Lateness, key: object) -> Lateness:
    return value if isinstance(value, bool) else value.get(key, value.get(None, False))


def _is_late(value: Lateness) -> bool:
    return value if isinstance(value, bool) else any(map(_is_late, value.values()))


def _merge(*values: Lateness) -> Lateness:
    """Returns a value that is late wherever any of them is."""
    keys = {key for value in values if isinstance(value, dict) for key in value}
    if not keys:
        return any(value is True for value in values)
    return {key: _merge(*(_select(value, key) for value in values)) for key in keys | {None}}
