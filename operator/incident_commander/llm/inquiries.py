"""The model tasks for an Incident, in execution order."""

from __future__ import annotations

from typing import Any

from incident_commander.llm.classification import CLASSIFICATION
from incident_commander.llm.comparison import COMPARISON
from incident_commander.llm.explanation import EXPLANATION
from incident_commander.llm.hypotheses import HYPOTHESES
from incident_commander.llm.inquiry import Inquiry
from incident_commander.llm.knowledge import GUIDANCE, RECALL
from incident_commander.llm.summary import SUMMARY
from incident_commander.llm.translation import TRANSLATION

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
