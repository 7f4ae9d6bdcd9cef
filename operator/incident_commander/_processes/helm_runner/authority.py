"""Check a plan with the executor's code, so that neither the executor nor a forged Incident can start a rollback."""

import asyncio
from dataclasses import dataclass
from datetime import datetime

from incident_commander._core.ports import Cluster, Object
from incident_commander._core.ports.freshness import require_fresh_reads
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.workloads.deploy_account import find_deploy_account
from incident_commander._fixes.guards.gather import read_history
from incident_commander._fixes.journal.memory import Memory
from incident_commander._fixes.planning.approval.helm_release import list_uncovered_writes, list_vetoes
from incident_commander._processes.executor import record
from incident_commander._processes.executor.check import GuardDeferred, evaluate_guards, read_step, verify_plan
from incident_commander._processes.executor.cluster import cache_reads
from incident_commander._processes.user_requests.barriers import explain_barrier
from incident_commander._processes.user_requests.helm.rollback import Rollback
from incident_commander.api import kinds
from incident_commander.api.delegation import NEEDS_APPROVAL, UNSAFE_ROLLBACK
from incident_commander.api.incident import Incident
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal
from incident_commander.settings import Settings

_MAX_LISTED = 4
_TEAM_KINDS = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.REPLICA_SET, kinds.POD, kinds.SERVICE)


@dataclass(frozen=True, slots=True)
class Authority:
    """The checks of one Incident. Each raises ``Refusal`` or ``ClusterError``."""

    reader: Cluster
    journal: Memory
    settings: Settings

    async def authorise(self, incident: Incident, now: datetime) -> Plan:
        """Return the plan if a quorum signed it, and every guard allows it now."""
        cluster, home, settings = cache_reads(self.reader), self.settings.namespace, self.settings
        unstarted = record.without(incident, record.find_attempt(incident))
        with require_fresh_reads():
            plan = await verify_plan(cluster, unstarted, now, self.journal, fix_proposals=settings.preset.can_write)
            readings = [await read_step(cluster, incident, plan, step, home, self.journal) for step in plan.steps]
            history = await read_history(cluster, home)
        for step, context in ((reading.step, reading.context) for reading in readings):
            account = find_deploy_account(context.situation.target, context.namespace)
            if not step.delegation or step.delegation != plan.steps[0].delegation or step.delegation.account != account:
                raise Refusal(UNSAFE_ROLLBACK, f"{step.target} does not name the plan's Helm release and account")
        try:
            for reading in readings:
                evaluate_guards(reading, incident, plan, history, now, home, settings.disabled_actions)
        except GuardDeferred as deferral:
            raise Refusal(Reason.PLAN_STALE, str(deferral)) from deferral
        return plan

    async def require_covered(
        self, incident: Incident, plan: Plan, rollback: Rollback, namespace: Object, now: datetime
    ) -> None:
        """Refuse a rollback that does more than its proof, its declaration or its approver has allowed."""
        rollback.require_safe()
        objects = await self._read_objects(rollback.helm.namespace)
        if barrier := await explain_barrier(
            self.reader, self.journal, rollback.list_reversals(now), objects, is_undo=False
        ):
            raise Refusal(Reason.ROLLBACK_FORBIDDEN, barrier)
        vetoes = list_vetoes(plan, rollback.objects, rollback.hooks, objects)
        message = _describe_findings([*vetoes, *list_uncovered_writes(plan, rollback.objects, namespace)])
        if message and not (
            _is_approved(incident, plan) and (not vetoes or redact(message) in (plan.approval_reason or ""))
        ):
            raise Refusal(NEEDS_APPROVAL, message)

    async def _read_objects(self, namespace: str) -> Objects:
        lists = await asyncio.gather(*(self.reader.list(kind, namespace) for kind in _TEAM_KINDS))
        return {kind.resource: listed for kind, listed in zip(_TEAM_KINDS, lists, strict=True)}


def _is_approved(incident: Incident, plan: Plan) -> bool:
    approval = incident.spec.approval
    return approval is not None and (approval.decision, approval.plan_digest) == ("Approve", plan.digest)


def _describe_findings(findings: list[str]) -> str:
    more = f"; and {len(findings) - _MAX_LISTED} more" if findings[_MAX_LISTED:] else ""
    return f"the Helm rollback needs a decision: {'; '.join(findings[:_MAX_LISTED])[:600]}{more}" if findings else ""
