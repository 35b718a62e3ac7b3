"""Placeholders for the classes and functions of FLARE that have no stand-in, and which of them a job can do without."""

from __future__ import annotations

import inspect
import re
from typing import Any

# These start the script, carry messages, or store and report results. They change neither an update nor the model.
_AUXILIARY = re.compile(
    r"""nvflare\.(fuel|fuel_opt|metrics|app_opt\.(tracking|tensor_stream)|app_common\.(tracking|logging))\.
    | (^|\.)(
        ExternalConfigurator | MetricRelay | ConvertToFedEvent | FullModelShareableGenerator | DecomposerRegister
        | IntimeModelSelector | IntimeModelSelectionHandler | ValidationJsonGenerator | MetricsArtifactWriter
        | (PTFile|TF|TFFile|NP|List)ModelLocator | NP(Formatter|Validator) | (Cell|File)Pipe
        | (TBAnalytics|MLflow|WandB)Receiver
    )$""",
    re.VERBOSE,
)
CROSS_SITE = re.compile(r"cross_?site|global_?(model_?)?eval", re.IGNORECASE)

FILTER = (
    "This filter does not run, so the values that it would withhold or add noise to are shared unfiltered. "
    "Apply it in the script, or in a DXOFilter of your own on the clients' results."
)
AGGREGATION = "The node computes the mean weighted by NUM_STEPS_CURRENT_ROUND, and nobody sees an individual update."
WORKFLOW = "The node runs rounds of FedAvg, FedProx or FedOpt, in which every participant gets the same model."
COMPONENT = "The adapter does not run such a component."
SCOPE = "It selects the filters in each site's privacy.json, which do not run."
# The first whose pattern is in a class's full name applies.
_REASONS = [
    (r"\.he\.|_he\.|WithHE", "Secure aggregation replaces homomorphic encryption. Use FedAvgRecipe."),
    (r"filter|privacy|crypt|blocker", FILTER),
    (r"aggregat|assembler|shareable_?generator", AGGREGATION),
    (r"workflow|controller|recipe|job|ccwf|fed[a-z]|cyclic|scatter|scaffold", WORKFLOW),
]


class _PartType(type):
    def __getattr__(cls, name: str) -> str:
        """A constant, such as `JobMetaKey.SCOPE`, stands for itself."""
        if not name.isupper():
            raise AttributeError(f"The adapter has no {cls.__name__}.{name}.")
        return name


class Part(metaclass=_PartType):
    """Accepts any arguments, and does nothing. It is judged only if it becomes a part of the job."""

    def __init__(self, *arguments: Any, **options: Any):
        self.options = options


def make_placeholder(dotted: str) -> type:
    """Returns a class with this full name."""
    module, _, name = dotted.rpartition(".")
    return type(name, (Part,), {"__module__": module})


def is_auxiliary(part: object) -> bool:
    """Whether a job can do without it. That is never known of a project's own subclass."""
    return isinstance(part, Part) and not is_own(type(part)) and _AUXILIARY.search(name_class(type(part))) is not None


def is_compression(part: object) -> bool:
    """Whether it is one of FLARE's filters that only make messages smaller."""
    return type(part).__module__.startswith("nvflare.app_opt.pt.quantization")


def is_own(kind: Any) -> bool:
    """Whether a class or function comes from the project or another library, and is not a stand-in."""
    return str(kind.__module__).partition(".")[0] not in ("nvflare", "althing_node", "builtins")


def list_own_methods(part: object) -> set[str]:
    """Returns the names of the methods that the project has given to an object, in a subclass or by assignment."""
    names = {name for name, value in vars(part).items() if callable(value) and hasattr(type(part), name)}
    for kind in type(part).__mro__:
        for name, value in vars(kind).items():
            function = getattr(value, "__func__", value)
            if callable(function) and (is_own(kind) or (inspect.isfunction(function) and is_own(function))):
                names.add(name)
    return names - {"__init__"}


def name_class(kind: type) -> str:
    return f"{kind.__module__}.{kind.__name__}"


def explain_part(part: object, otherwise: str = COMPONENT) -> str:
    names = " ".join(name_class(kind) for kind in type(part).__mro__ if "althing_node" not in kind.__module__)
    return next((reason for pattern, reason in _REASONS if re.search(pattern, names, re.IGNORECASE)), otherwise)
