"""The part of an Incident that a language model needs in order to write a fix. Pure."""

import json
import textwrap
from collections import Counter
from typing import Any

from incident_commander._reporting.formatting.citations import quote_error
from incident_commander._reporting.views.detail import HypothesisView, IncidentDetail
from incident_commander.api.incident import CheckResult
from incident_commander.api.reasons import Reason

MAX_BRIEF_BYTES = 4500
_LIMITS = ((8, 600), (5, 400), (4, 300), (3, 300), (3, 200), (2, 200), (2, 120), (1, 120))
"""Items per list and characters per string, tried in order."""
_COMMAND_KEY = "confirmingCommand"
_DIAGNOSES = (Reason.DIAGNOSED, Reason.CAUSE_UNKNOWN)
_USER_REASONS = (Reason.APPROVED, Reason.REJECTED, Reason.UNDO_REQUESTED, "NoteAdded")


def build_brief(detail: IncidentDetail) -> dict[str, Any]:
    """Summarise a redacted Incident in about ``MAX_BRIEF_BYTES``. Decisions and attempts are newest first."""
    summary, timeline = detail.summary, [entry.to_json() for entry in reversed(detail.timeline)]
    alerts = Counter((alert.status, alert.name) for alert in detail.alerts)
    checks = detail.verification.checks if detail.verification else []
    overview = detail.overview
    is_unresolved = summary.phase.terminal and summary.needs_attention
    brief = {
        "hypotheses": [_abridge(hypothesis, is_first=rank == 0) for rank, hypothesis in enumerate(detail.hypotheses)],
        "diagnosedAt": next((entry["at"] for entry in timeline if entry["reason"] in _DIAGNOSES), None),
        "openedAt": summary.to_json().get("openedAt"),
        "target": summary.target,
        "rootIncident": summary.root_incident,
        "phase": summary.phase,
        "verdict": summary.verdict,
        "attention": "The operator has finished, but a fix or a follow-up is still needed." if is_unresolved else "",
        "problem": overview and overview.problem,
        "done": overview and overview.done,
        "opinion": overview and overview.opinion,
        "reason": overview and overview.reason,
        "caution": overview and overview.caution,
        "next": overview and overview.next,
        "message": detail.message,
        "decisions": [f"{e['at']} {e['actor']}: {e['message']}" for e in timeline if e["reason"] in _USER_REASONS],
        "correction": summary.correction,
        "closure": detail.closure and f"closed by {detail.closure.by}: {detail.closure.reason}",
        "alerts": ", ".join(f"{name} ({count} {status})" for (status, name), count in sorted(alerts.items())),
        "description": "" if alerts else detail.description,
        "plan": detail.plan and [step.summary for step in detail.plan.steps],
        "attempts": [f"{a.runbook}: {a.outcome}: {a.message}" for a in reversed(detail.attempts)],
        "checks": [f"{c.name}: {c.result}: {c.message}" for c in checks if c.result is not CheckResult.PASS],
        "gaps": detail.gaps,
    }
    for max_items, max_length in _LIMITS:
        result: dict[str, Any] = _shorten(brief, max_items, max_length)
        if len(json.dumps(result, ensure_ascii=False).encode()) <= MAX_BRIEF_BYTES:
            break
    return result


def _abridge(hypothesis: HypothesisView, *, is_first: bool) -> dict[str, Any]:
    """Keep the evidence, the failure and the confirming command only in the first hypothesis."""
    if not is_first:
        return hypothesis.to_json() | dict.fromkeys(("evidence", "error", "scope", _COMMAND_KEY))
    evidence = [f"{c.ref} {c.path}: {c.value}" for c in hypothesis.evidence]
    return hypothesis.to_json() | {"evidence": evidence, "error": hypothesis.error and quote_error(hypothesis.error)}


def _shorten(value: Any, max_items: int, max_length: int) -> Any:
    """Drop empty fields, and mark where a list or a string was cut. A command is never cut."""
    if isinstance(value, dict):
        return {
            key: child if key == _COMMAND_KEY else _shorten(child, max_items, max_length)
            for key, child in value.items()
            if child
        }
    if isinstance(value, list):
        omitted = [f"and {len(value) - max_items} more"] if value[max_items:] else []
        return [_shorten(child, max_items, max_length) for child in value[:max_items]] + omitted
    if isinstance(value, str) and len(value) > max_length:
        return "".join(textwrap.wrap(value, max_length, break_on_hyphens=False)[:1]) + " …"
    return value
