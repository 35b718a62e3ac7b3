"""A strategy's loop in either of Flower's APIs, and the script that stands in for its clients.

The loop runs as it does in Flower. Whenever it sends messages, a `Script` replies: with invented replies in a trial
(trial.py), or with the secure mean in a job (sessions.py).
"""

from __future__ import annotations

import contextlib
import importlib
import math
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any, ClassVar, NoReturn, TypeVar
from unittest import mock

from ..errors import AlthingError
from .arrays import Named
from .configs import Config
from .metrics import JobMetrics
from .refusals import unsupported
from .site import Site
from .strategies import KNOWN, MINIMUMS, flower_class

T = TypeVar("T")

TRAIN, EVALUATE = "train", "evaluate"
# Among aggregated metrics, the loss that the older API returns apart from them.
LOSS_KEY = "(loss)"
_MAX_NODES = 1000


@dataclass
class Reply:
    """A client's reply, or one that stands for several.

    Attributes:
        examples: stated only if it is not the weight.
        arrays: only after training.
        loss: only after an evaluation in the older API.
    """

    weight: float
    metrics: Mapping[str, Any]
    arrays: Named | None = None
    examples: float | None = None
    loss: float = math.nan


@dataclass(frozen=True)
class Instruction:
    """What a message has besides the model. `envelope` is its type and its records' names, in the Message API."""

    config: Config
    envelope: tuple[str, ...] = ()


@dataclass
class Exchange:
    """The equal messages that a strategy sends at once. `number` is the round, and 0 before the first training."""

    kind: str
    number: int
    instruction: Instruction
    read_arrays: Callable[[], Named]
    receivers: int


@dataclass
class Aggregate:
    model: Named | None = None
    metrics: dict[str, Any] | None = None


# Calls the strategy's aggregation with other replies, or else with those that the loop has passed to it.
Call = Callable[[list[Reply] | None], Aggregate]


class Script(ABC):
    """Stands in for a strategy's clients.

    Attributes:
        is_sealed: whether only Flower's own aggregation may read the replies after training.
        flags: the keys that the strategy has read from the replies' `ConfigRecord`, each of which is true.
    """

    is_sealed = False
    flags: set[str]

    @abstractmethod
    def answer(self, exchange: Exchange) -> list[Reply]:
        """Returns the replies, or none for a round that is skipped."""

    @abstractmethod
    def aggregate(self, kind: str, call: Call) -> Aggregate:
        """Runs in place of the strategy's aggregation."""

    @abstractmethod
    def evaluate(self, number: int, call: Callable[[], T], invent: Callable[[Mapping[str, Any]], T]) -> T | None:
        """Runs in place of the server's own evaluation. `invent` runs it with these as the results of `evaluate_fn`."""


@dataclass
class Setting:
    """The values with which a loop starts. `configs` has the Message API's configuration for each kind."""

    initial: Named
    rounds: int
    configs: Mapping[str, Config] = field(default_factory=dict)
    clients: int = 2


@dataclass
class Ending:
    """What the entry point returns, and the model in it. `stop` is the exception that ended the loop instead."""

    result: Any = None
    model: Named | None = None
    stop: BaseException | None = None


class Aggregated(BaseException):
    """Leaves a strategy's method as soon as Flower's own aggregation has this result."""

    def __init__(self, result: Any):
        self.result = result


class Sealed:
    """Replies of which a strategy learns only that there are some."""

    def __init__(self, replies: list[Any]):
        self.replies = replies

    def __bool__(self) -> bool:
        return True

    def _refuse(self, *_: object) -> NoReturn:
        raise AlthingError(
            "The strategy reads the individual replies, and no trial run has shown that it needs only their mean.",
            code="trainer.flower_unsupported",
        )

    __iter__ = __len__ = __getitem__ = _refuse


