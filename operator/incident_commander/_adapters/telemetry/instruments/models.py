"""Language model usage and cost metrics."""

from incident_commander._adapters.telemetry.instruments.instrument import Source, counter, histogram

_TASK = "task name: classify, hypotheses, explain, summary, translate"
_MODEL = "model name in `languageModels.models`"
_RESULTS = "Answered, Failed, Misshapen, Blocked (by the guardrail), NotPaid (a cap is reached)"

MODEL_CALLS = counter(
    "language_model_calls_total",
    Source.COORDINATOR,
    "Language model requests. An unusable response falls back to the next model. Misshapen: the response did not "
    "match the schema.",
    task=_TASK,
    model=f"{_MODEL}; none: the guardrail blocked the request",
    result=_RESULTS,
)
MODEL_LATENCY = histogram(
    "language_model_answer_duration_seconds",
    Source.COORDINATOR,
    "Language model response latency.",
    buckets=(0.25, 0.5, 1.0, 2.0, 3.0, 5.0, 10.0, 15.0, 20.0, 30.0, 60.0, 120.0),
    task=_TASK,
    model=_MODEL,
)
MODEL_TOKENS = counter(
    "language_model_tokens_total",
    Source.COORDINATOR,
    "Input (Read) and output (Written) tokens.",
    task=_TASK,
    model=_MODEL,
    direction="Read, Written",
)
MODEL_COST = counter(
    "language_model_cost_dollars_total",
    Source.COORDINATOR,
    "US dollars that models cost, by the prices in `languageModels.models`.",
    task=_TASK,
    model=_MODEL,
)
MODEL_SAVED = counter(
    "language_model_saved_dollars_total",
    Source.COORDINATOR,
    "US dollars saved compared with using the most expensive configured model for the same tokens.",
    task=_TASK,
)
CLAIMS_DROPPED = counter(
    "language_model_claims_dropped_total",
    Source.COORDINATOR,
    "Model claims dropped for lacking evidence or containing a link, a command, or unsupported names or numbers.",
    task=_TASK,
    model=_MODEL,
)
MODEL_CAPS = counter(
    "language_model_caps_reached_total",
    Source.COORDINATOR,
    "Budget periods in which a spending cap blocked at least one request.",
    scope=("Cluster", "Namespace"),
    period=("hour", "day", "month"),
)
MODELS_UNUSABLE = counter(
    "language_models_unusable_total",
    Source.COORDINATOR,
    "Coordinator starts with an invalid `languageModels` configuration, which disables all models.",
)
