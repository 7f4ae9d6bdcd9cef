"""The wording of an investigation, shared by the CLI and chat replies."""

from collections.abc import Iterator
from decimal import Decimal

from incident_commander.api.investigation import CheckedClaim, Investigation, ToolStep

CAVEAT = "Evidence is rendered from the cited data. Interpretations are the model's own, unchecked, and can be false."


def describe_step(step: ToolStep) -> str:
    """Describe a tool call and its result on one line."""
    rows = f", {step.rows} row{'' if step.rows == 1 else 's'}" if step.rows else ""
    return f"{step.id:<3} {step.tool}{f' ({step.arguments})' if step.arguments else ''}: {step.status}{rows}"


def describe_investigation(investigation: Investigation) -> list[tuple[str, str]]:
    """Return labelled lines. An empty label continues the previous one."""
    cause = investigation.cause
    lines = [("Engine's verdict", investigation.engine)]
    if investigation.disagreement:
        lines.append(("Disagreement", investigation.disagreement))
    if cause is not None:
        lines += [("Model's cause", cause.object), ("Interpretation", cause.text)]
        lines += [(label, text) for label, text in (("Caution", cause.caution), ("Symptom", cause.symptom)) if text]
    else:
        lines.append(("Model's cause", "No cause established." if investigation.claims else "No answer with evidence."))
    if investigation.fix_proposal:
        lines.append(("Model's fix", f"FixProposal {investigation.fix_proposal}"))
    if investigation.held_fix:
        lines.append(("Model's fix", f"(not submitted) {investigation.held_fix}"))
    if investigation.no_fix_reason:
        lines.append(("Model's fix", f"None could be proposed, because {investigation.no_fix_reason}."))
    if advice := investigation.advice:
        lines.append(("Model's advice", f"(unchecked) {advice.text}"))
        lines += [("", f"Suggested Runbook: {advice.runbook}")] if advice.runbook else []
    for claim in investigation.claims:
        lines += [*_describe_evidence(claim), ("Interpretation", claim.text)]
    lines += [("Dropped", reason) for reason in investigation.dropped]
    if investigation.partial:
        lines.append(("Stopped early", investigation.partial))
    usage = f"${Decimal(investigation.cost):.4f}, {investigation.tokens:,} tokens"
    lines.append(("Cost", ", ".join(filter(None, [usage, investigation.model]))))
    return [*lines, ("", CAVEAT)] if investigation.claims else lines


def _describe_evidence(claim: CheckedClaim) -> Iterator[tuple[str, str]]:
    if not claim.evidence:
        yield "Quotation", f'{claim.result} {claim.source}: "{claim.quote}"'
    for row in claim.evidence or ():
        count = "" if row.count is None else "once" if row.count == 1 else f"{row.count} times"
        first, *rest = [f"“{' '.join(row.text.split())}”"] if count else row.text.split("\n")
        yield "Evidence", f"{row.id} {row.source}: {first}"
        yield from (("", f"| {line}") for line in rest)
        yield "", " · ".join(filter(None, [row.finding, count, row.time, row.health]))
