"""Guard inputs, read from the API server with the caller's own identity.

The executor reads them immediately before a write. Agents use the same code before they propose or vote, so identical
objects produce identical verdicts.
"""

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime

from pydantic import ValidationError
lazy import structlog

from incident_commander._core.ports import ChangeHistory, Cluster, Object, Version
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.changes.edited import list_edits
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.kube import fields
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.edits import MAX_EDIT_AGE
from incident_commander._fixes.actions.restore.rollout_settings import WITH_SETTINGS
from incident_commander._fixes.actions.restore.span import reads_journal
from incident_commander._fixes.guards.attempt_record import past_attempts
from incident_commander._fixes.guards.breaker import parse_breaker
from incident_commander._fixes.guards.guard import Breaker, PastAttempt
from incident_commander._fixes.guards.stops import BREAKER_CONFIG_MAP
from incident_commander._fixes.guards.stored.attempts import read_stored_attempts
from incident_commander._fixes.guards.stored.policies import read_policies
from incident_commander._fixes.planning.fix_proposals.provenance import require_pending
from incident_commander._fixes.planning.fix_proposals.reverts import list_custom_locations, list_locations
from incident_commander._fixes.planning.fix_proposals.steps import ProposedFix, translate
from incident_commander._fixes.planning.policy import select_policy
from incident_commander._fixes.planning.runbooks import packaged_runbook, parse_runbooks
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FIX_PROPOSAL, FixProposal, ProposedStep
from incident_commander.api.incident import Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, FixProposalRef
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.reasons import Reason
from incident_commander.api.runbook import Runbook
from incident_commander.errors import Conflict, Forbidden, NotFound, Refusal, Unavailable

_MAX_LIST_TRIES = 3


@dataclass(frozen=True, slots=True)
class TargetContext:
    """A target with its related objects, its namespace and its effective policy."""

    situation: Situation
    namespace: Object | None
    policy: RemediationPolicy | None
    policies: Sequence[RemediationPolicy] = ()


async def read_target_context(
    cluster: Cluster,
    incident: Incident,
    target: TargetRef,
    history: ChangeHistory | None = None,
    *,
    with_config: bool = False,
) -> TargetContext:
    """Read a target and its context. Raises ``Refusal`` (TargetDeleted) if the target does not exist."""
    reading = asyncio.gather(read_policies(cluster), _read_namespace(cluster, target), return_exceptions=True)
    steps = incident.status.plan.steps if incident.status.plan is not None else []
    is_custom = any(step.action is ActionName.SET_FIELD and step.target == target for step in steps)
    try:
        situation = await read_situation(
            cluster,
            target,
            history,
            with_config=with_config,
            with_custom=is_custom,
            with_new_jobs=True,
            with_job_templates=any(step.job for step in steps),
            for_restore=any(s.target == target and (reads_journal(s) or WITH_SETTINGS in s.parameters) for s in steps),
        )
    except Forbidden as error:
        if not is_custom:
            raise
        raise Refusal("FieldNotListed", f"cannot read {target}; check the chart value customResourceFields") from error
    except NotFound as error:
        raise Refusal(Reason.TARGET_DELETED, f"{target} no longer exists") from error
    finally:
        policies, namespace = await reading
    if isinstance(namespace, BaseException):
        raise namespace
    if isinstance(policies, BaseException):
        raise policies
    policy = select_policy(
        policies,
        namespace=target.namespace or "",
        labels=fields.strings(situation.target, "metadata", "labels"),
        severity=incident.spec.severity,
        target_kind=target.kind,
    )
    return TargetContext(replace(situation, namespace=namespace), namespace, policy, policies)


async def _read_namespace(cluster: Cluster, target: TargetRef) -> Object | None:
    return await cluster.get(kinds.NAMESPACE, None, target.namespace) if target.namespace is not None else None


async def read_history(cluster: Cluster, operator_namespace: str = "") -> list[PastAttempt]:
    """Read the compact attempt history of the whole cluster.

    With ``operator_namespace``, read the executor's ConfigMap. If that is missing or forbidden, list all Incidents.
    """
    stored = await read_stored_attempts(cluster, operator_namespace) if operator_namespace else None
    return stored if stored is not None else await list_attempts(cluster)


