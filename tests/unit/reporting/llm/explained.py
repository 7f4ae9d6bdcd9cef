"""An Incident with everything that language models can say about it."""

from decimal import Decimal

from incident_commander._core.ports import Reply
from incident_commander._reporting.llm.classification import parse_workload
from incident_commander._reporting.llm.inquiries import INQUIRIES
from incident_commander._reporting.llm.inquiry import InquiryContext
from incident_commander._reporting.llm.record import Exchange, compute_digest, record_exchange
from incident_commander.api.incident import Incident
from incident_commander.api.pattern import Pattern
from tests.unit.core.consensus.council import NOW
from tests.unit.reporting.llm.ended import ended

ANSWERS = {
    "explain": '{"claims": [{"sentence": "The upstream closes.", "facts": [1]}, {"sentence": "Mars!", "facts": []}]}',
    "hypotheses": (
        '{"hypotheses": [{"cause": "DependencyDown", "confidence": 99, "sentence": "It is away.", "facts": [1]}]}'
    ),
    "classify": '{"workload": 1}',
    "summary": '{"sentences": [{"part": "Summary", "sentence": "Web was down.", "facts": [1]}]}',
    "compare": '{"likenesses": [0.31, 0.9]}',
    "translate": '{"sentences": ["wartet auf einen Menschen", "keine Ursache ist bekannt"]}',
}


def explained() -> Incident:
    """As it is stored."""
    incident = ended()
    past = [Pattern(uid=uid, namespace="", name="", began=NOW, says=uid) for uid in ("now", "one", "two")]
    around = InquiryContext("de", [parse_workload("Deployment/shop/web")], past)
    for inquiry in (inquiry for inquiry in INQUIRIES if not inquiry.task.knowledge):
        reply = Reply(ANSWERS[inquiry.task.name], f"model-{inquiry.task.name}", 1000, 100, Decimal("0.001"), 0.5)
        exchange = Exchange(inquiry, compute_digest(inquiry.evidence(incident, around)), reply, Decimal("0.002"), NOW)
        taken = inquiry.take(inquiry.task.read(reply.text), reply.model, incident, around)
        found = record_exchange(incident, exchange, taken, around)
        incident = incident.model_copy(update={"status": incident.status.model_copy(update={"explanation": found})})
    return incident
