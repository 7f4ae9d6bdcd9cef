"""Show release verdicts as text or JSON."""

from collections import Counter
from collections.abc import Sequence
from datetime import datetime

from rich.console import Console
from rich.table import Column, Table

from incident_commander._cli.render.text import styled
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.requests.sources import RequestSignal
from incident_commander._facts.releases.release import Release
from incident_commander._facts.releases.verdict import Analysis, Baseline, Reason, Summary, Verdict, format_level
from incident_commander.api.meta import format_time

_TIME = "%Y-%m-%d %H:%M:%S UTC"
_STYLES = {Verdict.GOOD: "bold green", Verdict.REGRESSED: "bold red", Verdict.REVERTED: "bold red"}
_ADVICE = {
    Reason.NO_METRICS: "run `incident-commander doctor` to check the request metrics",
    Reason.UNRELIABLE_METRICS: "correct this, then check the request metrics with `incident-commander doctor`",
    Reason.CLIENT_ERRORS_INCREASED: "check whether the change was meant to deny requests or remove routes",
    Reason.NO_RELEASE: "use --since 14d to judge earlier releases",
    Reason.ROLLOUT_INCOMPLETE: "run `incident-commander diagnose` to find out why",
    Reason.TIMEOUT: "run the command again, or raise --timeout",
}


def print_verdict(console: Console, target: str, release: Release | None, analysis: Analysis) -> None:
    """Print one verdict with the traffic before and after."""
    verdict = styled(analysis.verdict, _STYLES.get(analysis.verdict, "bold yellow"))
    console.print(verdict + styled(f" {target}: {analysis.message}"), end="\n\n")
    details = Table.grid(Column(), Column(overflow="fold"), padding=(0, 2))
    for label, text in (
        ("Reason:", analysis.reason),
        ("Change:", release and release.description),
        ("Started:", release and f"{release.at:{_TIME}}"),
        ("Decided:", analysis.decided_at and f"{analysis.decided_at:{_TIME}}"),
        ("Metrics:", analysis.source),
        ("Next:", _ADVICE.get(analysis.reason)),
    ):
        if text:
            details.add_row(label, styled(text))
    console.print(details)
    if analysis.before or analysis.after:
        headers = ("WINDOW", "REQUESTS", "FAILED", "ERROR RATIO", "MEAN LATENCY")
        table = Table("", *(Column(header, justify="right") for header in headers), box=None, pad_edge=False)
        labels = ("Old pods", "New pods") if analysis.baseline is Baseline.OLD_PODS else ("Before", "After")
        for label, side in zip(labels, (analysis.before, analysis.after), strict=True):
            counts = (f"{side.seconds} s", f"{side.requests:,}", f"{side.errors:,}") if side else ("-", "-", "-")
            table.add_row(label, *counts, *(_format_side(side, signal) for signal in RequestSignal))
        console.print("", table)


def print_history(console: Console, results: Sequence[tuple[Release, Analysis]], start: datetime | None) -> None:
    """Print one row for each release, and how far back Prometheus's record of rollouts goes."""
    table = Table("STARTED (UTC)", "RELEASE", "VERDICT", "ERRORS", "MEAN LATENCY", box=None, pad_edge=False)
    for release, analysis in results:
        verdict, sides = analysis.verdict, (analysis.before, analysis.after)
        table.add_row(
            f"{release.at:%m-%d %H:%M}",
            styled(_name_release(release), limit=20),
            styled(verdict, _STYLES[verdict]) if verdict in _STYLES else f"{verdict}\n{analysis.reason}",
            *(
                " → ".join(_format_side(side, signal) for side in sides) if any(sides) else "-"
                for signal in RequestSignal
            ),
        )
    if results:
        console.print(table, "")
    totals = Counter(analysis.verdict for _, analysis in results)
    console.print(f"Releases: {', '.join(f'{totals[v]} {v}' for v in Verdict if totals[v]) or 'none'}.")
    if start:
        console.print(f"Prometheus's ReplicaSet history was read from {start:{_TIME}}.")
    else:
        console.print("Prometheus has no ReplicaSet history for it, so only retained revisions are listed.")


def to_json(release: Release | None, analysis: Analysis) -> dict[str, object]:
    """Return a verdict's JSON fields. Unknown values are null."""
    return {
        "verdict": analysis.verdict.value,
        "reason": analysis.reason.value,
        "message": analysis.message,
        "incident": analysis.incident or None,
        "change": release and release.description,
        "replicaSet": (release and release.replica_set) or None,
        "startedAt": release and format_time(release.at),
        "decidedAt": analysis.decided_at and format_time(analysis.decided_at),
        "source": analysis.source or None,
        "caller": analysis.caller or None,
        "baseline": analysis.baseline.value,
        "before": analysis.before and _summary_to_json(analysis.before),
        "after": analysis.after and _summary_to_json(analysis.after),
    }


def _name_release(release: Release) -> str:
    """Return the image tag that a release introduced or, if that is unknown, its pod template hash."""
    for edit in release.change.edits if release.change else ():
        if edit.at == release.at and edit.revision and edit.previous_revision:
            new, old = (
                {fields.text(c, "image") for c in fields.items(r.template, "spec", "containers")}
                for r in (edit.revision, edit.previous_revision)
            )
            if added := new - old:
                return min(added).rpartition(":")[2]
    return release.replica_set.rpartition("-")[2] or ("rollout" if release.replaces_pods else "config")


def _summary_to_json(side: Summary) -> dict[str, object]:
    return {
        "seconds": side.seconds,
        "requests": side.requests,
        "errors": side.errors,
        "errorRatio": round(side.error_ratio, 6),
        "meanLatencySeconds": side.mean_latency_seconds and round(side.mean_latency_seconds, 6),
    }


def _format_side(side: Summary | None, signal: RequestSignal) -> str:
    return format_level(signal, side.get_level(signal) if side else None)
