"""Prefer Helm's rollback of a whole release to a patch of its parts, where the team has lent its account. Pure."""

from collections.abc import Callable, Iterable
from contextlib import suppress

from incident_commander._core.consensus.autonomy.review import is_more_automatic
from incident_commander._fixes.planning.approval.writes import find_source
from incident_commander._fixes.planning.change_steps import DEPLOY_ACCOUNT
from incident_commander.api.plan import ActionName, Plan
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal


def find_whole_rollback(
    patch: Plan, hypothesis: Hypothesis, runbooks: Iterable[Runbook], derive: Callable[[Runbook], Plan]
) -> Plan | None:
    """Return the rollback that replaces a revert of the same upgrade, unless only the revert would be automatic."""
    is_revert = any(map(find_source, patch.steps)) and not (patch.is_delegated or patch.is_proposed_fix)
    is_stuck = any(step.replaces_stuck_pod for step in patch.steps)  # Helm would leave a StatefulSet's failed pod.
    if not is_revert or is_stuck or DEPLOY_ACCOUNT not in hypothesis.facts:
        return None
    for runbook in runbooks:
        if {step.action for step in runbook.spec.steps} == {ActionName.ROLLBACK_HELM_RELEASE}:
            with suppress(Refusal):
                return None if is_more_automatic(patch, whole := derive(runbook)) else whole
    return None
