"""Many Incidents, two lines each, so that 80 columns hold whole names."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from rich.console import Console, ConsoleOptions, RenderResult
from rich.text import Text

from incident_commander.api.incident import Incident, Phase
from incident_commander.cli.render.incident import SEVERITY_STYLE, phase_text
from incident_commander.cli.render.text import duration, safe, styled
from incident_commander.history.words.story import opened_at
from incident_commander.views.summary import build_summary

_NAMES = range(16, 43)
"""Columns for names: at least and at most."""
_SEVERITY = 8


@dataclass(frozen=True, slots=True)
class IncidentTable:
    """In the order given. ``namespaces`` writes names as ``namespace/name``.

    A cascade is one entry: what waits for a root that is listed stands beneath it.
    Where a line does not hold a name beside the rest, the name has a line of its own.
    """

    incidents: Sequence[Incident]
    now: datetime
    namespaces: bool

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        """Two lines of each, or three."""
        listed = {i.key[:256] for i in self.incidents if not _waits(i)}
        effects: dict[str, list[Incident]] = {}
        own: list[Incident] = []
        for incident in self.incidents:
            root = _waits(incident)
            (effects.setdefault(root, []) if root in listed else own).append(incident)
        names = [self._name(i) for i in own]
        phases = [phase_text(i) for i in own]
        ages = [self._age(i) for i in own]
        phase = max([len("PHASE"), *(p.cell_len for p in phases)])
        rest = 2 + _SEVERITY + 2 + phase + 2 + max([len("AGE"), *map(len, ages)])
        longest = min(max([*map(len, names), _NAMES.start]), _NAMES.stop - 1)
        width = max(min(longest, options.max_width - rest), 4)
        yield Text(f"{'NAME':{width}}  {'SEVERITY':{_SEVERITY}}  {'PHASE':{phase}}  AGE", style="bold")
        for incident, name, what, age in zip(own, names, phases, ages, strict=True):
            severity = styled(incident.spec.severity, SEVERITY_STYLE[incident.spec.severity])
            beside = Text.assemble("  ", _padded(severity, _SEVERITY), "  ", _padded(what, phase), "  ", age)
            shown = Text(name, style="bold", overflow="fold")
            if len(name) > width:
                yield shown
                shown = Text()
            yield Text.assemble(_padded(shown, width), beside)
            yield Text.assemble("  ", styled(_summary(incident), "dim"))
            for effect in effects.get(incident.key[:256], ()):
                yield Text(f"  └ {self._name(effect)}", overflow="fold")
                yield Text.assemble("    ", styled(f"{_target(effect)}  waits for it", "dim"))

    def _name(self, incident: Incident) -> str:
        return safe(incident.key if self.namespaces else incident.metadata.name)

    def _age(self, incident: Incident) -> str:
        opened = opened_at(incident)
        return duration(self.now - opened) if opened is not None else "-"


def _waits(incident: Incident) -> str:
    """The key of the root's Incident while this one waits for it."""
    cascade = incident.status.cascade
    return cascade.incident if cascade is not None and incident.status.phase is Phase.PENDING else ""


def _target(incident: Incident) -> str:
    return build_summary(incident).target or "no target"


def _summary(incident: Incident) -> str:
    row = build_summary(incident)
    parts = [
        row.target or "no target",
        f"taken over by {row.claimed_by}" if row.claimed_by else "",
        row.cause or (f"effect of {row.root_incident}" if row.root_incident else ""),
        row.action,
    ]
    return "  ".join(part for part in parts if part)


def _padded(text: Text, width: int) -> Text:
    text.pad_right(max(width - text.cell_len, 0))
    return text
