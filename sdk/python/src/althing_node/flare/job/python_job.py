"""Reviews a job that is written with FLARE's recipes or its Job API, in any of a project's Python files."""

from __future__ import annotations

import ast
import re
import sys
from collections.abc import Collection, Iterable
from pathlib import PurePosixPath

from ...errors import AlthingError
from ..names import require_known
from ..source import last_name, text_of
from . import parts
from .literals import name_options, read_literal, read_settings
from .modules import Module, Origin, Value, name_origin
from .review import UNKNOWN, Finding, Review, Setting

_FILTER_METHOD = re.compile(r"add_(client|server|task)_\w*filters?")
_FILTER_LIST = re.compile(r"task_(data|result)_filters")
_CLASS_PATH = re.compile(r"nvflare(\.\w+)+\.?")
_FOREIGN_PART = re.compile(r"flare|(Recipe|Job|Controller|Aggregator|Filter)$")
_MODEL_BASE = re.compile(r"(Module|Model|Sequential)$")
_MODEL_LIBRARY = re.compile(
    r"(torch\.nn|torchvision\.models|timm|transformers|monai\.networks|keras|tensorflow\.keras|torch_geometric\.nn)\."
)
# These return the model that they are called on.
_MODEL_METHODS = {"to", "cpu", "cuda", "float", "double", "half", "eval", "train"}
_TENSOR_TYPE = re.compile(r"^torch\.|dtype$")
_RUNS_CODE = {"exec", "eval", "__import__", "import_module", "spec_from_file_location", "run_path", "run_module"}
_REFLECTION = {"getattr", "setattr", "vars"}
# These put their first argument in the job.
_ADDING_METHODS = {"to", "to_server", "to_clients", "as_id", "add_controller", "add_executor"}
_STARTING_METHODS = {"execute", "export_job", "simulator_run"}
_OTHER_METHODS = {
    *("run", "export", "finalize", "configured_sites", "set_per_site_config", "set_app_packages", "add_decomposers"),
    *("add_client_config", "add_server_config", "add_client_file", "add_server_file", "enable_log_streaming"),
    *("add_file_to", "add_file_to_server", "add_file_to_clients", "enable_tensor_streaming"),
}


def review_modules(review: Review, modules: Collection[Module], script: Module | None) -> None:
    """Reviews the files that use more of FLARE than its Client API, and those that import them or that they import.

    Args:
        script: the training script. Its own modules, such as the model's, are not taken for a part of the job.
    """
    imported = {module: module.find_imported() for module in modules}
    importing = {module: {one for one in modules if module in imported[one]} for module in modules}
    training = _follow([script] if script else [], imported)
    defining = _follow(filter(_defines_job, modules), importing)
    in_job = defining | (_follow(defining, imported) - training)
    for module in modules:
        checker = _ModuleReview(review, module)
        checker.review_filters()
        if module in in_job:
            checker.review_job()


def _follow(start: Iterable[Module], edges: dict[Module, set[Module]]) -> set[Module]:
    reached, waiting = set(), list(start)
    while waiting:
        if (module := waiting.pop()) not in reached:
            reached.add(module)
            waiting += edges[module]
    return reached


def _defines_job(module: Module) -> bool:
    """A `job.py` counts even without FLARE's names, because a library may build its job."""
    if PurePosixPath(module.path).name == "job.py":
        return True
    names = [dotted for dotted, _ in module.imports if _is_flare(dotted)]
    if names:
        names += [dotted for node in module.nodes if _ends_name(module, node) for dotted in module.trace_imports(node)]
    texts = [text for text in map(text_of, module.nodes) if text and _CLASS_PATH.fullmatch(text)]
    return any(_is_flare(dotted) and not _is_client_api(dotted) for dotted in [*names, *texts])


def _is_flare(dotted: str) -> bool:
    return dotted.partition(".")[0] == "nvflare"


def _is_client_api(dotted: str) -> bool:
    try:
        require_known(dotted)
    except AlthingError:
        return False
    return True


