"""Format verdicts, effects and evidence counts."""

from collections.abc import Iterator, Mapping, Sequence

from incident_agents._diagnosis.verdict import Verdict
from incident_commander.api.statement import Hypothesis

VERDICTS = {
    Verdict.CAUSE_FOUND: "Cause",
    Verdict.HEALTHY: "Healthy",
    Verdict.UNKNOWN: "Unknown",
    Verdict.INCONCLUSIVE: "Inconclusive",
}
_NAMES = {"logLines": "log lines", "metrics": "series"}


def format_counts(evidence_counts: Mapping[str, int]) -> str:
    """Format evidence counts without API groups, as in ``pods: 12, events: 40, log lines: 7,213``."""
    parts = [f"{_NAMES.get(source, source.split('.', 1)[0])}: {amount:,}" for source, amount in evidence_counts.items()]
    return ", ".join(parts) or "nothing"


def format_consequences(effects: Sequence[Hypothesis]) -> str:
    """Format effects grouped by cause, as in ``CrashLoop in Deployment/shop/web, Deployment/shop/api; JobFailed``."""
    return "; ".join(_group_effects(effects))


def _group_effects(effects: Sequence[Hypothesis]) -> Iterator[str]:
    objects_by_cause: dict[str, list[str]] = {}
    for effect in effects:
        objects_by_cause.setdefault(str(effect.cause), []).extend(
            [str(effect.object)] if effect.object is not None else []
        )
    for cause, objects in objects_by_cause.items():
        yield f"{cause} in {', '.join(dict.fromkeys(objects))}" if objects else cause
