"""The option references for destinations, audit sinks and language models."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from generators.reference.markdown import cell
from incident_commander.adapters import destinations, event_sinks, llm
from incident_commander.ports import Driver

_HEAD = """\
# Destination options

<!-- Made by `make generate` from operator/incident_commander/adapters/destinations; change that. -->

Options for each type in `notifications.destinations`. [Destinations](../destinations.md) has examples, and what to
create in each product.
"""
_SINKS = """\
# Audit sink options

<!-- Made by `make generate` from operator/incident_commander/adapters/event_sinks; change that. -->

Options for each type in `audit.sinks`. [The audit record](../audit.md) has examples.
"""
_MODELS = """\
# Language model options

<!-- Made by `make generate` from operator/incident_commander/adapters/llm; change that. -->

Options for each type in `languageModels.models`. [Language models](../language-models.md) has examples.
"""
_GUARDRAIL = """
## Guardrail options

Options for `languageModels.guardrail`.
"""


def page() -> str:
    """Render the destination options page."""
    return _HEAD + _format_table(destinations.DRIVERS)


def sinks() -> str:
    """Render the audit sink options page."""
    return _SINKS + _format_table(event_sinks.DRIVERS)


def models() -> str:
    """Render the language model options page."""
    return _MODELS + _format_table(llm.DRIVERS) + _GUARDRAIL + _format_table(llm.GUARDRAILS)


def _format_table(drivers: Mapping[str, Driver[Any]]) -> str:
    rows = [(name, option, text) for name, driver in drivers.items() for option, text in driver.settings.items()]
    head = "\n| type | option | description |\n|---|---|---|\n"
    return head + "".join(f"| `{name}` | `{option}` | {cell(text)} |\n" for name, option, text in rows)
