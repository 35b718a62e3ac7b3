"""Flower's Message API: `strategy.start()` in the `ServerApp`, and `@app.train()` in the `ClientApp`."""

from __future__ import annotations

import collections
import contextlib
import functools
import inspect
import logging
import math
import numbers
import threading
import uuid
from collections.abc import Callable, Iterable, Iterator, Mapping
from types import SimpleNamespace
from typing import Any, ClassVar, NoReturn
from unittest import mock

import numpy
from flwr.app import Array, ArrayRecord, ConfigRecord, Message, MetricRecord, RecordDict
from flwr.serverapp.strategy import Result, Strategy

from .arrays import Named
from .configs import Config, checked
from .loops import (
    EVALUATE,
    TRAIN,
    Aggregate,
    Ending,
    Exchange,
    Instruction,
    Reply,
    Script,
    Sealed,
    Server,
    Setting,
    convert_once,
    require_equal,
)
from .metrics import TRAIN_PREFIX, JobMetrics, keys_beside, log_evaluation
from .refusals import unsupported
from .round_configs import HASH_KEY, hash_configs
from .site import Site
from .strategies import flower_class
from .versions import RUN_ID, require_names

_START = inspect.signature(Strategy.start)
_NEEDED = ("grid", "initial_arrays", "num_rounds")
_OPEN_KINDS = (inspect.Parameter.VAR_POSITIONAL, inspect.Parameter.VAR_KEYWORD)
# Flower's log lines about the number of nodes, which would show that of the stand-ins.
_NODE_COUNTS = ("Sampled %s nodes", "Received %s results")

_thread = threading.local()


@contextlib.contextmanager
def intercept_starts(serve: Callable[..., Any]) -> Iterator[None]:
    """Has each strategy's `start` call `serve(start, strategy, *args, **options)`, also one that a subclass defines."""

    def intercept(start: Callable[..., Any]) -> Callable[..., Any]:
        @functools.wraps(start)
        def call(*args: Any, **options: Any) -> Any:
            return start(*args, **options) if getattr(_thread, "is_playing", False) else serve(start, *args, **options)

        vars(call)["is_intercepted"] = True
        return call

    def prepare_subclass(kind: Any, /, **_: Any) -> None:
        if not hasattr(kind.start, "is_intercepted"):
            kind.start = intercept(kind.start)

    def is_shown(record: logging.LogRecord) -> bool:
        return not any(text in str(record.msg) for text in _NODE_COUNTS)

    logging.getLogger("flwr").addFilter(is_shown)
    with (
        mock.patch.object(Strategy, "start", intercept(Strategy.start)),
        mock.patch.object(Strategy, "__init_subclass__", classmethod(prepare_subclass)),
    ):
        yield


def send_and_receive(grid: Any, messages: Iterable[Any], timeout: float) -> Any:
    """Sends messages through the grid and returns the replies without reading them.

    This replaces the function of the same name in newer Flower releases, which inspects each reply. Under secure
    aggregation, an individual reply cannot be read.
    """
    return grid.send_and_receive(messages, timeout=timeout)


