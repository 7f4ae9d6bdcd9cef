"""The option references for destinations, audit sinks and language models."""

from collections.abc import Mapping
from typing import Any

from generators.reference.markdown import cell
from incident_commander._adapters import destinations, event_sinks, llm
from incident_commander._core.ports import Driver

_HEAD = """\
# Destination options

<!-- Made by `make generate` from operator/incident_commander/_adapters/destinations; change that. -->

A destination is a chat channel, pager, mailbox or webhook that receives notifications about Incidents. Each entry in
the chart value `notifications.destinations` has a `type` and takes that type's options below.
[Destinations](destination-types.md) describes the types and how to set up each service.
"""
_SINKS = """\
# Audit sink options

<!-- Made by `make generate` from operator/incident_commander/_adapters/event_sinks; change that. -->

An audit sink is external storage for the events of every Incident, so that the audit trail outlives the Incident.
Each entry in the chart value `audit.sinks` has a `type` and takes that type's options below. See the
[audit guide](audit.md) for examples.
"""
_MODELS = """\
# Language model options

<!-- Made by `make generate` from operator/incident_commander/_adapters/llm; change that. -->

Language models are optional. They explain Incidents and can propose fixes, but never approve a change. Each entry
in the chart value `languageModels.models` has a `type`, which selects the provider's API, and takes that type's
options below. The operator uses the prices to report costs and enforce spending caps.
[Language models](model-providers.md) describes the types, with examples.
"""
_GUARDRAIL = """
## Guardrail options

A guardrail is a content filter that can block a model request. Set it in the chart value `languageModels.guardrail`.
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
