"""Group alerts into one line per alert name and workload. Pure."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.symptoms.alerts import find_workload_alerts
from incident_commander._facts.intake.severity import get_highest_severity, get_severity
from incident_commander._facts.intake.target import get_alert_candidates
from incident_commander.api.incident import Alert
from incident_commander.api.statement import Severity

_SEVERITY_ORDER = (Severity.CRITICAL, Severity.WARNING, Severity.INFO)


@dataclass(frozen=True, slots=True)
class Alerts:
    """Alerts with the same name and object. ``since`` is the earliest start time."""

    name: str
    subject: str
    severity: Severity
    since: datetime
    count: int

    def __str__(self) -> str:
        times = f" ({self.count:,} alerts)" if self.count > 1 else ""
        return f"{self.severity.lower()}: {self.name}, {self.subject or 'no object'}{times}"


def group_alerts(case: Case, affected: Collection[str]) -> list[Alerts]:
    """Group the alerts, sorted by severity, then by whether their object is in ``affected``, then by age."""
    workloads = {id(alert): workload.ref for alert, workload in find_workload_alerts(case)}
    groups: dict[tuple[str, str], list[Alert]] = {}
    for alert in case.evidence.alerts:
        groups.setdefault((alert.name, workloads.get(id(alert)) or _get_subject(alert)), []).append(alert)
    summaries = [
        Alerts(
            name,
            about,
            get_highest_severity(get_severity(a.labels) for a in members),
            min(a.starts_at for a in members),
            len(members),
        )
        for (name, about), members in groups.items()
    ]
    return sorted(
        summaries, key=lambda a: (_SEVERITY_ORDER.index(a.severity), a.subject not in affected, a.since, -a.count)
    )


def format_remainder(groups: Sequence[Alerts], shown: int) -> Iterator[str]:
    """Yield a line that counts the alerts beyond the first ``shown`` groups, if there are any."""
    if more := sum(group.count for group in groups[shown:]):
        yield f"and {more:,} more of {sum(group.count for group in groups):,} alerts"


def _get_subject(alert: Alert) -> str:
    """Return the object that the alert's labels identify, or else the most useful label value."""
    if refs := get_alert_candidates(alert).refs:
        return str(refs[0])
    return next((alert.labels[key] for key in ("service", "pod", "node", "namespace") if alert.labels.get(key)), "")