class MessageServer(Server):
    """A call of a strategy's `start`."""

    STRATEGIES, FRACTION, PROXIMAL_KEY = "flwr.serverapp.strategy", "fraction_train", "proximal-mu"
    AGGREGATIONS: ClassVar = {TRAIN: "aggregate_train", EVALUATE: "aggregate_evaluate"}
    METRIC_FUNCTIONS: ClassVar = {TRAIN: "train_metrics_aggr_fn", EVALUATE: "evaluate_metrics_aggr_fn"}

    def __init__(self, start: Callable[..., Any], strategy: Any, /, *args: Any, **options: Any):
        self._start, self.strategy = start, strategy
        parameters = _list_parameters(start)
        self._arguments = dict(zip((one.name for one in parameters), args, strict=False)) | options
        defaults = {one.name: one.default for one in parameters if one.default is not one.empty}
        values = defaults | self._arguments
        self._names = _find_own_names([one.name for one in parameters if one.kind not in _OPEN_KINDS])
        grid, initial, rounds = (values.get(self._names[name]) for name in _NEEDED)
        if grid is None or not isinstance(initial, ArrayRecord) or not isinstance(rounds, numbers.Integral):
            raise unsupported(
                f"{type(strategy).__name__}.start without grid, initial_arrays and num_rounds",
                "Give these parameters the same names or positions as in Flower's Strategy.start.",
            )
        self.rounds, self.timeout_seconds = int(rounds), values.get("timeout")
        self._values, self._initial = values, initial
        self.weight_key = getattr(strategy, "weighted_by_key", "num-examples")
        self.arrays_key = getattr(strategy, "arrayrecord_key", "arrays")
        self.config_key = getattr(strategy, "configrecord_key", "config")

    @property
    def is_stock(self) -> bool:
        # Such a function is the project's code. It may have state, and its decision may depend on the model's shapes.
        return super().is_stock and not self.has_stop_condition

    @property
    def has_stop_condition(self) -> bool:
        return self._values.get("should_stop") is not None

    @property
    def follows_job(self) -> bool:
        return self.is_stock and self._values.get("evaluate_fn") is None

    def read_initial(self, site: Site, run_config: Config) -> Named:
        return _named(self._initial)

    def read_configs(self) -> dict[str, Config]:
        kinds = [kind for kind in (TRAIN, EVALUATE) if f"{kind}_config" in self._values]
        return {kind: dict(self._values[f"{kind}_config"] or {}) for kind in kinds}

    def list_agreed(self) -> list[str]:
        return [self.arrays_key, self.config_key, self.weight_key]

    def can_evaluate(self, site: Site) -> bool:
        if site.is_app:
            require_names(site.client, ("_registered_funcs",), "ClientApp")
        kinds = {name.partition(".")[0] for name in site.handlers}
        if TRAIN not in kinds:
            raise unsupported(
                "strategy.start() with a client that has no @app.train()",
                "As in Flower, a NumPyClient or client_fn needs a strategy from flwr.server.strategy.",
            )
        return EVALUATE in kinds

    def state_config(self, kind: str, configs: list[Config]) -> Config:
        stated = checked(self.read_configs().get(kind, {}))
        if self.overrides("start", f"configure_{kind}"):
            return stated | {HASH_KEY: hash_configs(configs)}
        # With a positive weight, the node adds this key from the job.
        is_idle = kind == TRAIN and flower_class(self.strategy).__name__ == "FedProx" and self.strategy.proximal_mu == 0
        return stated | {self.PROXIMAL_KEY: 0.0} if is_idle else stated

    def probe_metrics(self, site: Site) -> JobMetrics:
        replies = keys_beside(site.sources, self.weight_key)
        keys = set().union(*replies, *keys_beside(site.server_sources, self.weight_key))
        metrics = JobMetrics({TRAIN: keys, EVALUATE: keys}, {TRAIN: keys, EVALUATE: keys})
        for kind, option in self.METRIC_FUNCTIONS.items():
            function = getattr(self.strategy, option, None)
            if function is not None and not getattr(function, "__module__", "").startswith("flwr."):
                metrics.means[kind] = metrics.probe(kind, option, functools.partial(self._call_function, function))
                metrics.own_names |= {name: name for name in metrics.means[kind]}
            elif kind == TRAIN and not self.is_stock:
                # The strategy may read both values of a name that both replies use.
                counts = collections.Counter(key for one in replies for key in one if not key.startswith(TRAIN_PREFIX))
                metrics.means[kind] = {TRAIN_PREFIX + key: (key, 1) for key, count in counts.items() if count > 1}
        return metrics

    def play(self, script: Script, setting: Setting) -> Ending:
        grid = _Grid(self, script, self.count_nodes(setting.clients))
        arguments = self._arguments | {f"{kind}_config": ConfigRecord(one) for kind, one in setting.configs.items()}
        needed = zip(_NEEDED, (grid, _record(setting.initial), setting.rounds), strict=True)
        arguments |= {self._names[name]: value for name, value in needed}
        if (evaluate := self._values.get("evaluate_fn")) is not None:
            arguments["evaluate_fn"] = functools.partial(_evaluate, script, evaluate)

        with contextlib.ExitStack() as stack:
            for kind, name in self.AGGREGATIONS.items():
                method = vars(self.strategy).get(name) or functools.partial(self._call_inherited, name)
                wrapper = functools.partial(self._aggregate, grid, script, kind, method)
                stack.enter_context(mock.patch.object(self.strategy, name, wrapper))
            stack.enter_context(mock.patch.object(_thread, "is_playing", True, create=True))
            result = self._start(self.strategy, **arguments)
        arrays = getattr(result, "arrays", None)
        return Ending(result, _named(arrays) if arrays else None)

    def ask_client(self, site: Site, context: object, exchange: Exchange, flags: set[str]) -> Reply:
        message_type, arrays_key, *config_keys = exchange.instruction.envelope
        configs = {key: ConfigRecord(exchange.instruction.config) for key in config_keys}
        content = RecordDict({arrays_key: _record(exchange.read_arrays()), **configs})
        reply = site.exchange(message_type, content, exchange.number, context)

        for flag in flags if exchange.kind == TRAIN else ():
            if not any(one.get(flag) is True for one in reply.config_records.values()):
                raise unsupported(
                    f"A reply whose ConfigRecord does not set {flag} to True",
                    "The strategy reads it, and secure aggregation cannot tell the strategy which reply it is from.",
                )
        metrics = dict(_only(reply.metric_records, "MetricRecord"))
        weight = metrics.pop(self.weight_key, None)
        if not isinstance(weight, (int, float)) or not 0 <= weight < math.inf:
            raise unsupported(
                f"A reply without a non-negative {self.weight_key}", "The weighted mean needs it in the MetricRecord."
            )
        trained = _named(_only(reply.array_records, "ArrayRecord")) if exchange.kind == TRAIN else None
        return Reply(weight, metrics, trained, metrics.get("num-examples"))

    def read_aggregate(self, kind: str, result: Any) -> Aggregate:
        arrays, metrics = (result or (None, None)) if kind == TRAIN else (None, result)
        return Aggregate(_named(arrays) if arrays else None, None if metrics is None else dict(metrics))

    def pack_metrics(self, metrics: dict[str, float]) -> Any:
        return MetricRecord(metrics)

    def complete(self, ending: Ending, model: Named, missed: Mapping[tuple[str, int], dict[str, float]]) -> Any:
        result = ending.result
        if isinstance(result, Result):
            result.arrays = _record(model)
            for (kind, number), means in missed.items():
                getattr(result, f"{kind}_metrics_clientapp")[number] = MetricRecord(means)
        return result

    def _aggregate(
        self, grid: _Grid, script: Script, kind: str, method: Callable[..., Any], /, *args: Any, **options: Any
    ) -> Any:
        def call(replies: list[Reply] | None) -> Aggregate:
            if replies is None:
                return self.read_aggregate(kind, method(*args, **options))
            messages = grid.pack_replies(replies)
            if len(args) > 1:
                return self.read_aggregate(kind, method(args[0], messages, *args[2:], **options))
            return self.read_aggregate(kind, method(*args, **options | {"replies": messages}))

        result = script.aggregate(kind, call)
        metrics = None if result.metrics is None else MetricRecord(result.metrics)
        return (result.model and _record(result.model), metrics) if kind == TRAIN else metrics

    def _call_inherited(self, name: str, /, *args: Any, **options: Any) -> Any:
        """Looks the method up at each call, because `replacing_base` may have replaced it."""
        return getattr(type(self.strategy), name)(self.strategy, *args, **options)

    def _call_function(self, function: Callable[..., Any], replies: list[tuple[int, Any]]) -> Any:
        records = [MetricRecord({**metrics, self.weight_key: weight}) for weight, metrics in replies]
        return function([RecordDict({"metrics": one}) for one in records], self.weight_key)


