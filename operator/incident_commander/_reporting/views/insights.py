"""Model output and memory store matches for an Incident, each with its sources."""

from collections.abc import Iterator

from incident_commander._reporting.formatting.citations import describe_source
from incident_commander._reporting.formatting.seen_before import describe_trial, format_pattern_name
from incident_commander.api.explanation import Explanation
from incident_commander.api.incident import Incident
from incident_commander.api.meta import Model


class Insight(Model):
    """Unreviewed plain text that no decision depends on."""

    label: str
    text: str
    sources: list[str]


def list_insights(incident: Incident) -> list[Insight]:
    """Return the explanation, guidance and similar incidents, without redaction."""
    explanation, memory = incident.status.explanation, incident.status.memory
    insights = []
    if explanation is not None:
        for claim in explanation.claims:
            sources = [*dict.fromkeys(map(describe_source, claim.evidence))]
            insights.append(Insight(label="Model summary", text=claim.text, sources=sources))
        insights += iter_knowledge(explanation)
    for match in memory.matches if memory is not None else ():
        record, name = match.record, format_pattern_name(match.record)
        text = "; ".join((record.says or record.cause or name, *map(describe_trial, record.tried)))
        insights.append(Insight(label="Similar incident", text=text, sources=record.links or [name]))
    return insights


def iter_knowledge(explanation: Explanation) -> Iterator[Insight]:
    """Yield the guidance from documents and the recall from an agent's memory."""
    by_task = {"guidance": explanation.guidance, "recall": explanation.recall}
    for answer in explanation.answers:
        task = answer.prompt.partition("/")[0]
        if sentences := by_task.get(task):
            yield Insight(label=f"Model {task}", text=" ".join(sentences), sources=answer.sources)
