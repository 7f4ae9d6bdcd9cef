"""Terminal output of a campaign: progress, the summary and a trial's trace."""

from collections.abc import Iterable

from rich.console import Console
from rich.progress import BarColumn, Progress, TaskProgressColumn, TextColumn, TimeElapsedColumn

from incident_commander._cli.render.text import styled
from incident_commander._facts.redaction.outbound import redact
from incident_rehearsal._campaign.model import Trial, TrialResult
from incident_rehearsal._campaign.pool import has_verdict
from incident_rehearsal._campaign.report import text
from incident_rehearsal._campaign.report.schema import Report
from incident_rehearsal._campaign.summary import Summary, list_violations

MAX_LISTED_BLOCKS = 8
MAX_LISTED_OBJECTS = 3


class CampaignProgress:
    """A progress bar on a terminal, and one line per 10% in a log."""

    def __init__(self, console: Console, *, enabled: bool) -> None:
        self._console = console
        self._logged_tenths = 0
        columns = (BarColumn(), TaskProgressColumn(), TextColumn("{task.description}"), TimeElapsedColumn())
        self._bar = Progress(*columns, console=console, transient=True, redirect_stdout=False, refresh_per_second=2)
        self._task = self._bar.add_task("starting", total=1)
        if enabled and console.is_interactive:
            self._bar.start()

    def update(self, summary: Summary, result: TrialResult, fraction: float) -> None:
        """Show the totals, and the seed of each invariant's first violation."""
        for invariant in list_violations(result):
            if summary.failures[invariant].count == 1:
                print_line(self._console, f"Seed {result.seed} failed: {invariant}", "red")
        status = f"{text.format_trials(summary.overall.trials)}, {summary.overall.failed:,} failed"
        self._bar.update(self._task, completed=fraction, description=status)
        tenths = min(10, int(fraction * 10))
        if not self._console.is_interactive and tenths > self._logged_tenths:
            self._logged_tenths = tenths
            print_line(self._console, f"{min(1, fraction):.0%}: {status}")

    def close(self) -> None:
        """Remove the bar."""
        self._bar.live.stop()


def print_line(console: Console, line: str, style: str = "") -> None:
    """Print sanitised text without wrapping, so that commands and paths can be copied."""
    console.print(styled(line, style), soft_wrap=True)


def print_warnings(console: Console, warnings: Iterable[str]) -> None:
    """Print one line per warning."""
    for warning in warnings:
        print_line(console, f"warning: {warning}", "yellow")


def print_trace(console: Console, trial: Trial, result: TrialResult) -> None:
    """Print a trial's definition, events and verdict. The output depends only on the seed and the inputs."""
    _print_section(console, f"Seed {trial.seed} (simulated)", text.describe_trial(trial))
    _print_section(console, "Trace", [redact(line) for line in result.trace])
    if not has_verdict(result):
        return
    expected = "a fix" if result.fixable else "no change" if result.should_change_nothing else "no harm"
    details = [f"expected: {expected}", f"executed: {', '.join(result.runbooks) or 'nothing'}"]
    if result.recovery_seconds is not None:
        details.append(f"recovered after {text.format_duration(result.recovery_seconds)}")
    _print_section(console, f"Verdict: {result.verdict}", details)


def print_summary(console: Console, report: Report) -> None:
    """Print a campaign's results."""
    total, times, byzantine, run = report.overall, report.mttr, report.byzantine, report.run
    mean, median, p95 = map(text.format_duration, (times.mean_seconds, times.p50_seconds, times.p95_seconds))
    rows = {
        "Safe recovery rate": _format_ratio(total.safe_recoveries, total.fixable, "fixable"),
        "Correctly unchanged": _format_ratio(total.correctly_unchanged, total.no_change, "no-change"),
        "Verdicts": text.format_trial_verdicts(total),
        "MTTR": f"{mean} (median {median}, p95 {p95})" if times.histogram else mean,
        "Byzantine faults": f"{text.format_trials(byzantine.trials)}, {byzantine.failed:,} failed",
        "Narrowed approvals": f"{report.narrowed_approvals:,} compared with full evidence",
        "Untested families": str(len(report.untested_families)),
        "Runbooks executed": f"{sum(entry.executed > 0 for entry in report.runbooks)} of {len(report.runbooks)}",
        "Resilience score": text.format_score(report),
        "Missed fixes (seeds)": ", ".join(map(str, total.missed_seeds)),
    }
    title = f"Simulated results for seeds {run.first_seed}..{run.last_seed}"
    _print_section(console, title, [f"{label:22}{value}" for label, value in rows.items() if value])
    proposed = [f"{phase:22}{text.format_verdicts(counts)}" for phase, counts in report.proposed_fixes_by_phase.items()]
    _print_section(console, "Proposed fixes, by the Incident's phase at arrival", proposed)
    omissions = [
        f"{description}: {', '.join(_truncate_list(names, MAX_LISTED_OBJECTS))}"
        for description, names in report.not_simulated.items()
    ]
    _print_section(console, "Not simulated", omissions)
    print_outcome(console, report)
    print_warnings(console, report.warnings)


def print_outcome(console: Console, report: Report, *, with_traces: bool = False) -> None:
    """Print the missed and blocked fixes, the failures and whether the campaign passed."""
    misses = [
        f"{text.describe_faults(miss)}: {miss.reason} ({text.format_trials(miss.trials)}, seed {miss.seeds[0]})"
        for miss in report.missed_fixes
    ]
    _print_section(console, "Missed fixes", _truncate_list(misses, MAX_LISTED_BLOCKS))
    _print_section(console, "Blocked fixes", _describe_blocks(report))
    for failure in report.failures:
        lines = [failure.message, f"Seeds: {', '.join(map(str, failure.seeds))}", f"Replay: {failure.replay}"]
        if case := failure.shrunk:
            lines.append(f"{text.describe_shrinking(case)}:")
            lines += [f"  {line}" for line in case.parts + (case.trace if with_traces else [])]
        _print_section(console, f"Violation: {failure.invariant} ({text.format_trials(failure.trials)})", lines)
    print_line(console, f"{text.describe_outcome(report)} (simulated)", "bold green" if report.passed else "bold red")


def _describe_blocks(report: Report) -> list[str]:
    """Describe only the blockers that decided a result. Changing the others' settings would not help."""
    deciding, lines = [block for block in report.blocked_fixes if block.deciding], []
    for block in deciding[:MAX_LISTED_BLOCKS]:
        cause = ", ".join(filter(None, (block.reason, block.field, *block.locations)))
        lines.append(f"{block.runbook or 'plan'}: {cause} ({text.format_trials(block.trials)}, seed {block.seeds[0]})")
        lines += [f"  {block.message}"] if block.message else []
    if len(deciding) > MAX_LISTED_BLOCKS:
        lines.append(f"and {len(deciding) - MAX_LISTED_BLOCKS} more (see --report)")
    if others := len(report.blocked_fixes) - len(deciding):
        lines.append(f"Delays and unused alternatives: {others} (see --report)")
    return lines


def _print_section(console: Console, title: str, lines: list[str]) -> None:
    if lines:
        print_line(console, title, "bold")
        for line in lines:
            print_line(console, f"  {line}")
        console.print()


def _format_ratio(count: int, total: int, group: str) -> str:
    return f"{text.format_rate(count, total)} ({count:,} of {total:,} {group} trials)"


def _truncate_list(items: list[str], limit: int) -> list[str]:
    return items if len(items) <= limit else [*items[:limit], f"and {len(items) - limit} more (see --report)"]
