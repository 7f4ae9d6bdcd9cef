"""The Incident list. Each entry has two lines, so that full names fit in 80 columns."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime

from rich.console import Console, ConsoleOptions, RenderResult
from rich.text import Text

from incident_commander._cli.render.text import styled
from incident_commander._facts.text.phrases import format_age, to_printable
from incident_commander._reporting.formatting.story import opened_at
from incident_commander._reporting.views.summary import IncidentSummary, build_summary
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.outcomes import OUTCOMES, Tone
from incident_commander.api.statement import Severity

SEVERITY_STYLE = {Severity.CRITICAL: "bold red", Severity.WARNING: "yellow", Severity.INFO: "blue"}
_TONE_STYLE = {Tone.GOOD: "bold green", Tone.PLAIN: "bold yellow", Tone.BAD: "bold red"}
_NAME_WIDTHS = range(16, 43)
"""The allowed widths of the name column."""
_SEVERITY_WIDTH = 8


@dataclass(frozen=True, slots=True)
class IncidentTable:
    """A list of Incidents in the given order. ``namespaces`` shows names as ``namespace/name``.

    Dependent Incidents are nested under their root. A name that is too long gets its own line.
    """

    incidents: Sequence[Incident]
    now: datetime
    namespaces: bool
    summaries: Mapping[str, IncidentSummary] = field(default_factory=dict)
    """Summaries by key, for Incidents that were trimmed to save memory."""

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        """Render the header and two or three lines per Incident."""
        listed = {i.key[:256] for i in self.incidents if not _get_pending_root(i)}
        effects: dict[str, list[Incident]] = {}
        top_level: list[Incident] = []
        for incident in self.incidents:
            root = _get_pending_root(incident)
            (effects.setdefault(root, []) if root in listed else top_level).append(incident)
        names = [self._name(i) for i in top_level]
        phases = [render_phase_text(i) for i in top_level]
        ages = [self._age(i) for i in top_level]
        phase = max([len("PHASE"), *(p.cell_len for p in phases)])
        fixed_width = 2 + _SEVERITY_WIDTH + 2 + phase + 2 + max([len("AGE"), *map(len, ages)])
        longest = min(max([*map(len, names), _NAME_WIDTHS.start]), _NAME_WIDTHS.stop - 1)
        width = max(min(longest, options.max_width - fixed_width), 4)
        yield Text(f"{'NAME':{width}}  {'SEVERITY':{_SEVERITY_WIDTH}}  {'PHASE':{phase}}  AGE", style="bold")
        for incident, name, phase_label, age in zip(top_level, names, phases, ages, strict=True):
            severity = styled(incident.severity, SEVERITY_STYLE[incident.severity])
            columns = Text.assemble("  ", _pad(severity, _SEVERITY_WIDTH), "  ", _pad(phase_label, phase), "  ", age)
            shown = Text(name, style="bold", overflow="fold")
            if len(name) > width:
                yield shown
                shown = Text()
            yield Text.assemble(_pad(shown, width), columns)
            row = self.summaries.get(incident.key) or build_summary(incident)
            flag = "needs attention  " if row.needs_attention and row.phase.terminal else ""
            yield Text.assemble("  ", (flag, "bold red"), styled(_format_summary(row), "dim"))
            for effect in effects.get(incident.key[:256], ()):
                yield Text(f"  └ {self._name(effect)}", overflow="fold")
                yield Text.assemble("    ", styled(f"{_format_target(effect)}  waiting for the root Incident", "dim"))

    def _name(self, incident: Incident) -> str:
        return to_printable(incident.key if self.namespaces else incident.metadata.name)

    def _age(self, incident: Incident) -> str:
        opened = opened_at(incident)
        return format_age(self.now - opened) if opened is not None else "-"


def render_phase_text(incident: Incident) -> Text:
    """Render the phase and, if set, the outcome."""
    status = incident.status
    if status.outcome is None:
        return Text(status.phase.value, style="bold cyan")
    tone = Tone.BAD if status.phase is Phase.ESCALATED else OUTCOMES[status.outcome].tone
    same = status.outcome.value == status.phase.value
    text = status.phase.value if same else f"{status.phase.value}, {status.outcome.value}"
    return Text(text, style=_TONE_STYLE[tone])


def _get_pending_root(incident: Incident) -> str:
    """Return the key of the root Incident that this one is waiting for, or an empty string."""
    cascade = incident.status.cascade
    return cascade.incident if cascade is not None and incident.status.phase is Phase.PENDING else ""


def _format_target(incident: Incident) -> str:
    return build_summary(incident).target or "no target"


def _format_summary(row: IncidentSummary) -> str:
    parts = [
        row.target or "no target",
        f"claimed by {row.claimed_by}" if row.claimed_by else "",
        row.cause or (f"caused by {row.root_incident}" if row.root_incident else ""),
        row.fix if row.fix and row.phase.terminal else row.action,
    ]
    return "  ".join(part for part in parts if part)


def _pad(text: Text, width: int) -> Text:
    text.pad_right(max(width - text.cell_len, 0))
    return text
