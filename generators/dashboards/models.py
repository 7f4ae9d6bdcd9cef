"""Language model rows for the operations and executive dashboards."""

from generators.dashboards.panel import Panel, Row, Target, Unit
from generators.dashboards.promql import grown, or_zero, quantile, recent
from incident_commander._adapters.telemetry.instruments import incidents, models

_BLUE = ((None, "blue"),)
_COST = f"({grown(models.MODEL_COST)})"
_UNSUCCESSFUL = 'result!="Answered"'

MODELS = Row(
    "Language models",
    (
        Panel(
            "Requests by model",
            "A request falls back from one model to the next until one responds.",
            Unit.SHORT,
            [Target(or_zero(recent(models.MODEL_CALLS, ("task", "model"))), "{{task}}: {{model}}")],
            width=8,
            stack=True,
        ),
        Panel(
            "Unsuccessful requests",
            "Failed: no response. Misshapen: invalid format. Blocked: stopped by a guardrail. NotPaid: over budget.",
            Unit.SHORT,
            [Target(or_zero(recent(models.MODEL_CALLS, ("model", "result"), _UNSUCCESSFUL)), "{{model}}: {{result}}")],
            width=8,
            stack=True,
        ),
        Panel(
            "Model latency (p90)",
            "By model and task, over the last hour.",
            Unit.SECONDS,
            [Target(quantile(0.9, models.MODEL_LATENCY, ("task", "model"), window="1h"), "{{task}}: {{model}}")],
            width=8,
        ),
        Panel(
            "Tokens",
            "Input and output tokens, as reported by the provider.",
            Unit.SHORT,
            [Target(or_zero(recent(models.MODEL_TOKENS, ("model", "direction"))), "{{model}}: {{direction}}")],
            width=6,
            stack=True,
        ),
        Panel(
            "Cost",
            "Based on the configured prices.",
            Unit.DOLLARS,
            [Target(or_zero(recent(models.MODEL_COST, ("task", "model"))), "{{task}}: {{model}}")],
            width=6,
            stack=True,
        ),
        Panel(
            "Claims dropped",
            "Claims without evidence, or with commands or invented names. If a model has many, use another for that "
            "task.",
            Unit.SHORT,
            [Target(or_zero(recent(models.CLAIMS_DROPPED, ("task", "model"))), "{{task}}: {{model}}")],
            width=6,
            stack=True,
        ),
        Panel(
            "Budgets exhausted",
            "Budget periods in which a request was blocked. Incidents continued without a model.",
            Unit.SHORT,
            [Target(or_zero(recent(models.MODEL_CAPS, ("scope", "period"))), "{{scope}}: {{period}}")],
            width=6,
            stack=True,
        ),
    ),
)


def _build_cost_panel(title: str, description: str, expr: str) -> Panel:
    return Panel(
        title,
        description,
        Unit.DOLLARS,
        [Target(or_zero(expr), instant=True)],
        "stat",
        8,
        4,
        decimals=2,
        thresholds=_BLUE,
    )


MODEL_COSTS = Row(
    "Language model costs",
    (
        _build_cost_panel("Models", "Total cost of all requests in US dollars.", _COST),
        Panel(
            "Per Incident",
            "Total cost divided by finished Incidents. Most Incidents need no model.",
            Unit.DOLLARS,
            [Target(or_zero(f"{_COST} / ({grown(incidents.INCIDENTS_ENDED)} > 0)"), instant=True)],
            "stat",
            8,
            4,
            decimals=4,
            thresholds=_BLUE,
        ),
        _build_cost_panel(
            "Saved by cheaper models",
            "Savings compared with using the most expensive configured model for the same tokens.",
            f"({grown(models.MODEL_SAVED)})",
        ),
    ),
)
