"""A model's second opinion on the plan that awaits approval. Pure."""

from incident_commander._facts.text.phrases import shorten_clauses
from incident_commander.api.incident import Incident, Phase

_MAX_QUOTE_LENGTH = 240


def describe_opinion(incident: Incident) -> list[str]:
    """Return the sentences of the opinion, or none if it is not about the pending plan."""
    status, plan, opinion = incident.status, incident.status.plan, incident.status.investigation
    if not (plan and opinion and status.phase is Phase.AWAITING_APPROVAL and opinion.plan_digest == plan.digest):
        return []
    if cause := opinion.cause:
        is_planned = cause.object in (str(step.target) for step in plan.steps)
        relation = f", which the plan {'changes' if is_planned else 'does not change'}"
        if is_planned and (opinion.held_fix or opinion.advice):
            relation = ""  # It would read as support for the plan.
        finding = f"suspects {cause.object}{relation}: {_quote(cause.text)}"
    else:
        finding = "stopped early and established no cause" if opinion.partial else "established no cause"
    sentences = [f"a language model (unchecked) {finding}"]
    if cause and cause.caution:
        sentences.append(cause.caution[0].lower() + cause.caution[1:].rstrip("."))
    if opinion.held_fix:
        sentences += [
            f"its own fix is not submitted: {_quote(opinion.held_fix)}",
            "if you reject the plan, it may propose that fix for a separate approval",
        ]
    elif opinion.advice:
        sentences.append(f"it advises {_quote(opinion.advice.text)}")
    return sentences


def _quote(text: str) -> str:
    """Quote a text so that it cannot close its own quotation."""
    return "“" + shorten_clauses(text, _MAX_QUOTE_LENGTH).rstrip(".").replace("”", '"') + "”"
