"""Calls a deprecated detector through its released import path."""

import importlib
import warnings

from incident_agents._diagnosis.engine import build_case
from incident_agents._diagnosis.finding import Finding
from incident_commander._facts.snapshot.evidence import Evidence
from tests.unit.agents.diagnosis.builders import incident


def detect(path: str, evidence: Evidence, *workloads: str) -> list[Finding]:
    """Return the findings of ``module:name`` in the analysers package. The detector itself may not warn."""
    module, name = path.split(":")
    with warnings.catch_warnings(action="ignore", category=DeprecationWarning):
        detector = getattr(importlib.import_module(f"incident_agents.diagnosis.analysers.{module}"), name)
    case = build_case(evidence, None if evidence.alerts else incident(), evidence.captured_at)
    return list(detector(case, *(case.by_ref[ref] for ref in workloads)))
