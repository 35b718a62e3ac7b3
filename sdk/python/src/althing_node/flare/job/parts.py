"""The classes and options of FLARE 2.4 to 2.9 that plain FedAvg can stand in for. Every other one is refused."""

from __future__ import annotations

import re
from typing import Any

from .review import Finding, Review


def _words(text: str) -> frozenset[str]:
    return frozenset(text.split())


JOBS = _words("FedAvgRecipe NumpyFedAvgRecipe SklearnFedAvgRecipe FedJob BaseFedJob FedAvgJob SAGMLFlowJob")
WORKFLOWS = _words("FedAvg PTFedAvg PTFedAvgEarlyStopping ScatterAndGather")
AGGREGATORS = _words("InTimeAccumulateWeightedAggregator AccumulateWeightedAggregator")
RUNNERS = _words("ScriptRunner BaseScriptRunner ScriptExecutor")
MODEL_HOLDERS = _words("PTModel TFModel PTFileModelPersistor TFModelPersistor NPModelPersistor")
# Options of these can change what is shared or how it is averaged, so each option must be known.
CONFIGURED = JOBS | WORKFLOWS | AGGREGATORS | RUNNERS
# These start the script, carry messages, or store and report results.
_AUXILIARY = _words("""
    ClientAPIExecutor ClientAPILauncherExecutor PTClientAPILauncherExecutor TFClientAPILauncherExecutor
    InProcessClientAPIExecutor PTInProcessClientAPIExecutor TFInProcessClientAPIExecutor SubprocessLauncher
    ExternalConfigurator MetricRelay ConvertToFedEvent FullModelShareableGenerator JoblibModelParamPersistor
    IntimeModelSelector IntimeModelSelectionHandler ValidationJsonGenerator MetricsArtifactWriter PTFileModelLocator
    TFModelLocator TFFileModelLocator NPModelLocator NPFormatter JobLogReceiver JobLogStreamer TensorDecomposer
    SimEnv PocEnv ProdEnv ExecEnv Run Recipe SimulatorRunner FilterType FrameworkType PipeConnectType ExecutionMode
    add_experiment_tracking set_per_site_config set_recipe_meta secret_ref secret_file_ref parse_compare_criteria
    NumpyToKerasModelParamsConverter KerasModelToNumpyParamsConverter NumpyToPTParamsConverter PTToNumpyParamsConverter
    register_monai_types
""")
# Constants, utilities, tracking, and base classes. A subclass in the project is refused under its own name.
_HARMLESS_PACKAGES = re.compile(
    r"nvflare\.(__version__|apis|client|fuel|fuel_opt|lighter|metrics|security|tool|app_opt\.(tracking|lightning)"
    r"|app_common\.(abstract|app_constant|app_event_type|tracking|utils|np\.constants)|app_opt\.pt\.fedproxloss)(\.|$)"
)
# These packages reuse names such as FedAvgRecipe for other algorithms.
_OTHER_PACKAGES = _words("he lr edge ccwf collab xgboost flower")
CROSS_SITE = re.compile(r"cross_?site|global_?(model_?)?eval", re.IGNORECASE)

FILTER = "No filter runs, so what it would withhold or noise is shared. Apply it in the script, before flare.send()."
EXCLUSION = "Every tensor of the first model is averaged and shared. Let --model return only the shared tensors."
AGGREGATION = "The node computes the mean weighted by NUM_STEPS_CURRENT_ROUND, and nobody sees a single update."
WORKFLOW = "The node runs its own FedAvg rounds instead."
COMPONENT = "The node runs no component but the training script."
UNDETERMINED = "It cannot be determined without running the job, and may add a filter, aggregator or workflow."
SCOPE = "It selects the filters in each site's privacy.json, and no filter runs."
# The first whose pattern is in a class's full name applies.
_REASONS = [
    (re.compile(r"filter|privacy|excludevars|crypt|quantiz|blocker", re.IGNORECASE), FILTER),
    (CROSS_SITE, "An organization's own model never leaves it. Only the global model is evaluated."),
    (re.compile(r"aggregat|assembler|shareable_?generator", re.IGNORECASE), AGGREGATION),
    (re.compile(r"workflow|controller|recipe|job|ccwf|fed[a-z]|cyclic|scatter|scaffold", re.IGNORECASE), WORKFLOW),
]

