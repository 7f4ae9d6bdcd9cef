"""The limits on what language models receive and may do, including redaction."""

from generators.reference.thresholds.section import Section, duration, percent
from incident_agents._investigation import assessment, loop, prompt
from incident_agents._investigation import scope as investigation_scope
from incident_agents._investigation.tools import logs as log_tools
from incident_agents._investigation.tools import tool
from incident_commander._facts.redaction import generated
from incident_commander._processes.console import mcp
from incident_commander._reporting.llm import (
    allowance,
    classification,
    explanation,
    hypotheses,
    knowledge,
    models,
    summary,
    translation,
)
from incident_commander._reporting.llm.comparison import COMPARE
from incident_commander.api import investigation


def _describe_redaction() -> Section:
    return Section(
        "Redaction",
        "A [random value](secrets.md#secrets-without-a-sensitive-name) is redacted from these lengths.",
        [
            ("Its name suggests key material", generated._MIN_NAMED_LENGTH),
            ("It has mixed case", generated._MIN_MIXED_CASE_LENGTH),
            ("It has one case", generated._MIN_SINGLE_CASE_LENGTH),
        ],
        ("Value", "Characters"),
    )


def _describe_investigations() -> Section:
    budget = allowance.MAX_ALLOWANCE
    return Section(
        "Investigations",
        "See [Investigation checks and limits](investigation.md) and [Assistant tools](assistant-tools.md).",
        [
            ("Tool calls that read", investigation.MAX_STEPS),
            ("Further calls for a fix", investigation.MAX_FIX_STEPS),
            ("Time, unless you set `investigator.timeoutSeconds`", duration(loop.TIMEOUT_SECONDS)),
            (
                "Budget",
                f"{percent(float(allowance.ALLOWANCE_RATIO))} of the tightest spending limit,"
                f" and at most ${budget.dollars} and {budget.tokens:,} tokens",
            ),
            ("History before the Incident, or else before the question", investigation_scope.LOOKBACK),
            ("An error supports a cause if it was last seen before the onset by at most", assessment._MAX_ERROR_LEAD),
            (
                "A change supports a cause",
                f"From {duration(assessment._MAX_CHANGE_LEAD)} before an onset"
                f" to {duration(assessment._MAX_CHANGE_LAG)} after",
            ),
            ("Logs that one call reads", log_tools._MAX_LOGS),
            ("Result of an investigation tool", f"About {tool.MAX_RESULT_BYTES / 1000:g} kB"),
            ("Result of any other MCP tool", f"{mcp.MAX_RESULT_BYTES / 1000:g} kB"),
        ],
        ("Limit", "Value"),
    )


def _describe_model_requests() -> Section:
    tasks = (
        explanation.EXPLAIN,
        prompt.INVESTIGATE,
        hypotheses.SUPPOSE,
        knowledge.GUIDANCE.task,
        knowledge.RECALL.task,
        classification.CLASSIFY,
        summary.SUMMARIZE,
        translation.TRANSLATE,
        COMPARE,
    )
    return Section(
        "Model requests",
        "See [Routing and budgets](model-providers.md#routing-and-budgets).",
        [
            ("Models that are tried for one request", models.MAX_MODELS_TRIED),
            ("Retries after rate limits and server errors", len(models._RETRY_DELAYS_SECONDS)),
            *((f"Timeout for `{task.name}`", duration(task.seconds)) for task in tasks),
        ],
        ("Limit", "Value"),
    )


SECTIONS = (_describe_redaction, _describe_investigations, _describe_model_requests)
