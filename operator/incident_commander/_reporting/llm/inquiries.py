"""The model tasks for an Incident, in execution order."""

from typing import Any

from incident_commander._reporting.llm.classification import CLASSIFICATION
from incident_commander._reporting.llm.comparison import COMPARISON
from incident_commander._reporting.llm.explanation import EXPLANATION
from incident_commander._reporting.llm.hypotheses import HYPOTHESES
from incident_commander._reporting.llm.inquiry import Inquiry
from incident_commander._reporting.llm.knowledge import GUIDANCE, RECALL
from incident_commander._reporting.llm.summary import SUMMARY
from incident_commander._reporting.llm.translation import TRANSLATION

INQUIRIES: tuple[Inquiry[Any], ...] = (
    EXPLANATION,
    HYPOTHESES,
    GUIDANCE,
    RECALL,
    CLASSIFICATION,
    SUMMARY,
    TRANSLATION,
    COMPARISON,
)