async def read_runbook(cluster: Cluster, name: str) -> Runbook | None:
    """Read a Runbook from the cluster, falling back to the packaged one. Return None if neither exists."""
    try:
        runbooks, _ = parse_runbooks([await cluster.get(kinds.RUNBOOK, None, name)])
    except NotFound:
        runbooks = []
    except Forbidden as error:
        raise Refusal("RunbookUnreadable", f"no permission to read Runbook {name}: {error}") from error
    return runbooks[0] if runbooks else packaged_runbook(name)


async def read_fix_proposal(cluster: Cluster, incident: Incident, ref: FixProposalRef, now: datetime) -> FixProposal:
    """Read a FixProposal from the Incident's namespace. Raises ``Refusal`` unless it is waiting to be applied."""
    try:
        proposal = FixProposal.model_validate(await cluster.get(FIX_PROPOSAL, incident.metadata.namespace, ref.name))
    except NotFound as error:
        raise Refusal("Withdrawn", f"FixProposal {ref.name} was deleted") from error
    except (Forbidden, ValidationError) as error:
        message = f"FixProposal {ref.name} cannot be read; run kubectl incident doctor"
        raise Refusal("FixProposalUnreadable", message) from error
    require_pending(incident, proposal, ref, now)
    return proposal


async def read_proposed_fix(
    history: ChangeHistory | None, incident: Incident, proposal: FixProposal, *, reverts_objects: bool = True
) -> ProposedFix:
    """Translate a FixProposal, with its reverted changes from the change journals. Raises ``Refusal``."""
    steps = enumerate(proposal.spec.steps)
    versions = {n: await _read_reverted(history, proposal, step) for n, step in steps if step.revert and history}
    return translate(incident, proposal, versions, reverts_objects=reverts_objects)


async def _read_reverted(history: ChangeHistory, proposal: FixProposal, step: ProposedStep) -> Sequence[Version]:
    """Return the versions of the object that has the step's change: a built-in one, or else a custom resource."""
    namespace, proposed_at = proposal.metadata.namespace or "", proposal.metadata.creation_timestamp

    async def search(locations: Sequence[tuple[kinds.Kind, str | None]]) -> Sequence[Version]:
        for kind, home in locations:
            versions = await history.versions(kind, home, step.target.name)
            if any(edit.id == step.revert for edit in list_edits(versions)):
                return versions
        return ()

    if (versions := await search(list_locations(step.target, namespace))) or proposed_at is None:
        return versions
    return await search(list_custom_locations(step.target, await history.since(namespace, proposed_at - MAX_EDIT_AGE)))


async def list_attempts(cluster: Cluster, labels: str | None = None) -> list[PastAttempt]:
    """List attempts by paging through the Incidents. Parse errors are logged and skipped."""
    for _ in range(_MAX_LIST_TRIES):
        history: list[PastAttempt] = []
        try:
            async for page in iter_pages(cluster, kinds.INCIDENT, labels):
                for obj in page:
                    attempts, problem = past_attempts(obj)
                    history += attempts
                    if problem:
                        structlog.get_logger(__name__).warning(
                            "Incident cannot be parsed",
                            incident=f"{fields.namespace(obj)}/{fields.name(obj)}",
                            problem=problem,
                        )
        except Conflict as error:
            if error.status != 410:
                raise
            continue
        return history
    raise Unavailable("the Incidents changed faster than they could be listed", reason="Expired")


def list_recorded_attempts(incident: Incident) -> list[PastAttempt]:
    """Return the attempts recorded in one Incident."""
    return past_attempts(incident.to_json())[0]


async def breaker_record(cluster: Cluster, namespace: str) -> Mapping[str, str]:
    """Read the data of ``BREAKER_CONFIG_MAP``. A missing ConfigMap is empty, which means a closed breaker."""
    try:
        return fields.strings(await cluster.get(kinds.CONFIG_MAP, namespace, BREAKER_CONFIG_MAP), "data")
    except NotFound:
        return {}


async def read_breaker(cluster: Cluster, namespace: str) -> tuple[Breaker, datetime | None]:
    """Read the circuit breaker's state and the time of its last reset."""
    breaker = parse_breaker(await breaker_record(cluster, namespace))
    return breaker, breaker.reset_at
