"""What guards are given, read from the API server with the reader's own identity.

The executor reads it immediately before a write; agents read the same before they propose or vote, so that with
equal objects they get equal verdicts.
"""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

import structlog

from incident_commander.actions.action import Situation
from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.reasons import Reason
from incident_commander.api.runbook import Runbook
from incident_commander.errors import Conflict, Forbidden, NotFound, Refusal, Unavailable
from incident_commander.evidence import fields
from incident_commander.evidence.situation import read_situation
from incident_commander.guards.attempt_record import from_text, past_attempts
from incident_commander.guards.breaker import parse_breaker
from incident_commander.guards.guard import Breaker, PastAttempt
from incident_commander.planning.policy import select_policy, understood
from incident_commander.planning.runbooks import packaged_runbook, runbooks_of
from incident_commander.ports import ChangeHistory, Cluster, Object
from incident_commander.ports.cluster import pages

BREAKER_CONFIG_MAP = "incident-commander-circuit-breaker"
"""In the operator's namespace, so that it survives every restart and can be read by anyone:
``state`` is ``Closed`` or ``Tripped``; ``resetAt`` is when a person last closed it.
"""

ATTEMPTS_CONFIG_MAP = "incident-commander-attempts"
"""Beside it: what guards may still ask of past attempts, also of deleted Incidents (``guards/attempt_record.py``)."""

_LIST_STARTS = 3

_log = structlog.get_logger("incident_commander.surroundings")


@dataclass(frozen=True, slots=True)
class Surroundings:
    """What else is true about a target: its namespace and the policy that rules it."""

    situation: Situation
    namespace: Object | None
    policy: RemediationPolicy | None
    policies: Sequence[RemediationPolicy] = ()


async def read_surroundings(
    cluster: Cluster,
    incident: Incident,
    target: TargetRef,
    history: ChangeHistory | None = None,
    *,
    with_config: bool = False,
) -> Surroundings:
    """The target with what belongs to it. Raises ``Refusal`` TargetDeleted when it does not exist."""
    reading = asyncio.gather(read_policies(cluster), _namespace(cluster, target), return_exceptions=True)
    try:
        situation = await read_situation(cluster, target, history, with_config=with_config)
    except NotFound as error:
        raise Refusal(Reason.TARGET_DELETED, f"{target} does not exist any more") from error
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
    return Surroundings(situation, namespace, policy, policies)


async def _namespace(cluster: Cluster, target: TargetRef) -> Object | None:
    return await cluster.get(kinds.NAMESPACE, None, target.namespace) if target.namespace is not None else None


async def read_policies(cluster: Cluster) -> list[RemediationPolicy]:
    """All policies. One that cannot be understood forbids everything it may be about, and nothing else."""
    return [understood(stored) for stored in await cluster.list(kinds.REMEDIATION_POLICY)]


async def read_policy(cluster: Cluster, incident: Incident, target: Object | None) -> RemediationPolicy | None:
    """The one that rules the Incident's target. One that cannot be read counts as Observe, for what it may be about."""
    policies, ref = await read_policies(cluster), incident.spec.target_ref
    if ref is None:
        return None
    return select_policy(
        policies,
        namespace=ref.namespace or "",
        labels=fields.strings(target or {}, "metadata", "labels"),
        severity=incident.spec.severity,
        target_kind=ref.kind,
    )


async def read_history(cluster: Cluster, operator_namespace: str = "") -> list[PastAttempt]:
    """Every attempt that may matter to a guard, of any Incident of the cluster, without what was written.

    With ``operator_namespace`` it is what the executor keeps of them there, one small object. Where there is none, or
    the reader may not read it, all Incidents are listed.
    """
    kept = await read_kept_attempts(cluster, operator_namespace) if operator_namespace else None
    return kept if kept is not None else await list_attempts(cluster)


async def read_runbook(cluster: Cluster, name: str) -> Runbook | None:
    """The cluster's Runbook of that name, else the packaged one; None where there is neither."""
    try:
        found, _ = runbooks_of([await cluster.get(kinds.RUNBOOK, None, name)])
    except NotFound:
        found = []
    except Forbidden as error:
        raise Refusal("RunbookUnreadable", f"Runbook {name} may not be read: {error}") from error
    return found[0] if found else packaged_runbook(name)


async def list_attempts(cluster: Cluster, labels: str | None = None) -> list[PastAttempt]:
    """From the Incidents themselves, some at a time. One that cannot be understood is told of, and stops no other."""
    for _ in range(_LIST_STARTS):
        history: list[PastAttempt] = []
        try:
            async for page in pages(cluster, kinds.INCIDENT, labels):
                for obj in page:
                    found, trouble = past_attempts(obj)
                    history += found
                    if trouble:
                        _log.warning(
                            "Incident cannot be understood",
                            incident=f"{fields.namespace(obj)}/{fields.name(obj)}",
                            problem=trouble,
                        )
        except Conflict as error:
            if error.status != 410:
                raise
            continue
        return history
    raise Unavailable("the Incidents changed faster than they could be listed", reason="Expired")


async def read_kept_attempts(cluster: Cluster, namespace: str) -> list[PastAttempt] | None:
    """What the executor keeps of past attempts in ``ATTEMPTS_CONFIG_MAP``, or None."""
    try:
        data = (await cluster.get(kinds.CONFIG_MAP, namespace, ATTEMPTS_CONFIG_MAP)).get("data") or {}
        return from_text(data["attempts"])
    except (NotFound, Forbidden, ValueError, KeyError):
        return None


def attempts_of(incident: Incident) -> list[PastAttempt]:
    """Those that one Incident records."""
    return past_attempts(incident.to_json())[0]


async def breaker_record(cluster: Cluster, namespace: str) -> Mapping[str, str]:
    """What ``BREAKER_CONFIG_MAP`` says; nothing where it does not exist, which is a closed breaker."""
    try:
        return fields.strings(await cluster.get(kinds.CONFIG_MAP, namespace, BREAKER_CONFIG_MAP), "data")
    except NotFound:
        return {}


async def read_breaker(cluster: Cluster, namespace: str) -> tuple[Breaker, datetime | None]:
    """State and time of the last reset."""
    breaker = parse_breaker(await breaker_record(cluster, namespace))
    return breaker, breaker.reset_at