class Server(ABC):
    """A strategy with the arguments of Flower's entry point."""

    # The module of the API's strategies, and by kind their methods and their functions for metrics.
    STRATEGIES: str
    AGGREGATIONS: ClassVar[Mapping[str, str]]
    METRIC_FUNCTIONS: ClassVar[Mapping[str, str]]
    FRACTION: str
    PROXIMAL_KEY: str

    strategy: Any
    rounds: int
    timeout_seconds: float | None

    @abstractmethod
    def read_initial(self, site: Site, run_config: Config) -> Named:
        """Returns the project's initial model."""

    @abstractmethod
    def read_configs(self) -> dict[str, Config]:
        """Returns `Setting.configs` as the project passes them."""

    @abstractmethod
    def play(self, script: Script, setting: Setting) -> Ending:
        """Runs the strategy's loop."""

    @abstractmethod
    def ask_client(self, site: Site, context: object, exchange: Exchange, flags: set[str]) -> Reply:
        """Sends this organization's client the exchange's message. Its reply must confirm the script's `flags`."""

    @abstractmethod
    def read_aggregate(self, kind: str, result: Any) -> Aggregate:
        """Converts what the strategy's aggregation returns."""

    @abstractmethod
    def pack_metrics(self, metrics: dict[str, float]) -> Any:
        """Returns metrics as a function for metrics does."""

    @abstractmethod
    def complete(self, ending: Ending, model: Named, missed: Mapping[tuple[str, int], dict[str, float]]) -> Any:
        """Returns the entry point's result with the job's model, and the means of the exchanges that it missed."""

    @abstractmethod
    def probe_metrics(self, site: Site) -> JobMetrics:
        """Finds the metrics in the client's source, and what the strategy's functions make of them."""

    @abstractmethod
    def list_agreed(self) -> list[str]:
        """Returns what must be equal at all organizations, besides the arrays' names, shapes and types."""

    @abstractmethod
    def can_evaluate(self, site: Site) -> bool:
        """Returns whether the client takes evaluate messages. Refuses one that does not fit this API."""

    @abstractmethod
    def state_config(self, kind: str, configs: list[Config]) -> Config:
        """Returns the job's `trainConfig` or `evaluateConfig`, given each round's configuration."""

    @property
    def has_known_base(self) -> bool:
        return flower_class(self.strategy).__name__ in KNOWN

    @property
    def is_stock(self) -> bool:
        """Whether the strategy is one whose step the node has, without any code of the project's."""
        base = flower_class(self.strategy)
        is_patched = any(callable(getattr(base, name, None)) for name in vars(self.strategy))
        return self.has_known_base and type(self.strategy) is base and not is_patched

    @property
    def has_stop_condition(self) -> bool:
        """Whether the project passes a function that may end the loop after any round."""
        return False

    @property
    def follows_job(self) -> bool:
        """Whether the job holds all that the server's code passes, so that its run configuration does not matter."""
        return False

    def overrides(self, *methods: str) -> bool:
        base, strategy = flower_class(self.strategy), self.strategy
        own = (getattr(type(strategy), name, None) is not getattr(base, name, None) for name in methods)
        return any(own) or any(name in vars(strategy) for name in methods)

    @property
    def minimum(self) -> int:
        return max(int(getattr(self.strategy, name, 1)) for name in MINIMUMS)

    def count_nodes(self, clients: int) -> int:
        """Returns how many nodes the strategy must see, so that it waits for none and samples this many."""
        fraction = getattr(self.strategy, self.FRACTION, 1) or 1
        return max(self.minimum, min(_MAX_NODES, math.ceil(clients / fraction)))

    @contextlib.contextmanager
    def using_means(self, kind: str, means: dict[str, float] | None) -> Iterator[None]:
        """Replaces the strategy's function for metrics with one that returns `means`, unless that is None."""
        option = self.METRIC_FUNCTIONS[kind]
        if means is None or getattr(self.strategy, option, None) is None:
            yield
            return
        with mock.patch.object(self.strategy, option, lambda *_: self.pack_metrics(means)):
            yield

    @contextlib.contextmanager
    def replacing_base(self, takes_step: bool, interrupts: bool = False) -> Iterator[None]:
        """Lets Flower's own aggregation read sealed replies.

        Args:
            takes_step: false if the node has taken the step already, so that it only averages.
            interrupts: raises `Aggregated` with its result instead of returning it.
        """
        if not self.has_known_base:
            yield
            return
        base, name = flower_class(self.strategy), self.AGGREGATIONS[TRAIN]
        method = getattr(base if takes_step else importlib.import_module(self.STRATEGIES).FedAvg, name)

        def aggregate(*args: Any, **options: Any) -> Any:
            result = method(*map(_unseal, args), **{key: _unseal(one) for key, one in options.items()})
            if interrupts:
                raise Aggregated(result)
            return result

        with mock.patch.object(base, name, aggregate):
            yield


def play_to_end(server: Server, script: Script, setting: Setting) -> Ending:
    """Runs the loop. An exit, or an exception with a name such as `EarlyStopping`, is the strategy's way to stop."""
    try:
        return server.play(script, setting)
    except BaseException as error:
        if is_stop(error):
            return Ending(stop=error)
        raise


def is_stop(error: BaseException) -> bool:
    if isinstance(error, SystemExit):
        return error.code in (None, 0)
    return "stop" in type(error).__name__.lower() and not isinstance(error, StopIteration)


def require_equal(messages: list[T], describe: Callable[[T], object]) -> T:
    """Returns the first of a strategy's messages, which must all be alike."""
    first = describe(messages[0])
    if any(describe(other) != first for other in messages[1:]):
        raise unsupported(
            "A strategy that sends different models or configurations to its clients",
            "Every organization gets the same message. Put organization-specific values in each organization's "
            "--node-config.",
        )
    return messages[0]


def split_reply(reply: Reply, copies: int) -> list[Reply]:
    """Returns equal replies that share the weight, for a strategy that insists on several."""
    if not float(reply.weight).is_integer() or reply.weight < copies:
        weights = [reply.weight / copies] * copies
    else:
        share, rest = divmod(int(reply.weight), copies)
        weights = [share + (place < rest) for place in range(copies)]
    return [Reply(weight, reply.metrics, reply.arrays, loss=reply.loss) for weight in weights]


def convert_once(replies: list[Reply], convert: Callable[[Named], T]) -> list[T | None]:
    """Converts each reply's arrays. Replies that share their arrays also share the result."""
    distinct = {id(one.arrays): one.arrays for one in replies if one.arrays is not None}
    converted = {key: convert(arrays) for key, arrays in distinct.items()}
    return [converted.get(id(one.arrays)) for one in replies]


def _unseal(value: Any) -> Any:
    return value.replies if isinstance(value, Sealed) else value
