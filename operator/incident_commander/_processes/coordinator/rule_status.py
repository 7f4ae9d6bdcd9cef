"""Updates of ``DiagnosisRule.status`` and ``Runbook.status``."""

from contextlib import suppress
from datetime import datetime

from incident_commander._core.ports import Clock, Cluster, Object
from incident_commander._core.ports.status import write_status
from incident_commander._facts.kube import fields
from incident_commander._facts.rules.loader import InvalidRule, parse_resource
from incident_commander._facts.rules.validation import compile_rule
from incident_commander._facts.snapshot.citing import redact_and_truncate
from incident_commander._fixes.planning.unusable import explain_unusable
from incident_commander.api import kinds
from incident_commander.api.conditions import PolicyConditionType, set_condition
from incident_commander.api.diagnosis_rule import DiagnosisRuleStatus
from incident_commander.api.reasons import PolicyReason
from incident_commander.api.runbook import RunbookStatus
from incident_commander.errors import Conflict, NotFound


async def review_rules(cluster: Cluster, clock: Clock) -> None:
    """Validate new and edited rules. Raises ``ClusterError``."""
    try:
        bodies = await cluster.list(kinds.DIAGNOSIS_RULE)
    except NotFound:  # the CRD is not installed
        return
    for body in bodies:
        meta = body["metadata"]
        if fields.integer(body, "status", "observedGeneration") != meta["generation"]:
            await _store_status(cluster, kinds.DIAGNOSIS_RULE, body, _build_status(body, clock.now()))


async def review_runbooks(cluster: Cluster, clock: Clock) -> None:
    """Validate every Runbook, because an upgrade can change the result too. Raises ``ClusterError``."""
    for body in await cluster.list(kinds.RUNBOOK):
        problem, before = explain_unusable(body), RunbookStatus.model_validate(body.get("status") or {}).conditions
        reason = PolicyReason.INVALID_VALUE if problem else PolicyReason.ACCEPTED
        verdict, generation = (not problem, reason, problem or "the Runbook is valid"), body["metadata"]["generation"]
        after = set_condition(before, PolicyConditionType.ACCEPTED, *verdict, generation=generation, now=clock.now())
        if after != before:
            await _store_status(cluster, kinds.RUNBOOK, body, RunbookStatus(conditions=after).to_json())


async def _store_status(cluster: Cluster, kind: kinds.Kind, body: Object, status: Object) -> None:
    meta = body["metadata"]
    with suppress(NotFound, Conflict):
        await write_status(
            cluster, kind, meta.get("namespace"), meta["name"], status, resourceVersion=meta["resourceVersion"]
        )


def _build_status(body: Object, now: datetime) -> Object:
    """Compile a DiagnosisRule and return a status whose Accepted condition reports the result."""
    try:
        compile_rule(parse_resource(body))
        verdict = True, PolicyReason.ACCEPTED, "the rule is valid"
    except InvalidRule as error:
        verdict = False, PolicyReason.INVALID_VALUE, redact_and_truncate(str(error))
    before, generation = DiagnosisRuleStatus.model_validate(body.get("status") or {}), body["metadata"]["generation"]
    conditions = set_condition(
        before.conditions, PolicyConditionType.ACCEPTED, *verdict, generation=generation, now=now
    )
    return DiagnosisRuleStatus(observed_generation=generation, conditions=conditions).to_json()
