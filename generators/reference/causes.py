"""The causes reference: each cause with its object and the facts available to Runbooks."""

from __future__ import annotations

from collections.abc import Mapping

from incident_commander.api.causes import Cause
from incident_commander.api.causes.facts import COMMON, SHARED_FACTS

_HEAD = """\
# Causes and their facts

<!-- Made by `make generate` from operator/incident_commander/api/causes; change that. -->

A diagnosis names one of these causes, the object to act on, and facts. A [Runbook](../runbooks.md) matches on causes
and refers to facts as `${facts.NAME}`. A fact that could not be observed is absent.
Quantities are Kubernetes quantities.

| cause | meaning | object | facts |
|---|---|---|---|
"""


def page() -> str:
    """Render the page."""
    rows = [
        f"| {cause} | {record.meaning} | {record.object} | "
        f"{' '.join(f'`{fact}`' for fact in record.facts.split()) or 'none'} |\n"
        for cause, record in ((cause, cause.record) for cause in Cause)
    ]
    values = [
        f"| `{fact}` of {cause} | {meaning} |\n" for cause in Cause for fact, meaning in cause.record.values.items()
    ]
    return "".join(
        [
            _HEAD,
            *rows,
            "\n## Common workload facts\n\nA cause of a workload or its pods may also have:\n\n",
            _format_table(COMMON),
            "\n## Fact values\n\nThe policy's limits apply to everything that is suggested.\n\n",
            _format_table(SHARED_FACTS),
            *values,
        ]
    )


def _format_table(facts: Mapping[str, str]) -> str:
    return "| fact | meaning |\n|---|---|\n" + "".join(f"| `{fact}` | {meaning} |\n" for fact, meaning in facts.items())
