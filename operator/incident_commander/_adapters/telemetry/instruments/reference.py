"""Generator for ``docs/reference/metrics.md`` (``make generate``)."""

from typing import Any

from incident_commander._adapters.telemetry.instruments.catalogue import CHAPTERS
from incident_commander._adapters.telemetry.instruments.incidents import ACTIONS
from incident_commander._adapters.telemetry.instruments.instrument import CAUSES, Instrument, Source, Values

_SOURCE_NAMES = {
    Source.COORDINATOR: "coordinator",
    Source.SCANNER: "scanner",
    Source.DETECTOR: "detector",
    Source.EXECUTOR: "executor",
    Source.GATEWAY: "gateway",
    Source.AGENTS: "agents",
    Source.DECIDING: "coordinator and executor",
    Source.ALL: "every process",
}
_VALUE_LINKS = {
    CAUSES: "a [cause](causes.md) that a diagnosis can name",
    ACTIONS: "an [action](actions.md)",
}
_HEAD = """# Metrics

<!-- Made by `make generate` from operator/incident_commander/_adapters/telemetry/instruments; change that. -->

This page lists the Prometheus metrics that the operator exports, for your dashboards and alerts. Each entry gives the
metric's type, the [component](lifecycle.md#components) that exports it, and its labels with their values. The
[glossary](glossary.md) defines the terms. The metrics that diagnosis reads are [listed separately](recordings.md).

Every process serves `GET /metrics`: the gateway on its own port (8080), the others on 8081. All names begin with
`incident_commander_`, and all units are base units (seconds, bytes). Each process also exports `process_*` and
`python_*` metrics. Labels never contain object names, except those of Agents (at most 64), so
the number of series does not grow with workloads, namespaces or Incidents.

With several coordinator replicas, use the `max` of gauges and `sum` of counters. Counters whose labels are
all listed here are initialised to 0 so that `increase()` sees the first event.

Label values are explained under [phases and outcomes](lifecycle.md), [votes and offences](consensus.md) and
[reasons](reasons.md).
"""


def render_page() -> str:
    """Render the metrics reference as Markdown."""
    chapters = [
        "\n".join([f"## {title}\n", *(_render_entry(i) for i in instruments)])
        for title, instruments in CHAPTERS.items()
    ]
    return "\n".join([_HEAD, *chapters])


def _render_entry(instrument: Instrument[Any]) -> str:
    lines = [
        f"### `{instrument.name}`\n",
        f"{instrument.type} · {_SOURCE_NAMES[instrument.source]}\n",
        instrument.text + "\n",
    ]
    lines += [f"- `{label}`: {_render_values(values)}" for label, values in instrument.labels.items()]
    if instrument.buckets:
        lines.append(f"- buckets: {', '.join(f'{bound:g}' for bound in instrument.buckets)}")
    return "\n".join(lines).rstrip() + "\n"


def _render_values(values: Values) -> str:
    if isinstance(values, str):
        return values
    return _VALUE_LINKS.get(values) or ", ".join(values)
