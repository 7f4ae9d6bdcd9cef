"""What happened in a finished trial."""

from collections.abc import Iterable, Sequence

from incident_commander.api.incident import Incident, StepOutcome
from incident_rehearsal._campaign.observer import Health, Observer, Write
from incident_rehearsal._campaign.site import Site

_NOT_EXECUTED = (StepOutcome.REFUSED, StepOutcome.NO_OP, StepOutcome.FAILED, StepOutcome.INTENDED)


def list_executed(incidents: Sequence[Incident]) -> list[tuple[str, str]]:
    """Return the Runbook and the action of each executed step."""
    return [
        (attempt.runbook, step.action.value)
        for incident in incidents
        for attempt in incident.status.execution.attempts
        for step in attempt.steps
        if step.outcome not in _NOT_EXECUTED
    ]


def format_trace(
    site: Site,
    observer: Observer,
    incidents: Sequence[Incident],
    writes: Sequence[Write],
    proposals: Iterable[tuple[float, str]] = (),
) -> tuple[str, ...]:
    """Return the faults, writes, changes of health and Incident timelines in time order."""
    started = site.world.clock.started
    lines = [(at, f"{service}: {label}") for at, service, label in observer.user_changes]
    lines += [(write.at, f"the {'approver' if write.is_delegated else 'operator'} changed {write}") for write in writes]
    lines += [
        (state.since, f"{service}: {_format_health(state)}")
        for service, history in observer.health.items()
        for state in history[1:]
    ]
    lines += [
        (
            (entry.at - started).total_seconds(),
            f"Incident {incident.key}{f' ({entry.phase})' if entry.phase else ''}: {entry.reason}: {entry.message}",
        )
        for incident in incidents
        for entry in incident.status.timeline
    ]
    lines += [
        ((alert.starts_at - started).total_seconds(), f"Incident {incident.key}: alert {alert.name} started")
        for incident in incidents
        for alert in incident.spec.alerts
    ]
    lines += proposals
    for subject, states in site.gitops.history.items() if site.gitops else ():
        lines += [(at, f"git: {subject} is {state}") for at, state in states]
    return tuple(f"{int(at):5d} s  {text}" for at, text in sorted(lines, key=lambda line: line[0]))


def _format_health(state: Health) -> str:
    ratios = {"fail": state.failed_ratio, "are slow": state.slow_ratio}
    losses = "".join(f", {ratio:.0%} of requests {verb}" for verb, ratio in ratios.items() if ratio)
    return f"{'healthy' if state.is_healthy else 'unhealthy'}, {state.serving} serving{losses}"
