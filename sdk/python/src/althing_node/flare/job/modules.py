"""Finds what the names in a project's Python files stand for, as far as their syntax shows it.

Scopes and the order of statements are ignored: a name has every value that its file gives it anywhere.
"""

from __future__ import annotations

import ast
import builtins
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import PurePosixPath

from ..source import last_name


@dataclass(frozen=True)
class Value:
    """An expression or a definition, and the module in which it is written."""

    module: Module
    node: ast.AST


# A text is the full name of something that is imported from outside the project.
Origin = Value | str


class Module:
    """One file. It enters itself in `project`, which lists the files that each module's name can mean."""

    def __init__(self, path: str, tree: ast.Module, project: dict[str, list[Module]]):
        self.path, self._project = path, project
        words = path.removesuffix(".py").removesuffix("/__init__").split("/")
        for start in range(len(words)):
            project.setdefault(".".join(words[start:]), []).append(self)
        self.nodes = list(ast.walk(tree))
        self.parents = {child: node for node in self.nodes for child in ast.iter_child_nodes(node)}
        self.imports: list[tuple[str, ast.AST]] = []
        """The full name of everything that it imports, with the statement."""
        self.definitions: defaultdict[str, list[ast.AST | str]] = defaultdict(list)
        """A text is an import. A parameter, or the target of a loop or an unpacking, stands for itself."""
        self.uses: defaultdict[str, list[ast.Name]] = defaultdict(list)
        for node in self.nodes:
            self._index(node)

    def _index(self, node: ast.AST) -> None:
        if isinstance(node, ast.Import):
            for alias in node.names:
                root = alias.name.partition(".")[0]
                self.imports.append((alias.name, node))
                self.definitions[alias.asname or root].append(alias.name if alias.asname else root)
        elif isinstance(node, ast.ImportFrom):
            for alias in node.names:
                dotted = f"{node.module}.{alias.name}" if node.module else alias.name
                self.imports.append((dotted, node))
                self.definitions[alias.asname or alias.name].append(dotted)
        elif isinstance(node, ast.FunctionDef | ast.ClassDef):
            self.definitions[node.name].append(node)
        elif isinstance(node, ast.arg):
            self.definitions[node.arg].append(node)
        elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load):
            self.uses[node.id].append(node)
        elif isinstance(node, ast.Name):
            parent = self.parents[node]
            if not isinstance(parent, ast.Assign | ast.AnnAssign | ast.NamedExpr):
                self.definitions[node.id].append(node)
            elif parent.value is not None:
                self.definitions[node.id].append(parent.value)

    def locate(self, node: ast.AST) -> str:
        return f"{self.path}:{getattr(node, 'lineno', 1)}"

    def find_modules(self, dotted: str) -> list[Module]:
        """Returns the project's files that a module's name can mean. A file beside this one hides all others."""
        found = [] if dotted.partition(".")[0] == "nvflare" else self._project.get(dotted, [])
        stem = PurePosixPath(self.path).parent / dotted.replace(".", "/") if found else ""
        return [one for one in found if one.path in (f"{stem}.py", f"{stem}/__init__.py")] or found

    def find_imported(self) -> set[Module]:
        """Returns the project's files that it imports directly."""
        names = {dotted.rsplit(".", depth)[0] for dotted, _ in self.imports for depth in range(dotted.count(".") + 1)}
        return {module for name in names for module in self.find_modules(name)}

    def trace(self, node: ast.AST) -> list[Origin]:
        """Returns what an expression can stand for, through variables, imports and the project's own functions."""
        return list(self._trace(node, set()))

    def trace_imports(self, node: ast.AST) -> list[str]:
        """Returns the full names of what an expression can stand for outside the project."""
        return [origin for origin in self.trace(node) if isinstance(origin, str)]

    def _trace(self, node: ast.AST, seen: set[object]) -> Iterator[Origin]:
        if node in seen:
            return
        seen.add(node)
        if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load):
            yield from self._trace_name(node.id, seen) if self._defines(node.id) else [Value(self, node)]
        elif isinstance(node, ast.IfExp):
            yield from (origin for branch in (node.body, node.orelse) for origin in self._trace(branch, seen))
        elif isinstance(node, ast.Attribute):
            for owner in self._trace(node.value, seen):
                is_import = isinstance(owner, str)
                yield from self._trace_import(f"{owner}.{node.attr}", seen) if is_import else [Value(self, node)]
        elif isinstance(node, ast.Call):
            for callee in self._trace(node.func, seen):
                if isinstance(callee, Value) and isinstance(callee.node, ast.FunctionDef):
                    yield from callee.module._trace_results(callee.node, seen)
                else:
                    yield Value(self, node)
        else:
            yield Value(self, node)

    def _trace_results(self, function: ast.FunctionDef, seen: set[object]) -> Iterator[Origin]:
        results = [one.value for one in ast.walk(function) if isinstance(one, ast.Return) and one.value]
        for result in results:
            yield from self._trace(result, seen)

    def _defines(self, name: str) -> bool:
        return name in self.definitions or ("*" in self.definitions and not hasattr(builtins, name))

    def _trace_name(self, name: str, seen: set[object]) -> Iterator[Origin]:
        starred = [f"{one}".removesuffix("*") + name for one in self.definitions.get("*", [])]
        for definition in self.definitions.get(name, starred):
            if isinstance(definition, str):
                yield from self._trace_import(definition, seen)
            elif isinstance(definition, ast.FunctionDef | ast.ClassDef):
                yield Value(self, definition)
            else:
                yield from self._trace(definition, seen)

    def _trace_import(self, dotted: str, seen: set[object]) -> Iterator[Origin]:
        package, _, name = dotted.rpartition(".")
        owners = [one for one in self.find_modules(package) if one._defines(name)] if package else []
        if not owners or self.find_modules(dotted):
            yield dotted
            return
        for owner in owners:
            if (owner, name) not in seen:
                yield from owner._trace_name(name, seen | {(owner, name)})


def name_origin(origin: Origin) -> list[str]:
    """Returns the names of the classes that an origin is or instantiates, or else its own name if it has one."""
    if isinstance(origin, str):
        return [origin]
    if isinstance(origin.node, ast.ClassDef):
        return [f"{PurePosixPath(origin.module.path).stem}.{origin.node.name}"]
    if isinstance(origin.node, ast.Call):
        return [name for callee in origin.module.trace(origin.node.func) for name in name_origin(callee)]
    name = origin.node.arg if isinstance(origin.node, ast.arg) else last_name(origin.node)
    return [] if name is None else [f"?.{name}"]
