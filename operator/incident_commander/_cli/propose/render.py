"""Show the preview and the verdict of a proposed fix."""

import sys

from rich.console import Console
from rich.table import Column, Table

from incident_commander._cli.render.text import styled
from incident_commander._processes.user_requests.fix_proposals.result import FixProposalResult
from incident_commander._reporting.formatting.blast_radius import describe_disruption
from incident_commander.api.fix_proposal import UNDO_REFUSED, FixVerdict
from incident_commander.api.fix_proposal.preview import FixPreview

_DIFF_STYLES = {"-": "red", "+": "green", "@": "dim"}


def print_preview(out: Console, preview: FixPreview, namespace: str) -> None:
    """Print each step's whole diff, followed by the operator's treatment of the fix."""
    for number, step in enumerate(preview.steps, 1):
        out.print(styled(f"Step {number}: {step.summary}", "bold"))
        for line in step.diff.removesuffix("\n").split("\n") if step.diff else []:
            out.print(styled(f"  {line}", _DIFF_STYLES.get(line[:1], ""), sys.maxsize), soft_wrap=True)
        if step.leftovers:
            out.print(styled(f"  Warning: {step.leftovers}", "yellow", sys.maxsize), soft_wrap=True)
        out.print(styled(f"  Undo: {step.undo}"), end="\n\n")
    is_allowed = not preview.refusals
    rows = {
        "Incident": [preview.incident or "a new one will be opened"] * is_allowed,
        "Blast radius": [describe_disruption(preview.blast_radius, namespace)] if preview.blast_radius else [],
        "Guards": [f"{len(preview.passed_guards)} passed"] * bool(preview.passed_guards),
        "Checks": preview.checks,
        "Approval": [preview.approval or "not needed: the fix is applied immediately"] * is_allowed,
        "Notes": preview.notes,
        "Refused": [f"{refusal.reason}: {refusal.message}" for refusal in preview.refusals],
    }
    grid = Table.grid(Column(style="bold", no_wrap=True), Column(overflow="fold"), padding=(0, 2))
    for label, values in rows.items():
        for index, value in enumerate(values):
            grid.add_row("" if index else label, styled(value, "red" if label == "Refused" else ""))
    out.print(grid)
    out.print()


def print_verdict(out: Console, result: FixProposalResult) -> None:
    """Print the measurements, the failed checks and the verdict."""
    if result.reason == UNDO_REFUSED:  # The verdict and its measurements predate the withdrawal.
        out.print(styled(f"Not withdrawn ({result.reason}): {result.message}", "bold"))
        out.print("The change is still applied. Ask an approver to undo it, or propose the old values as a new fix.")
        return
    if result.measurements:
        after = "WITH THE FIX (NOW UNDONE)" if result.verdict is FixVerdict.UNDONE else "AFTER"
        columns = (Column(title, overflow="fold") for title in ("WORKLOAD", "METRIC", "BEFORE", after))
        table = Table(*columns, box=None, pad_edge=False)
        for row in result.measurements:
            table.add_row(*(styled(cell or "no data") for cell in (row.workload, row.metric, row.before, row.after)))
        out.print("", table, "")
    for check in result.failed_checks:
        out.print(styled(f"Check not passed: {check}", "yellow"))
    reason = f" ({result.reason})" if result.reason not in ("", result.verdict) else ""
    out.print(styled(f"{result.verdict}{reason}: {result.message}".removesuffix(": "), "bold"), soft_wrap=True)
