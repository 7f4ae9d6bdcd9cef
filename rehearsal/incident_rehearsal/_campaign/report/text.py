"""Wording and number formats that the HTML report and the terminal share."""

from incident_rehearsal._campaign.model import Trial
from incident_rehearsal._campaign.report.schema import MissedFix, Report, Results, ShrunkCase


def format_duration(seconds: float | None) -> str:
    """Format a duration as ``4m 05s``."""
    if seconds is None:
        return "n/a"
    minutes, remainder = divmod(round(seconds), 60)
    return f"{minutes}m {remainder:02}s" if minutes else f"{remainder}s"


def format_rate(count: int, total: int) -> str:
    """Format a percentage, rounded down so that 100% means all."""
    return f"{1000 * count // total / 10:g}%" if total else "n/a"


def format_score(report: Report) -> str:
    """Format the resilience score."""
    return "n/a" if report.resilience_score is None else f"{report.resilience_score:g}"


def format_trials(count: int) -> str:
    """Format a number of trials."""
    return f"{count:,} trial{'' if count == 1 else 's'}"


def format_verdicts(counts: dict[str, int]) -> str:
    """Format the number of proposed fixes with each verdict."""
    return ", ".join(f"{count:,} {verdict}" for verdict, count in counts.items()) or "none submitted"


def format_trial_verdicts(results: Results) -> str:
    """Format the number of trials with each verdict."""
    misled = f", {results.falsely_declared:,} rolled back under a false declaration" if results.falsely_declared else ""
    return f"{results.restored:,} restored, {results.untouched:,} untouched, {results.harmed:,} harmed{misled}"


def describe_outcome(report: Report) -> str:
    """Return the campaign's outcome in one line."""
    trials = format_trials(report.overall.trials)
    if report.failures:
        return f"Failed: violations in {report.overall.failed:,} of {trials}"
    return f"{'Passed' if report.passed else 'Incomplete'}: no violations in {trials}"


def describe_faults(miss: MissedFix) -> str:
    """Name the faults of a missed fix."""
    return " + ".join([*miss.families, *(["operator fault"] if miss.operator_fault else [])])


def describe_shrinking(case: ShrunkCase) -> str:
    """Return the heading of a shrunk case."""
    title = "Minimal case" if case.minimal else "Smallest case within the shrinking limit"
    return f"{title} ({len(case.parts)} of {case.original_parts} parts)"


def describe_trial(trial: Trial) -> list[str]:
    """Return one line per service, followed by the faults, activities and disruptions in time order."""
    lines = []
    for service in trial.services:
        details = [f"replicas={service.replicas}", *service.traits, *(f"calls {name}" for name in service.calls)]
        if value := trial.declarations.get(service.key):
            details.append(f"rollback={value}")
        if default := trial.declarations.get(service.namespace):
            details.append(f"Namespace rollback={default}")
        lines.append(f"{service.kind} {service.key} ({', '.join(details)})")
    alerts = " (stock alerts)" if trial.stock_monitoring else ""
    events = []
    for fault in trial.faults:
        override = f" with rollback={fault.declaration}" if fault.declaration else ""
        events.append((fault.at_seconds, f"fault {fault.family} in {fault.service}{override}{alerts}"))
    events += [(entry.at_seconds, f"user activity {entry.kind} on {entry.service}") for entry in trial.activities]
    for disruption in trial.disruptions:
        params = "".join(f" {key}={value}" for key, value in disruption.params.items())
        events.append((disruption.at_seconds, f"operator fault {disruption.kind}{params}"))
    events += [(e.delay_seconds, f"{e.kind} in {e.service}") for e in trial.second_events if not e.phase]
    lines += [f"at {seconds:.0f}s: {event}" for seconds, event in sorted(events)]
    for fix in trial.proposed_fixes:
        retraction = f", {fix.retraction} in {fix.retracted_in}" if fix.retraction else ""
        moment = f"in {fix.phase}" if fix.phase else "before any alert"
        lines.append(f"{moment}: {fix.author} proposes {fix.kind} (approver: {fix.approver or 'none'}{retraction})")
    return lines + [
        f"{e.delay_seconds:.0f}s after {e.phase}: {e.kind} in {e.service}" for e in trial.second_events if e.phase
    ]
