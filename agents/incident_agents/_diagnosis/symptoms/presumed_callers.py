"""Infer callers that the call graph lacks because the address is in a Secret or in the application's code."""

import re
from datetime import datetime, timedelta

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.symptoms.callees import is_unchanged
from incident_agents._diagnosis.symptoms.impact import unready_since
from incident_agents._diagnosis.symptoms.log_highlights import COMPLAINT, quote
from incident_agents._diagnosis.workload import Workload

_MAX_UNREADY_DELAY = timedelta(minutes=3)
"""Allows for the consecutive probe failures that it takes to mark a pod unready."""


def presumed_callers(case: Case, namespace: str, cut_at: datetime | None) -> list[Workload]:
    """Return the unchanged target if it became unready just after a Service outage. Applies only without logs."""
    return [] if case.evidence.logs else _find_unready_targets(case, namespace, cut_at)


def find_callers_by_log(case: Case, callee: Workload, cut_at: datetime | None) -> list[Workload]:
    """Return the unchanged target if its errors name the callee and it became unready just after ``cut_at``.

    ``cut_at`` is the start of the callee's outage.
    """
    pattern = re.compile(rf"(?<![\w-]){re.escape(callee.name)}(?![\w-])")
    return [
        workload
        for workload in _find_unready_targets(case, callee.namespace, cut_at)
        if any(
            pattern.search(citation.value)
            for pod in workload.active_pods
            for citation in quote(case, pod, at_least=COMPLAINT)
        )
    ]


def _find_unready_targets(case: Case, namespace: str, at: datetime | None) -> list[Workload]:
    """Return the target's workloads that became unready just after ``at`` without a recent release or edit."""
    targets = (w for w in case.workloads if w.ref in case.target_refs and w.namespace == namespace and is_unchanged(w))
    return [w for w in targets if at and (since := unready_since(case, w)) and at <= since <= at + _MAX_UNREADY_DELAY]


def describe_presumed_caller(presumed: list[Workload]) -> str:
    """Return a summary suffix that names the presumed caller, or an empty string."""
    return f"; {presumed[0].ref} became unready immediately afterwards" if presumed else ""
