"""Collect the evidence again when a fix is applied or undone during an investigation."""

import json
from contextlib import suppress

from incident_agents._investigation.briefing import describe_attempt
from incident_agents._investigation.scope import Scope, format_moment, open_live_scope
from incident_commander.api import kinds
from incident_commander.api.incident import Attempt, Incident, StepOutcome
from incident_commander.errors import ClusterError


async def refresh_scope(scope: Scope) -> tuple[Scope, str] | None:
    """Return a new scope and a notice for the model, or None if no write is known since ``scope`` was opened."""
    if scope.incident is None or scope.clock is None:
        return None
    meta = scope.incident.metadata
    with suppress(ClusterError):
        incident = Incident.model_validate(await scope.sources.cluster.get(kinds.INCIDENT, meta.namespace, meta.name))
        if attempts := _list_new_writes(scope.incident, incident):
            fresh = await open_live_scope(scope.sources, scope.clock, scope.namespace, incident)
            fixes = fresh.scrubber.scrub([describe_attempt(incident, attempt) for attempt in attempts])
            return fresh, (
                f"\nThe operator changed the cluster during this conversation: {json.dumps(fixes, ensure_ascii=False)}."
                f" The tools now read up to {format_moment(fresh.end)}, and you may repeat earlier calls."
            )
    return None


def _list_new_writes(before: Incident, after: Incident) -> list[Attempt]:
    known = {attempt.id: attempt.effective_outcome for attempt in before.status.execution.attempts}
    changed = (a for a in after.status.execution.attempts if known.get(a.id) is not a.effective_outcome)
    return [attempt for attempt in changed if attempt.effective_outcome in (StepOutcome.APPLIED, StepOutcome.UNDONE)]
