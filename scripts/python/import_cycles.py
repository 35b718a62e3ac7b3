"""Fails if the modules of a Python package import each other in a cycle.

Usage: `python import_cycles.py PACKAGE_FOLDER`

Every import statement counts, also inside a function or under `TYPE_CHECKING`. `from package import name` depends on
the submodule `name` if there is one, and otherwise on the package's `__init__.py`. A module does not depend on its
parent packages unless it imports from them. Calls of `importlib.import_module` are not followed.
"""

from __future__ import annotations

import ast
import sys
from collections.abc import Collection, Iterator
from graphlib import CycleError, TopologicalSorter
from importlib.util import resolve_name
from pathlib import Path


def find_modules(package: Path) -> dict[str, Path]:
    """Returns the file of each module, by its dotted name."""
    modules = {}
    for file in sorted(package.rglob("*.py")):
        parts = file.relative_to(package.parent).with_suffix("").parts
        modules[".".join(parts).removesuffix(".__init__")] = file
    return modules


def read_imports(module: str, file: Path, known: Collection[str]) -> Iterator[str]:
    """Yields the dotted name of each module that a file imports."""
    package = module if file.name == "__init__.py" else module.rpartition(".")[0]
    for statement in ast.walk(ast.parse(file.read_bytes(), file)):
        if isinstance(statement, ast.Import):
            yield from (alias.name for alias in statement.names)
        elif isinstance(statement, ast.ImportFrom):
            source = resolve_name("." * statement.level + (statement.module or ""), package)
            for alias in statement.names:
                submodule = f"{source}.{alias.name}"
                yield submodule if submodule in known else source


def find_cycles(modules: dict[str, Path]) -> Iterator[list[str]]:
    """Yields cycles that share no import. In each, a module imports the next, and the last is also the first."""
    imports = {module: sorted(set(read_imports(module, file, modules))) for module, file in modules.items()}
    while True:
        try:
            TopologicalSorter(imports).prepare()
            return
        except CycleError as error:
            cycle: list[str] = error.args[1][::-1]
        yield cycle
        for index, module in enumerate(cycle[:-1]):
            imports[module].remove(cycle[index + 1])


def main(folder: str) -> int:
    modules = find_modules(Path(folder).resolve())
    if not modules:
        print(f"{folder} contains no Python module.", file=sys.stderr)
        return 1

    cycles = list(find_cycles(modules))
    for cycle in cycles:
        print(f"Import cycle: {' -> '.join(cycle)}", file=sys.stderr)
    return 1 if cycles else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
