"""Updates of ``RemediationPolicy.status``."""

from collections.abc import Collection

from pydantic import ValidationError

from incident_commander._core.ports import Clock, Cluster, Metrics, Object
from incident_commander._core.ports.status import write_status
from incident_commander._fixes.planning.policy import parse_stored_policy
from incident_commander._processes.coordinator.gather import read_agents
from incident_commander._processes.coordinator.policy_review import build_unparsable_conditions, review
from incident_commander._processes.coordinator.query_checks import QueryValidator
from incident_commander._processes.coordinator.rule_status import review_rules, review_runbooks
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import RemediationPolicy, RemediationPolicyStatus
from incident_commander.errors import NotFound

REVIEW_SECONDS = 10.0
"""A policy's status depends on other policies and on Agents, so all are reviewed together at this interval."""


class PolicyReviewer:
    """Reviews all policies, then the DiagnosisRules, and writes a status only if it has changed.

    Each new verification query is validated once against ``metrics``.
    """

    def __init__(
        self,
        cluster: Cluster,
        clock: Clock,
        disabled_actions: Collection[ActionName] = (),
        metrics: Metrics | None = None,
        *,
        is_read_only: bool = False,
    ) -> None:
        self._is_read_only = is_read_only
        self._queries = QueryValidator(metrics)
        self._cluster = cluster
        self._clock = clock
        self._disabled = disabled_actions

    async def review_all(self) -> float:
        """Update policy and rule statuses; return the seconds until the next review. Raises ``ClusterError``."""
        now = self._clock.now()
        bodies = await self._cluster.list(kinds.REMEDIATION_POLICY)
        agents = await read_agents(self._cluster)
        readable: dict[str, RemediationPolicy] = {}
        statuses: dict[str, RemediationPolicyStatus] = {}
        for body in bodies:
            name, generation = body["metadata"]["name"], int(body["metadata"].get("generation") or 0)
            try:
                readable[name] = RemediationPolicy.model_validate(body)
            except ValidationError as error:
                conditions = build_unparsable_conditions(body, error, now)
                statuses[name] = RemediationPolicyStatus(observed_generation=generation, conditions=conditions)
        policies = [parse_stored_policy(body) for body in bodies]
        refused = await self._queries.refused((q for p in policies for q in p.spec.verification.promql), now)
        specs = {body["metadata"]["name"]: body.get("spec") or {} for body in bodies}
        for name, policy in readable.items():
            conditions = review(
                policy,
                policies,
                agents,
                now,
                self._disabled,
                refused,
                is_read_only=self._is_read_only,
                stored_spec=specs[name],
            )
            generation = policy.metadata.generation
            statuses[name] = RemediationPolicyStatus(observed_generation=generation, conditions=conditions)
        for body in bodies:
            await self._store(body, statuses[body["metadata"]["name"]].to_json())
        await review_rules(self._cluster, self._clock)
        await review_runbooks(self._cluster, self._clock)
        return REVIEW_SECONDS

    async def _store(self, body: Object, status: Object) -> None:
        """Patch a RemediationPolicy's status if it has changed, ignoring a deleted policy."""
        if (body.get("status") or {}) == status:
            return
        meta = body["metadata"]
        try:
            await write_status(self._cluster, kinds.REMEDIATION_POLICY, None, meta["name"], status, uid=meta.get("uid"))
        except NotFound:
            return
