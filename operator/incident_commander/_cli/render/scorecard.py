"""The scorecard in a terminal."""

from collections.abc import Sequence

from rich.console import Console
from rich.padding import Padding
from rich.text import Text

from incident_commander._cli.render.text import styled
from incident_commander._facts.text.phrases import format_count
from incident_commander._reporting.views.declaration_score import DeclarationScore
from incident_commander._reporting.views.outage_score import OutageScore
from incident_commander._reporting.views.scorecard import ActionScore, NamespaceScore, Scorecard
from incident_commander.api.names import ANNOTATION_ROLLBACK
from incident_commander.api.phrases import split_camel_case

_READINESS = {
    "Supported": ("supports Auto", "green"),
    "InsufficientData": ("not enough evidence", "yellow"),
    "NotSupported": ("does not support Auto", "red"),
}


def print_scores(console: Console, scorecard: Scorecard) -> None:
    """Print each namespace's actions, disagreements and policy change."""
    console.print(styled(f"Scorecard of the last {scorecard.days} days", "bold"))
    for gap in scorecard.gaps:
        console.print(styled(gap, "yellow"))
    for namespace in scorecard.namespaces:
        console.print()
        _print_namespace(console, namespace)
    console.print()
    empty = "No results yet. A fix is scored after the recovery, or an hour after its Incident ends."
    console.print(styled(scorecard.criteria, "dim") if scorecard.namespaces else styled(empty))


def print_manifest(console: Console, manifest: str) -> None:
    """Print YAML without wrapping, so that it can be copied."""
    console.file.write(f"\n{manifest}\n")


def _print_namespace(console: Console, score: NamespaceScore) -> None:
    console.print(styled(f"Namespace {score.namespace}", "bold"))
    if score.outages is not None:
        _print_outages(console, score.outages)
    _print_undeclared(console, score.undeclared)
    for row in score.actions:
        _print_action(console, row)
    for proposer in score.proposers:
        _print_line(console, 2, styled(f"Proposed by {proposer.author}", "bold"))
        results = f"{proposer.remediated} remediated, {proposer.no_harm} did no harm, {proposer.failed} failed"
        _print_line(console, 4, styled(f"{proposer.applied} applied: {results}; {proposer.undone} undone"))
    if score.switches:
        _print_line(console, 2, styled("Switches that delayed or blocked fixes", "bold"))
    for switch in score.switches:
        counts = f"{switch.blocked} blocked, {switch.delayed} delayed"
        _print_line(console, 4, styled(f"{counts} without {switch.setting} ({switch.place.lower()})"))
    if score.diagnoses_right or score.diagnoses_wrong:
        _print_line(
            console, 2, styled(f"Rated diagnoses: {score.diagnoses_right} right, {score.diagnoses_wrong} wrong")
        )
    if score.disagreements:
        _print_line(console, 2, styled("Disagreements", "bold"))
    for item in score.disagreements:
        _print_line(console, 4, styled(f"{item.at:%Y-%m-%d}  {item.target}  "), styled(item.name, "dim"))
        result = f"{item.action or 'No fix'}, {split_camel_case(item.result).lower()}"
        _print_line(console, 6, styled(": ".join(filter(None, (result, item.detail)))))
    if (change := score.policy_change) is not None:
        if change.manifest:
            _print_line(console, 2, styled("To enable Auto, review and apply:", "bold"))
            print_manifest(console, change.manifest)
        for note in change.notes:
            _print_line(console, 2, styled(note))


def _print_outages(console: Console, score: OutageScore) -> None:
    fixed = f": {score.without_page_fixed} fixed by the operator, {score.without_page_undone} undone by a user"
    overruled = f": {score.avoidable_rejected} rejected and {score.avoidable_undone} undone by a user"
    _print_line(console, 2, styled(format_count(score.total, "outage"), "bold"))
    for line in (
        f"{score.without_page} ended without a page{fixed if score.without_page else ''}",
        f"{score.avoidable} more would have under the preset auto{overruled if score.avoidable else ''}",
        f"{score.paged} would still have paged{f'; {score.unknown} more unknown' if score.unknown else ''}",
    ):
        _print_line(console, 4, styled(line))


def _print_undeclared(console: Console, rows: Sequence[DeclarationScore]) -> None:
    if rows:
        _print_line(console, 2, styled(f"Pages that {ANNOTATION_ROLLBACK}: safe would have saved in mode Auto", "bold"))
    for row in rows:
        saved = f"{format_count(row.pages_saved, 'page')} in {format_count(row.rollbacks, 'rollback')}"
        results = f"{row.rejected} rejected and {row.undone} undone by a user, {row.failed} failed verification"
        _print_line(console, 4, styled(f"{row.workload}: {saved}; {results}"))


def _print_action(console: Console, row: ActionScore) -> None:
    _print_line(console, 2, styled(row.action, "bold"), Text(": "), styled(*_READINESS[row.readiness]))
    agreement = f"{row.agreed} of {row.judged} agreed (95% interval {row.low_percent}-{row.high_percent}%)"
    saved = f"; Auto would have saved {row.minutes_saved:,} min" if row.minutes_saved else ""
    results = ", ".join(f"{number} {split_camel_case(result).lower()}" for result, number in row.results.items())
    approved = f"; {row.approved} approved" if row.approved else ""
    for line in (agreement + saved if row.judged else "No known results", results + approved, row.reason):
        _print_line(console, 4, styled(line))


def _print_line(console: Console, indent: int, *parts: Text) -> None:
    console.print(Padding.indent(Text.assemble(*parts), indent))
