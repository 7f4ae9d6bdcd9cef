"""Choose the Incident that handles a FixProposal, and check that it can. A submission and its preview share this."""

from contextlib import suppress
from datetime import datetime

from pydantic import ValidationError

from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.intake.known import summarise_incident
from incident_commander._facts.intake.naming import incident_names, target_hash
from incident_commander._facts.intake.restored import is_restored
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.incidents import iter_incidents
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander._facts.workloads.dependants import WORKLOAD_KINDS, find_dependants
from incident_commander._fixes.guards.stored.policies import read_policy
from incident_commander._fixes.planning.policy import get_mode
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import LABEL_FIX_PROPOSAL, FixProposal, StepTarget
from incident_commander.api.incident import MAX_ROUNDS, Incident, IncidentSpec, Outcome, Phase
from incident_commander.api.meta import ObjectMeta, TargetRef
from incident_commander.api.names import LABEL_TARGET_HASH
from incident_commander.api.policy import Mode, RemediationPolicy
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Severity
from incident_commander.errors import Forbidden, NotFound, Refusal

MAX_PROPOSAL_ROUND = MAX_ROUNDS - 3
"""The remaining rounds are reserved for the Runbooks' plans."""
_UNFIXED_OUTCOMES = (Outcome.RECOMMENDED, Outcome.REJECTED, Outcome.ROLLED_BACK)
_TOP_KINDS = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.ROLLOUT, kinds.CRON_JOB)


async def choose_incident(cluster: Cluster, proposal: FixProposal, now: datetime) -> Incident:
    """Return the named Incident, else an ongoing one that the steps affect, else a new one without a UID.

    A fix for the named Incident's root runs there, so that two Incidents do not act on one workload. So does a fix
    for a workload that the named Incident's Job has broken, because that Job stays failed.
    Raises ``Refusal`` if that Incident cannot take a proposed fix, and ``ClusterError``.
    """
    namespace = proposal.metadata.namespace
    targets = [step.target for step in proposal.spec.steps]
    incident = await _read_named(cluster, namespace, proposal.spec.incident) if proposal.spec.incident else None
    named = incident.spec.target_ref if incident else None
    job = named.short_ref if named and named.kind == kinds.JOB.kind else None
    if incident is None or job or incident.status.cascade or incident.status.root_uid:
        workloads = [obj for target in targets for obj in await _read_workloads(cluster, namespace, target)]
        affected = [f"{t.kind}/{t.name}" for t in targets] + [f"{obj['kind']}/{fields.name(obj)}" for obj in workloads]
        ongoing = await _find_ongoing(cluster, namespace, affected)
        if incident is None or (
            ongoing is not None and (_is_root_of(ongoing, incident) or (job and job not in affected))
        ):
            incident = ongoing or _build_incident(proposal, workloads, now)
    require_available(incident)
    await _require_acting_policy(cluster, incident)
    return incident


async def _read_named(cluster: Cluster, namespace: str | None, name: str) -> Incident:
    try:
        incident = Incident.model_validate(await cluster.get(kinds.INCIDENT, namespace, name))
    except (NotFound, ValidationError) as error:
        message = f"namespace {namespace} has no Incident {name}; see kubectl incident list"
        raise Refusal("IncidentNotFound", message) from error
    require_available(incident)
    return incident


def _is_root_of(root: Incident, effect: Incident) -> bool:
    cascade = effect.status.cascade
    return effect.status.root_uid == root.metadata.uid or (cascade is not None and cascade.incident == root.key)


def require_available(incident: Incident) -> None:
    """Raise ``Refusal`` unless the Incident can take a proposed fix, now or after its current work."""
    spec, status, name = incident.spec, incident.status, f"Incident {incident.metadata.name}"
    if _has_ended(incident):
        raise Refusal("IncidentEnded", f"{name} has ended; to make the change anyway, propose it without an Incident")
    if spec.is_forecast_only or spec.target_ref is None:
        raise Refusal("NoFailingTarget", f"{name} has no failing target; propose the change without an Incident")
    if spec.claim is not None:
        raise Refusal(
            Reason.CLAIMED,
            f"{spec.claim.by} has claimed {name}, which pauses proposed fixes too. As {spec.claim.by}, run `kubectl "
            f"incident claim {incident.metadata.name} -n {incident.metadata.namespace} --release`, then propose the "
            "fix again. Releasing also lets the operator's own plan continue, if it has one",
        )
    if status.consensus.round >= MAX_PROPOSAL_ROUND:
        raise Refusal("RoundsExhausted", f"{name} has used {status.consensus.round} voting rounds; fix it manually")


def _has_ended(incident: Incident) -> bool:
    status, meta = incident.status, incident.metadata
    if meta.deletion_timestamp or is_restored(incident.to_json()):
        return True
    is_unfixed = status.phase is Phase.ESCALATED or status.outcome in _UNFIXED_OUTCOMES
    is_over = incident.spec.closure or (status.problem and status.problem.recovered_at)
    return status.phase.terminal and (bool(is_over) or not is_unfixed)


