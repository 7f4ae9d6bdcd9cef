"""The input of the rules that judge a whole plan."""

from collections.abc import Mapping
from dataclasses import dataclass

from incident_commander._facts.metrics.service.pods import MEASURED_KINDS, measure_state
from incident_commander._facts.workloads.situation import Situation
from incident_commander.api.effect import WorkloadState
from incident_commander.api.incident import Incident
from incident_commander.api.plan import Plan
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import Hypothesis


@dataclass(frozen=True, slots=True)
class Derivation:
    """A plan with everything that it was derived from."""

    incident: Incident
    hypothesis: Hypothesis
    runbook: Runbook
    situations: Mapping[str, Situation]
    policy: RemediationPolicy | None
    plan: Plan

    @property
    def workload(self) -> Situation | None:
        """The state of the object that the diagnosis is about, if it was read and exists."""
        situation = self.situations.get(str(self.plan.object))
        return situation if situation is not None and not situation.is_deleted else None

    def measure_pods(self) -> WorkloadState | None:
        """Count the workload's serving pods as of the plan, if it is of a kind that keeps pods running."""
        workload = self.workload
        if workload is None or workload.target.get("kind") not in MEASURED_KINDS:
            return None
        return measure_state(workload.target, workload.related, self.plan.issued_at)

    def has_all_old_pods(self) -> bool:
        """Return True if the pods from before the latest rollout still provide every replica."""
        state = self.measure_pods()
        return state is not None and state.serving - state.updated_serving >= state.desired