def _ends_name(module: Module, node: ast.AST) -> bool:
    """Whether a node reads a whole name such as `a.b.c`, and not its beginning."""
    is_read = isinstance(node, ast.Name | ast.Attribute) and isinstance(node.ctx, ast.Load)
    return is_read and not isinstance(module.parents[node], ast.Attribute)


class _ModuleReview:
    def __init__(self, review: Review, module: Module):
        self._review, self._module = review, module

    def review_filters(self) -> None:
        """Finds filters by the way they are added, which needs no import."""
        for node in self._module.nodes:
            name = last_name(node) or text_of(node) or ""
            parent = self._module.parents.get(node)
            if _FILTER_LIST.fullmatch(name):
                self._refuse(name, node, parts.FILTER)
            elif _FILTER_METHOD.fullmatch(name):
                self._refuse_filter(parent if isinstance(parent, ast.Call) and parent.func is node else node, name)

    def review_job(self) -> None:
        for dotted, statement in self._module.imports:
            # What a module or a `*` provides is judged where it is used.
            if _is_flare(dotted) and parts.name_part(dotted)[:1].isupper():
                self._review_name(dotted, statement)

        for node in self._module.nodes:
            if _ends_name(self._module, node):
                self._review_reference(node)
            elif isinstance(node, ast.Call):
                self._review_call(node)
            elif isinstance(node, ast.ClassDef):
                self._review_class(node)
            elif isinstance(node, ast.Dict):
                for key, value in zip(node.keys, node.values, strict=True):
                    self._review_entry(text_of(key), value)
            elif isinstance(node, ast.Assign):
                for target in node.targets:
                    self._review_store(target, node.value)
            elif (text := text_of(node)) and _CLASS_PATH.fullmatch(text) and parts.name_part(text)[:1].isupper():
                self._review_name(text, node)

    def _review_name(self, dotted: str, node: ast.AST) -> None:
        if dotted.endswith("JobMetaKey.SCOPE") or "JobMetaKey.SCOPE." in dotted:
            self._refuse("scope", node, parts.SCOPE)
        if parts.is_harmless(dotted):
            return
        name = parts.name_part(dotted)
        if parts.CROSS_SITE.search(name) and self._is_switched_off(node):
            self._review.notices.append(f"{name} ({self._module.locate(node)}) is off by default, and never runs here.")
        else:
            self._refuse(name, node, parts.explain_part(dotted))

    def _is_switched_off(self, node: ast.AST) -> bool:
        """Whether it runs only with a command-line switch. That excuses an evaluation, and never a filter."""
        while (parent := self._module.parents.get(node)) is not None:
            test = parent.test if isinstance(parent, ast.If) and node in parent.body else None
            if test is not None and read_literal(Value(self._module, test), with_defaults=True) is False:
                return True
            node = parent
        return False

    def _review_reference(self, node: ast.AST) -> None:
        parent = self._module.parents[node]
        for dotted in self._trace_flare(node):
            self._review_name(dotted, node)
            # Its options are then out of sight, as in `functools.partial(FedAvgRecipe, ...)`.
            is_passed = isinstance(parent, ast.keyword | ast.List | ast.Tuple | ast.Dict) or (
                isinstance(parent, ast.Call) and parent.func is not node and last_name(parent.func) != "isinstance"
            )
            if is_passed and dotted.rpartition(".")[2] in parts.CONFIGURED:
                self._refuse(parts.name_part(dotted), node, parts.UNDETERMINED)

    def _trace_flare(self, node: ast.AST) -> list[str]:
        return list(filter(_is_flare, self._module.trace_imports(node)))

    def _review_class(self, node: ast.ClassDef) -> None:
        bases = [dotted for base in node.bases for dotted in self._trace_flare(base)]
        parent = next((one for one in bases if not _is_client_api(one) and not one.startswith("nvflare.fuel.")), None)
        if parent is not None:
            self._refuse(node.name, node, parts.explain_part(parent))

    def _review_entry(self, key: str | None, value: ast.AST) -> None:
        """A dictionary may be a configuration, such as that of `add_server_config`."""
        if key in parts.REFUSED_OPTIONS and key != "task_name":
            self._review_option(key, Value(self._module, value))
        elif key == "scope" and read_literal(Value(self._module, value)) not in (None, ""):
            self._refuse(key, value, parts.SCOPE)
        elif key in ("workflows", "executors", "components"):
            section = read_literal(Value(self._module, value))
            if section != [] and not isinstance(section, int):
                self._refuse(key, value, parts.UNDETERMINED)

    def _review_store(self, target: ast.AST, value: ast.AST) -> None:
        if isinstance(target, ast.Subscript):
            self._review_entry(text_of(target.slice), value)
        elif isinstance(target, ast.Attribute) and last_name(target.value) != "self":
            option = target.attr.lstrip("_")
            if option in parts.REFUSED_OPTIONS or option == "aggregator":
                self._review_option(option, Value(self._module, value))
            elif self._is_instance(target.value, parts.CONFIGURED):
                self._refuse(target.attr, target, "It changes a part of the job after that was built.")
            elif self._trace_flare(target.value):
                self._refuse(target.attr, target, "It replaces a part of FLARE.")

    def _review_call(self, call: ast.Call) -> None:
        called = last_name(call.func) or ""
        given = [*call.args, *(keyword.value for keyword in call.keywords)]
        for dotted in self._module.trace_imports(call.func):
            if _is_flare(dotted):
                self._review_options(dotted, call)
            elif self._is_foreign(dotted) and (_FOREIGN_PART.search(dotted) or any(map(self._is_job, given))):
                self._refuse(parts.name_part(dotted), call, parts.explain_part(dotted, parts.UNDETERMINED))

        # `eval` is also a method of PyTorch's modules.
        runs_code = called in _RUNS_CODE and (called != "eval" or isinstance(call.func, ast.Name))
        reflects = called in _REFLECTION and any(self._is_instance(one, parts.CONFIGURED) for one in call.args[:1])
        if runs_code or reflects:
            self._refuse(called, call, parts.UNDETERMINED)
        if called == "set_per_site_config":
            self._review.settings.append(Setting("arguments", UNKNOWN, self._module.locate(call)))
        if isinstance(call.func, ast.Attribute):
            self._review_method(call, call.func)

    def _review_method(self, call: ast.Call, method: ast.Attribute) -> None:
        name, keywords = method.attr, {keyword.arg: keyword.value for keyword in call.keywords}
        is_job = self._is_job(method.value)
        # A tensor has `to` as well, with a device and perhaps a type.
        has_target = "target" in keywords or any(not _TENSOR_TYPE.search(ast.unparse(one)) for one in call.args[1:2])
        is_adding = name in _ADDING_METHODS and (name != "to" or is_job or has_target)
        if name == "add_filter" or (is_adding and "filter_type" in keywords):
            self._refuse_filter(call, name)
        elif is_adding:
            self._review_component(Value(self._module, call.args[0] if call.args else keywords.get("obj", call)), name)
        elif name in _STARTING_METHODS and not is_job:
            names = [one for origin in self._module.trace(method.value) for one in name_origin(origin)]
            for dotted in filter(self._is_foreign, names):
                self._refuse(parts.name_part(dotted), call, parts.explain_part(dotted, parts.UNDETERMINED))
        elif is_job and name not in _OTHER_METHODS | _STARTING_METHODS and not _FILTER_METHOD.fullmatch(name):
            self._refuse(name, call, parts.UNDETERMINED)

    def _review_options(self, dotted: str, call: ast.Call) -> None:
        name = dotted.rpartition(".")[2]
        if not parts.is_harmless(dotted) or name not in parts.CONFIGURED | parts.MODEL_HOLDERS:
            return
        options, unknown = name_options(name, Value(self._module, call))
        for node in unknown:
            label = last_name(node.value if isinstance(node, ast.Starred) else node) or name
            self._refuse(label, node, f"These arguments of {name} are not literal. They may include exclude_vars.")
        for option, value in options.items():
            self._review_option(option, value, must_be_known=name in parts.CONFIGURED)
        self._review.settings += read_settings(name, options, self._module.locate(call))

    def _review_option(self, option: str, value: Value, must_be_known: bool = True) -> None:
        place = value.module.locate(value.node)
        if option in parts.COMPONENT_OPTIONS:
            self._review_component(value, option)
        else:
            parts.review_option(self._review, option, read_literal(value), place, must_be_known)

    def _review_component(self, value: Value, context: str) -> None:
        """Refuses a value unless each of its origins is a known class, a model, a file's name or plain settings."""
        for origin in value.module.trace(value.node):
            if isinstance(origin, Value) and _is_plain(origin):
                continue
            for dotted in name_origin(origin) or [f"?.{context}"]:
                if not parts.is_harmless(dotted) and not dotted.startswith("os.path."):
                    reason = parts.UNDETERMINED if dotted.startswith("?") else parts.explain_part(f"{context} {dotted}")
                    self._refuse(parts.name_part(dotted), value.node, reason)

    def _refuse_filter(self, node: ast.AST, method: str) -> None:
        """Names the filter's class if it can, so that one waiver covers its import and its use."""
        given: list[ast.expr] = []
        if isinstance(node, ast.Call):
            given = [*node.args[:1], *(one.value for one in node.keywords if one.arg in ("filter", "obj"))]
        names = [name for one in given for origin in self._module.trace(one) for name in name_origin(origin)]
        for name in names or [method]:
            self._refuse(method if name.startswith("?") else parts.name_part(name), node, parts.FILTER)

    def _is_foreign(self, dotted: str) -> bool:
        """Whether a name is from a library other than FLARE and Python's own, which this review cannot read."""
        root = dotted.partition(".")[0]
        if root in ("?", "nvflare") or root in sys.stdlib_module_names:
            return False
        return not self._module.find_modules(root) and not self._module.find_modules(dotted.rpartition(".")[0])

    def _is_job(self, node: ast.AST) -> bool:
        if isinstance(node, ast.Attribute) and node.attr in ("job", "_job"):
            return self._is_job(node.value)
        return self._is_instance(node, parts.JOBS)

    def _is_instance(self, node: ast.AST, classes: Collection[str]) -> bool:
        made = [one for one in self._module.trace(node) if isinstance(one, Value) and isinstance(one.node, ast.Call)]
        names = [name for origin in made for name in name_origin(origin)]
        return any(_is_flare(name) and name.rpartition(".")[2] in classes for name in names)

    def _refuse(self, name: str, node: ast.AST, reason: str) -> None:
        self._review.findings.append(Finding(name, self._module.locate(node), reason))