class _Grid:
    """Shows a strategy nodes that do not exist, and has a script reply to its messages."""

    run = SimpleNamespace(run_id=RUN_ID)

    def __init__(self, server: MessageServer, script: Script, nodes: int):
        self._server, self._script, self._nodes = server, script, nodes
        self._trainings = self._polls = 0
        self._messages: list[Any] = []
        self._pushed: Any = []

    def get_node_ids(self) -> list[int]:
        # A strategy that keeps asking waits for more.
        self._polls += 1
        self._nodes *= 2 if 4 < self._polls < 12 else 1
        return list(range(1, self._nodes + 1))

    def send_and_receive(self, messages: Iterable[Any], *, timeout: float | None = None) -> Any:
        self._messages, self._polls = list(messages), 0
        if not self._messages:
            return []
        first = require_equal(self._messages, _describe_message)
        message_type, content = first.metadata.message_type, first.content
        kind = message_type.partition(".")[0]
        if kind not in (TRAIN, EVALUATE):
            raise unsupported(f"A {message_type} message", "An individual organization's reply is never visible.")
        if len(content.array_records) != 1 or len(content.config_records) > 1 or content.metric_records:
            raise unsupported(
                f"A message with the records {', '.join(content.keys())}", "It may have one model and one ConfigRecord."
            )

        self._trainings += kind == TRAIN
        config = next((dict(one) for one in content.config_records.values()), {})
        instruction = Instruction(config, (message_type, *content.array_records, *content.config_records))
        read_arrays = functools.partial(_named, *content.array_records.values())
        exchange = Exchange(kind, self._trainings, instruction, read_arrays, len(self._messages))
        replies = self.pack_replies(self._script.answer(exchange))
        return Sealed(replies) if replies and kind == TRAIN and self._script.is_sealed else replies

    def push_messages(self, messages: Iterable[Any]) -> list[str]:
        messages = list(messages)
        for one in messages:
            # As Flower's grids do. An empty ID would mean that the message was not sent.
            vars(one.metadata)["_message_id"] = str(uuid.uuid4())
        self._pushed = self.send_and_receive(messages)
        return [one.metadata.reply_to_message_id for one in self._pushed]

    def pull_messages(self, reply_to_message_ids: object = None, *, message_ids: object = None) -> Any:
        pulled, self._pushed = self._pushed, []
        return pulled

    def pack_replies(self, replies: list[Reply]) -> list[Any]:
        server, messages = self._server, []
        for place, (reply, arrays) in enumerate(zip(replies, convert_once(replies, _record), strict=True)):
            records = {"metrics": _Metrics(reply, server.weight_key)}
            if arrays is not None:
                # Flower's FedAvgM empties the record that it gets.
                records |= {server.arrays_key: ArrayRecord(collections.OrderedDict(arrays))}
                records |= {server.config_key: _Flags(self._script.flags)}
            messages.append(Message(RecordDict(records), reply_to=self._messages[place % len(self._messages)]))
        return messages

    def __getattr__(self, name: str) -> NoReturn:
        raise unsupported(f"A strategy that uses grid.{name}", "It may only list nodes and exchange messages.")