# Each has the values with which it changes nothing.
REFUSED_OPTIONS: dict[str, tuple[tuple[Any, ...], str]] = {
    "exclude_vars": ((None, "", [], {}), EXCLUSION),
    "aggregation_weights": ((None,), AGGREGATION),
    "weigh_by_local_iter": ((True,), AGGREGATION),
    "fedprox_mu": ((None, 0), "The node does not send it. Make it an argument of the script."),
    "start_round": ((0,), "The node's rounds start at 0. To continue a job, set model.start."),
    "task_name": (("train",), WORKFLOW),
    "train_task_name": (("train",), WORKFLOW),
}
_REPLACED_OPTIONS = {
    "initial_ckpt": "Let --model name a function that loads the checkpoint.",
    "source_ckpt_file_full_name": "Let --model name a function that loads the checkpoint.",
    "stop_cond": "Use training.patience in the job.",
    "patience": "Use training.patience in the job.",
}
# Their values are components, which are judged in turn.
COMPONENT_OPTIONS = _words("""
    aggregator model_persistor persistor model_locator locator model_selector intime_model_selector analytics_receiver
    convert_to_fed_event validation_json_generator metrics_artifact_writer executor launcher metric_pipe metric_relay
    task_pipe
""")
_HARMLESS_OPTIONS = _words("""
    name model initial_model model_params model_path num_rounds min_clients n_clients num_clients mandatory_clients
    train_script train_args script script_args task_script_path task_script_args command framework execution_mode
    launch_external_process launch_once launch_timeout shutdown_timeout pipe_connect_type server_expected_format
    params_transfer_type params_exchange_format aggregator_data_kind expected_data_kind key_metric key_metric_mode
    negate_key_metric best_model_filename save_filename memory_gc_rounds client_memory_gc_rounds
    server_memory_gc_rounds cuda_empty_cache enable_tensor_disk_offload allow_empty_global_weights ignore_result_error
    persistor_id aggregator_id shareable_generator_id task_check_period persist_every_n_rounds snapshot_every_n_rounds
    train_timeout wait_time_after_min_received fail_fast meta_props artifact_location tracking_uri kwargs
    per_site_config
""")


def is_harmless(dotted: str) -> bool:
    """Whether the node can do without a class, function or constant, given by its full or its short name."""
    words = dotted.split(".")
    if len(words) > 1 and words[0] != "nvflare":
        return False
    if _HARMLESS_PACKAGES.match(dotted):
        return True
    is_known = name_part(dotted) in CONFIGURED | MODEL_HOLDERS | _AUXILIARY
    return is_known and _OTHER_PACKAGES.isdisjoint(words)


def name_part(dotted: str) -> str:
    """Returns the class in a name such as `nvflare.FilterType.TASK_RESULT`, or else the last word."""
    words = dotted.split(".")
    return next((word for word in words if word[:1].isupper()), words[-1])


def explain_part(dotted: str, otherwise: str = COMPONENT) -> str:
    return next((reason for pattern, reason in _REASONS if pattern.search(dotted)), otherwise)


def _is_one(weight: Any) -> bool:
    return isinstance(weight, int | float) and weight == 1


def review_option(review: Review, option: str, value: Any, place: str, must_be_known: bool = True) -> None:
    """Judges one option of a part. `value` may be `UNKNOWN`."""
    if option in REFUSED_OPTIONS:
        neutral, reason = REFUSED_OPTIONS[option]
        is_uniform = option == "aggregation_weights" and isinstance(value, dict) and all(map(_is_one, value.values()))
        if value not in neutral and not is_uniform:
            review.findings.append(Finding(option, place, reason))
    elif option in _REPLACED_OPTIONS:
        if value is not None:
            review.notices.append(f"{option} ({place}) does not apply. {_REPLACED_OPTIONS[option]}")
    elif must_be_known and value is not None and option not in _HARMLESS_OPTIONS | COMPONENT_OPTIONS:
        review.findings.append(Finding(option, place, explain_part(option, "The adapter does not know this option.")))