def _is_plain(origin: Value) -> bool:
    return isinstance(origin.node, ast.Constant | ast.JoinedStr | ast.Dict) or _is_model(origin)


def _is_model(origin: Origin) -> bool:
    if not isinstance(origin, Value) or not isinstance(origin.node, ast.Call):
        return False
    callee = origin.node.func
    if isinstance(callee, ast.Attribute) and callee.attr in _MODEL_METHODS:
        # A variable that is assigned its own result, as in `net = net.cpu()`, is judged by its other values.
        owners = [one for one in origin.module.trace(callee.value) if not _converts_variable(one)]
        return bool(owners) and all(map(_is_model, owners))
    callees = origin.module.trace(callee)
    return bool(callees) and all(map(_builds_model, callees))


def _converts_variable(origin: Origin) -> bool:
    """Whether it is the value in `net = net.cpu()`."""
    if not isinstance(origin, Value) or not isinstance(origin.node, ast.Call):
        return False
    callee, parent = origin.node.func, origin.module.parents[origin.node]
    if not isinstance(callee, ast.Attribute) or not isinstance(parent, ast.Assign):
        return False
    return callee.attr in _MODEL_METHODS and ast.unparse(callee.value) == ast.unparse(parent.targets[0])


def _builds_model(origin: Origin) -> bool:
    """Whether it is a class or function of a library of models, or a class that is derived only from models."""
    if isinstance(origin, str):
        return _MODEL_LIBRARY.match(origin) is not None
    if not isinstance(origin.node, ast.ClassDef) or not origin.node.bases:
        return False
    others = [base for base in origin.node.bases if not _MODEL_BASE.search(ast.unparse(base))]
    parents = [[one for one in origin.module.trace(base) if one != origin] for base in others]
    return all(found and all(map(_builds_model, found)) for found in parents)