class _Metrics(MetricRecord):  # type: ignore[misc]
    """A reply's metrics. Its source decides what a missing key reads as."""

    def __init__(self, reply: Reply, weight_key: str):
        # Listing keys and values does not count as reading them.
        values = dict(zip(reply.metrics, reply.metrics.values(), strict=True))
        super().__init__({**values, weight_key: reply.weight})
        self.__dict__["_source"] = reply.metrics

    def __getitem__(self, key: str) -> Any:
        return super().__getitem__(key) if key in self else vars(self)["_source"][key]

    def get(self, key: str, default: Any = None) -> Any:
        return self[key] if key in self else vars(self)["_source"].get(key, default)


class _Flags(ConfigRecord):  # type: ignore[misc]
    """A reply's `ConfigRecord`, in which every key is true. `read` gains those that the strategy asks for."""

    def __init__(self, read: set[str]):
        super().__init__()
        self.__dict__["_read"] = read

    def __getitem__(self, key: str) -> bool:
        vars(self)["_read"].add(key)
        return True


def _list_parameters(start: Callable[..., Any]) -> list[inspect.Parameter]:
    """Returns those after `self`. They are Flower's for an override that passes them on without naming them."""
    own = inspect.signature(start).parameters
    is_open = any(one.kind in _OPEN_KINDS for one in own.values())
    return list((_START.parameters if is_open and "initial_arrays" not in own else own).values())[1:]


def _find_own_names(names: list[str]) -> dict[str, str]:
    """Returns an override's name for each needed argument. It may have another one, such as `driver`, in its place."""
    renamed = {needed: own for needed, own in zip(_NEEDED, names, strict=False) if own not in _START.parameters}
    return {name: name if name in names else renamed.get(name, name) for name in _NEEDED}


def _evaluate(script: Script, function: Callable[..., Any], server_round: int, arrays: Any) -> Any:
    def call() -> Any:
        if (metrics := function(server_round, arrays)) is not None:
            log_evaluation(server_round, metrics)
        return metrics

    return script.evaluate(server_round, call, lambda metrics: _Metrics(Reply(1, metrics), "num-examples"))


def _describe_message(message: Any) -> object:
    records = message.content.array_records.items()
    arrays = [(name, key, one.data) for name, record in records for key, one in record.items()]
    return message.metadata.message_type, arrays, [dict(one) for one in message.content.config_records.values()]


def _named(record: Any) -> Named:
    return {name: one.numpy() for name, one in record.items()}


def _record(arrays: Named) -> Any:
    return ArrayRecord(collections.OrderedDict((name, Array(numpy.asarray(one))) for name, one in arrays.items()))


def _only(records: Mapping[str, Any], kind: str) -> Any:
    if len(records) != 1:
        raise unsupported(
            f"A reply with {len(records)} {kind}s", "As in Flower's strategies, it must have exactly one."
        )
    return next(iter(records.values()))