async def read_incident_policy(cluster: Cluster, incident: Incident) -> RemediationPolicy | None:
    """Return the policy of the Incident's target."""
    ref, target = incident.spec.target_ref, None
    if ref is not None and (kind := kinds.find_kind(ref.api_version, ref.kind)):
        with suppress(NotFound):
            target = await cluster.get(kind, ref.namespace, ref.name)
    return await read_policy(cluster, incident, target)


async def _require_acting_policy(cluster: Cluster, incident: Incident) -> None:
    ref, policy = incident.spec.target_ref, await read_incident_policy(cluster, incident)
    if get_mode(policy) is Mode.OBSERVE:
        state = f"RemediationPolicy {policy.metadata.name} only observes" if policy else "no RemediationPolicy matches"
        raise Refusal("ObserveMode", f"{state} {ref}; a proposed fix needs a policy in mode Approve or Auto")


async def _read_workloads(cluster: Cluster, namespace: str | None, target: StepTarget) -> list[Object]:
    """Return the target if it is a workload, otherwise the workloads that depend on it or have its name."""
    if (kind := kinds.find_kind_by_name(target.kind)) is None or not kind.namespaced or kind is kinds.SECRET:
        return []
    obj = kind.body(metadata={"namespace": namespace, "name": target.name})
    if kind is not kinds.CONFIG_MAP:  # Its readers are found by its name.
        with suppress(NotFound, Forbidden):
            obj |= await cluster.get(kind, namespace, target.name)
    if kind in _TOP_KINDS:
        return [obj] if "spec" in obj else []
    objects = {listed.resource: await cluster.list(listed, namespace) for listed in (*WORKLOAD_KINDS, kinds.SERVICE)}
    dependants = [dependant.workload for dependant in find_dependants(obj, objects)]
    workloads = [workload for top in _TOP_KINDS for workload in objects.get(top.resource, ())]
    if kind is kinds.POD_DISRUPTION_BUDGET:
        selector, labels = fields.value(obj, "spec", "selector"), ("spec", "template", "metadata", "labels")
        dependants = [w for w in workloads if matches_selector(fields.strings(w, *labels), selector)]
    return dependants or [workload for workload in workloads if fields.name(workload) == target.name]


async def _find_ongoing(cluster: Cluster, namespace: str | None, affected: list[str]) -> Incident | None:
    """Return the ongoing Incident whose target or diagnosed object is affected, preferring a root to its effects."""
    ranked: dict[tuple[bool, int, str], Incident] = {}
    async for incident in iter_incidents(cluster, namespace, where=_may_be_ongoing):
        if (rank := await _rank_incident(cluster, incident, affected)) is not None:
            ranked[incident.status.cascade is not None, rank, incident.metadata.name] = incident
    return ranked[min(ranked)] if ranked else None


def _may_be_ongoing(obj: Object) -> bool:
    known = summarise_incident(obj)
    return known.open or known.escalated or (known.phase == Phase.ESCALATED and not known.alerts)


async def _rank_incident(cluster: Cluster, incident: Incident, affected: list[str]) -> int | None:
    """Return 0 if its target is affected, 1 for its diagnosed object, 2 for a workload behind its target, else None."""
    target, namespace = incident.spec.target_ref, incident.metadata.namespace
    if target is None or _has_ended(incident) or incident.spec.is_forecast_only:
        return None
    for rank, ref in enumerate((target, *(top.object for top in incident.status.hypotheses[:1]))):
        if ref is not None and ref.namespace == namespace and ref.short_ref in affected:
            return rank
    if any(target.kind == kind.kind for kind in _TOP_KINDS):
        return None
    workloads = await _read_workloads(cluster, namespace, StepTarget(kind=target.kind, name=target.name))
    return 2 if any(f"{obj['kind']}/{fields.name(obj)}" in affected for obj in workloads) else None


def _build_incident(proposal: FixProposal, workloads: list[Object], now: datetime) -> Incident:
    """Build the Incident for a change to a workload that has none. Its name is the same on every retry."""
    meta, first = proposal.metadata, proposal.spec.steps[0].target
    if not workloads:
        raise Refusal(
            "NoWorkload",
            f"{first.kind}/{first.name} does not exist in namespace {meta.namespace}, or no workload uses it, so the "
            "change cannot be verified; check its name, or name the Incident that it fixes",
        )
    workload = workloads[0]
    target = TargetRef(
        api_version=workload["apiVersion"],
        kind=workload["kind"],
        namespace=meta.namespace,
        name=fields.name(workload),
        uid=fields.text(workload, "metadata", "uid"),
    )
    name = next(incident_names(target.name, meta.uid, "", meta.creation_timestamp or now, ""))
    labels = {LABEL_TARGET_HASH: target_hash(target), LABEL_FIX_PROPOSAL: meta.uid}
    return Incident(
        metadata=ObjectMeta(name=name, namespace=meta.namespace, labels=labels),
        spec=IncidentSpec(
            severity=Severity.INFO, target_ref=target, description=f"Opened for FixProposal {meta.name}."
        ),
    )
