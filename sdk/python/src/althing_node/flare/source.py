"""Reads a script and the modules of its own that it imports, and refuses what cannot run. Executes none of them."""

from __future__ import annotations

import ast
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path

from .fl_model import FLMetaKey
from .names import require_known
from .refusal import unsupported

_CLIENT_MODULES = ("nvflare.client", "nvflare.app_opt.lightning", "nvflare.app_opt.hf")
_KNOWN_META = {FLMetaKey.JOB_ID, FLMetaKey.SITE_NAME, FLMetaKey.CURRENT_ROUND, FLMetaKey.SUBMIT_MODEL_NAME}


class Source:
    """The syntax of a script and of what it imports from `roots`.

    Args:
        roots: the folders in which its imports are found.
        model_module: the module with the first model.
    """

    def __init__(self, script: Path, roots: Sequence[Path], model_module: str = ""):
        self.trees: list[ast.Module] = []
        files = [script, *(file for root in roots for file in _files_of(root, model_module))]
        # The list grows meanwhile.
        for file in files:
            tree = ast.parse(file.read_bytes(), file)
            self.trees.append(tree)
            files += [one for one in dict.fromkeys(_imported_files(tree, file, roots)) if one not in files]
        self.flare_names = sorted({name for tree in self.trees for name in _flare_names(tree)})

    @property
    def validates(self) -> bool:
        """Whether the script asks if a task is an evaluation, or lets a patched `transformers.Trainer` evaluate."""
        is_imported = any(name.endswith(".is_evaluate") for name in self.flare_names)
        return is_imported or self._calls("is_evaluate") or self.evaluates_with_transformers

    @property
    def evaluates_with_transformers(self) -> bool:
        return any("hf" in name.split(".") for name in self.flare_names) and self._calls("evaluate")

    @property
    def uses_lightning(self) -> bool:
        return any(".lightning" in name for name in self.flare_names)

    def _calls(self, name: str) -> bool:
        calls = (node for tree in self.trees for node in ast.walk(tree) if isinstance(node, ast.Call))
        return any(last_name(call.func) == name for call in calls)

    def require_supported(self) -> None:
        """Raises `trainer.flare_unsupported` for the first name of FLARE that would fail in a job."""
        for name in self.flare_names:
            require_known(name)
        if not any(name.startswith(_CLIENT_MODULES) for name in self.flare_names):
            raise unsupported("A script that does not import nvflare.client", "Name the script that trains at a site.")

    def require_known_meta(self, sent_meta: Collection[str]) -> None:
        """Raises `trainer.flare_unsupported` if the script needs a key of `meta` that the job does not send."""
        if unknown := {key for tree in self.trees for key in _required_meta(tree)} - {*_KNOWN_META, *sent_meta}:
            raise unsupported(
                f'Reading meta["{min(unknown)}"] of a received model',
                "The project's job does not send it. Make it an argument of the script.",
            )


def last_name(node: ast.AST) -> str | None:
    """Returns `c` for both `c` and `a.b.c`."""
    return node.attr if isinstance(node, ast.Attribute) else node.id if isinstance(node, ast.Name) else None


def text_of(node: ast.AST | None) -> str | None:
    return node.value if isinstance(node, ast.Constant) and isinstance(node.value, str) else None


def _files_of(root: Path, module: str) -> Iterator[Path]:
    """Yields the files that importing `module` from `root` executes."""
    path = root
    for part in filter(None, module.split(".")):
        path = path / part
        yield from (file for file in (path / "__init__.py", path.parent / f"{part}.py") if file.is_file())


def _imported_files(tree: ast.Module, file: Path, roots: Sequence[Path]) -> Iterator[Path]:
    for node in ast.walk(tree):
        if not isinstance(node, ast.Import | ast.ImportFrom):
            continue
        package, level = (node.module or "", node.level) if isinstance(node, ast.ImportFrom) else ("", 0)
        for root in file.parents[level - 1 : level] if level else roots:
            for alias in node.names:
                yield from _files_of(root, f"{package}.{alias.name}")


def _flare_names(tree: ast.Module) -> Iterator[str]:
    """Yields the full name of everything that a module imports from `nvflare`, or reaches through such an import."""
    bound: dict[str, str] = {}
    for node in _executed(tree):
        if not isinstance(node, ast.Import | ast.ImportFrom) or getattr(node, "level", 0) > 0:
            continue
        for alias in node.names:
            name = f"{node.module}.{alias.name}" if isinstance(node, ast.ImportFrom) else alias.name
            if name.partition(".")[0] != "nvflare":
                continue
            yield name
            if alias.asname or isinstance(node, ast.ImportFrom):
                bound[alias.asname or alias.name] = name
            else:
                bound["nvflare"] = "nvflare"

    for node in _executed(tree):
        attributes: list[str] = []
        while isinstance(node, ast.Attribute):
            attributes.insert(0, node.attr)
            node = node.value
        if isinstance(node, ast.Name) and node.id in bound:
            yield ".".join([bound[node.id], *attributes])


def _executed(node: ast.AST) -> Iterator[ast.AST]:
    """As `ast.walk`, without what only a type checker reads."""
    yield node
    is_for_types = isinstance(node, ast.If) and last_name(node.test) == "TYPE_CHECKING"
    for child in getattr(node, "orelse", []) if is_for_types else ast.iter_child_nodes(node):
        yield from _executed(child)


def _required_meta(tree: ast.Module) -> set[str]:
    """Returns each `key` of `received.meta[key]` that the module neither writes nor tests for."""
    nodes = list(ast.walk(tree))
    received = {
        last_name(node.targets[0])
        for node in nodes
        if isinstance(node, ast.Assign) and isinstance(node.value, ast.Call) and last_name(node.value.func) == "receive"
    }
    reads = [
        (key, node.ctx)
        for node in nodes
        if isinstance(node, ast.Subscript)
        and isinstance(node.value, ast.Attribute)
        and node.value.attr == "meta"
        and last_name(node.value.value) in received - {None}
        and (key := text_of(node.slice)) is not None
    ]
    tested = {text_of(node.left) for node in nodes if isinstance(node, ast.Compare)}
    tested |= {text_of(node.args[0]) for node in nodes if isinstance(node, ast.Call) and node.args}
    written = {key for key, use in reads if not isinstance(use, ast.Load)}
    return {key for key, _ in reads if key not in tested and key not in written}
