"""Pods, Services and PersistentVolumeClaims rejected by a ResourceQuota."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal

from incident_agents._diagnosis.absence import is_fully_listed
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_object_finding, build_workload_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.pod_refusals import has_uncreated_pods, iter_refusals
from incident_agents._diagnosis.topology.configuration import settings_by_host
from incident_agents._diagnosis.topology.names import has_gateway_name, is_cluster_host
from incident_agents._diagnosis.topology.routes import list_routes
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.resources import compute_request
from incident_commander._facts.logs.addresses import is_ip, parse_config_addresses
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.api.quantity import format_cpu, format_memory
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="quotas",
    causes={Cause.QUOTA_EXCEEDED},
    needs=Needs(kinds=(kinds.RESOURCE_QUOTA,), events=True),
)

_EXCEEDED = re.compile(
    r"exceeded quota: (?P<quota>[^,\s]{1,253}), requested: (?P<requested>[^\n]*?), used: (?P<used>[^\n]*?), "
    r"limited: (?P<limited>[^\n]*)"
)
_UNSPECIFIED = re.compile(r"failed quota: (?P<quota>[^:\s]{1,253}): must specify (?P<what>[^\n]*?)(?:\. |$)")


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each workload blocked by a quota, and for each exhausted Service or storage quota."""
    yield from _check_object_quotas(case)
    for workload in case.workloads:
        rejections = list(iter_refusals(case, workload))
        for refusal in rejections:
            if (finding := _build_finding(case, workload, refusal.message, refusal.citation)) is not None:
                yield finding
                break
        if not any(r.message for r in rejections) and has_uncreated_pods(workload):
            yield from _infer_exceeded_quotas(case, workload)


def _build_finding(case: Case, workload: Workload, message: str, citation: Citation) -> Finding | None:
    """Build the finding for a ResourceQuota rejection, or return None for any other message."""
    exceeded, unspecified = _EXCEEDED.search(message), _UNSPECIFIED.search(message)
    match = exceeded or unspecified
    if match is None:
        return None
    quota = case.find(kinds.RESOURCE_QUOTA, workload.namespace, match["quota"])
    facts = {"quota": match["quota"]}
    if exceeded is not None:
        amounts = {"requested": exceeded["requested"], "used": exceeded["used"], "hard": exceeded["limited"]}
        facts |= {"resource": ",".join(p.split("=", 1)[0] for p in exceeded["requested"].split(",")), **amounts}
        detail = _format_usage(**amounts)
        if (pod_count := _count_pods_if_usage_stale(case, workload.namespace, exceeded["used"])) is not None:
            detail += f"; but there are only {pod_count} pods in the namespace, so the recorded usage is stale"
            facts["remedy"] = (
                f"To force a recount, recreate ResourceQuota {match['quota']} (kubectl get -o yaml, delete, apply). "
                "Until then, raise its limit."
            )
        elif workload.surges:
            detail += "; all desired pods are running, and only the rollout's surge pod is blocked"
            facts["remedy"] = (
                f"Free or add quota for one more pod, or set maxSurge 0 and maxUnavailable 1 on {workload.short_ref} "
                "to "
                "replace pods one at a time."
            )
    else:
        detail = f"they must specify {match['what']}"
        facts["remedy"] = Remedy(
            f"Set {match['what']} for each container of {workload.short_ref}, or add defaults with a LimitRange.",
            target=workload.short_ref,
        )
    finding = build_workload_finding(
        Cause.QUOTA_EXCEEDED,
        workload,
        confidence=estimate(Basis.REPORTED, "quota status"),
        summary=f"quota {match['quota']} rejects pods of {workload.ref}: {detail}",
        evidence=[citation, *_cite_quota(quota)],
        facts=facts,
    )
    quota_ref = _resolve_quota(case, workload, match["quota"], quota)
    follows_rollout = workload.recent_rollout and workload.before(Cause.QUOTA_EXCEEDED) is not None
    if quota_ref is None or exceeded is None or follows_rollout:
        return finding  # after a recent rollout, the workload needs the fix rather than the quota
    return replace(finding, object=quota_ref, affected=finding.affected | {str(quota_ref)})


_STALE_USAGE_FACTOR = 3
"""Quota usage is stale if it exceeds the actual pod count by this factor."""


def _count_pods_if_usage_stale(case: Case, namespace: str, used: str) -> int | None:
    """Return the actual pod count if the quota records far more, or None if not or if the pod list is incomplete."""
    recorded = next((int(m[1]) * (1000 if m[2] else 1) for m in [_POD_USAGE.search(used)] if m is not None), 0)
    actual = sum(fields.namespace(pod) == namespace for pod in case.evidence.list_objects(kinds.POD))
    partial = not is_fully_listed(case.evidence, kinds.POD, namespace)
    return actual if recorded > _STALE_USAGE_FACTOR * max(actual, _STALE_USAGE_FACTOR) and not partial else None


_POD_USAGE = re.compile(r"(?:^|,)(?:count/)?pods=(\d{1,9})(k?)\b")


def _format_usage(requested: str, used: str, hard: str) -> str:
    """Format lists such as ``pods=1,limits.cpu=2`` as ``3 of 3 pods used, 1 more needed``."""
    usage, limits = (dict(pair.partition("=")[::2] for pair in text.split(",")) for text in (used, hard))
    requests = (pair.partition("=")[::2] for pair in requested.split(","))
    return "; ".join(_format_shortage(r, more, usage.get(r, "?"), limits.get(r, "?")) for r, more in requests)


def _format_shortage(resource: str, requested: str, used: str, hard: str) -> str:
    """Describe one resource. A quota that is already exceeded must rise by more than the request."""
    more, usage, limit = map(fields.quantity, (requested, used, hard))
    if more is None or usage is None or limit is None or usage <= limit:
        return f"{used} of {hard} {resource} used, {requested} more needed"
    total = format_memory(int(usage + more)) if used.endswith("i") else format_cpu(usage + more)
    return f"{used} of {hard} {resource} used, so {requested} more needs a quota of at least {total}"


def _resolve_quota(case: Case, workload: Workload, name: str, quota: Object | None) -> TargetRef | None:
    """Return a reference to the quota, even if quotas were not collected, or None if it no longer exists."""
    if quota is not None:
        return build_target_ref(quota)
    if is_fully_listed(case.evidence, kinds.RESOURCE_QUOTA, workload.namespace):
        return None
    kind = kinds.RESOURCE_QUOTA
    return TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=workload.target.namespace, name=name)


def _infer_exceeded_quotas(case: Case, workload: Workload) -> Iterator[Finding]:
    """Yield a finding for each quota that one more pod would exceed. Used when no rejection message is available."""
    template = fields.mapping(workload.object, "spec", "template")
    for quota in case.evidence.list_objects(kinds.RESOURCE_QUOTA):
        scoped = fields.value(quota, "spec", "scopes") or fields.value(quota, "spec", "scopeSelector")
        if fields.namespace(quota) != workload.namespace or scoped or not template:
            continue
        hard, used = fields.mapping(quota, "status", "hard"), fields.mapping(quota, "status", "used")
        required = {resource: _compute_pod_usage(template, resource) for resource in hard}
        exceeded = [
            resource
            for resource, amount in required.items()
            if amount
            and (limit := fields.quantity(hard, resource)) is not None
            and (fields.quantity(used, resource) or Decimal(0)) + amount > limit
        ]
        if exceeded:
            amounts = {
                "requested": ",".join(f"{r}={required[r].normalize():f}" for r in exceeded),
                "used": ",".join(f"{r}={used.get(r, 0)}" for r in exceeded),
                "hard": ",".join(f"{r}={hard[r]}" for r in exceeded),
            }
            yield build_object_finding(
                Cause.QUOTA_EXCEEDED,
                quota,
                confidence=estimate(Basis.REPORTED, gaps=1),
                summary=f"a pod of {workload.ref} was not created and would exceed quota {fields.name(quota)}: "
                + _format_usage(**amounts),
                evidence=tuple(_cite_quota(quota)),
                facts=workload.facts() | {"quota": fields.name(quota), "resource": ",".join(exceeded)} | amounts,
                affected=[workload],
            )


def _compute_pod_usage(template: Object, resource: str) -> Decimal:
    """Return the amount of a quota resource that one pod consumes, or 0 if the resource does not apply to pods."""
    if resource in ("pods", "count/pods"):
        return Decimal(1)
    if resource in _CLAIM_RESOURCES or "/" in resource.removeprefix("requests."):
        return Decimal(0)
    kind, _, name = resource.rpartition(".")
    if kind == "limits":
        limits = (fields.quantity(c.spec, "resources", "limits", name) for c in pods.containers(template) if not c.init)
        return sum((amount for amount in limits if amount is not None), Decimal(0))
    return compute_request(template, name)


def _cite_quota(quota: Object | None) -> list[Citation]:
    return [citing.cite_object(quota, f"status.{part}") for part in ("hard", "used")] if quota is not None else []


_CLAIM_RESOURCES = ("requests.storage", "persistentvolumeclaims", "count/persistentvolumeclaims")
_SERVICE_RESOURCES = ("services", "count/services", "services.loadbalancers", "services.nodeports")


def _check_object_quotas(case: Case) -> Iterator[Finding]:
    """Yield findings for exhausted Service and storage quotas.

    Users create these objects directly, so a rejection leaves no event, only a missing object.
    """
    for quota in case.evidence.list_objects(kinds.RESOURCE_QUOTA):
        hard, used = fields.mapping(quota, "status", "hard"), fields.mapping(quota, "status", "used")
        for resource in hard:
            limit, usage = fields.quantity(hard, resource), fields.quantity(used, resource)
            if limit is None or usage is None:
                continue
            if resource in _SERVICE_RESOURCES and usage >= limit:
                yield _build_exhausted_finding(quota, resource, _find_missing_service(case, quota))
            if resource in _CLAIM_RESOURCES or resource.endswith("storageclass.storage.k8s.io/requests.storage"):
                missing = _find_missing_claim(case, quota)
                if missing.affected or usage >= limit:
                    yield _build_exhausted_finding(quota, resource, missing)


@dataclass(frozen=True, slots=True)
class _MissingObject:
    """An object that a quota probably blocked, with the affected workloads and the evidence."""

    description: str
    confidence: int
    affected: Sequence[Object | Workload] = ()
    evidence: Sequence[Citation] = ()


def _find_missing_service(case: Case, quota: Object) -> _MissingObject:
    """Look for a Service that does not exist although clients call it or an applied manifest declares it."""
    namespace = fields.namespace(quota)
    names = {fields.name(s) for s in case.services(namespace)}
    for host, callers in _group_callers_by_host(case, namespace).items():
        backends = [w for w in case.workloads if w.name == host][:1]
        affected = {w.ref: w for w in (*(caller for caller, _ in callers), *backends)}
        if host not in names and len(affected) > 1:
            description = f"{callers[0][0].ref} calls {host}, which has no Service"
            return _MissingObject(
                description, estimate(Basis.REPORTED, "quota status"), [*affected.values()], [callers[0][1]]
            )
    for note in case.evidence.notes:
        for n, line in enumerate(note.lines):
            if line.strip() == "kind: Service":
                declared_name = next((m[1] for m in map(_NAME.match, note.lines[n : n + 6]) if m is not None), "")
                if declared_name and declared_name not in names:
                    description = f"the applied manifest has a Service {declared_name}, which does not exist"
                    return _MissingObject(
                        description, estimate(Basis.REPORTED, "quota status"), evidence=[citing.cite_note(note, line)]
                    )
    return _MissingObject("no more Services can be created", estimate(Basis.OBSERVED, gaps=2))


def _group_callers_by_host(case: Case, namespace: str) -> dict[str, list[tuple[Workload, Citation]]]:
    """Map possible Service names to the workloads whose settings or gateway routes refer to them."""
    callers_by_host: dict[str, list[tuple[Workload, Citation]]] = {}
    for host, settings in settings_by_host(case, namespace).items():
        if callers := [
            (w, s.citation) for w, s in settings if s.is_certain and _may_be_a_service(s.address.host, namespace)
        ]:
            callers_by_host[host] = callers
    for workload in (w for w in case.workloads if w.namespace == namespace and has_gateway_name(w)):
        for route in list_routes(case, workload):
            for address in parse_config_addresses(route.to) if route.service is None else ():
                if _may_be_a_service(address.host, namespace):
                    callers_by_host.setdefault(address.host.split(".")[0], []).append((workload, route.citation))
    return callers_by_host


def _may_be_a_service(host: str, namespace: str) -> bool:
    return is_cluster_host(host, namespace) and not is_ip(host) and host not in ("localhost", "kubernetes")


_NAME = re.compile(r"^  name: ([a-z0-9][-a-z0-9.]{0,252})$")


def _find_missing_claim(case: Case, quota: Object) -> _MissingObject:
    """Look for a pod that is waiting for a PersistentVolumeClaim that does not exist."""
    namespace = fields.namespace(quota)
    for workload, pod in case.unhealthy_pods:
        for n, volume in enumerate(fields.items(pod, "spec", "volumes") if fields.namespace(pod) == namespace else ()):
            claim = fields.text(volume, "persistentVolumeClaim", "claimName")
            if claim and case.find(kinds.PERSISTENT_VOLUME_CLAIM, namespace, claim) is None:
                citations = [citing.cite_object(pod, f"spec.volumes[{n}].persistentVolumeClaim.claimName")]
                citations += [citing.cite_event(e) for e in case.events(pod, "FailedScheduling")[:1]]
                description = f"claim {claim}, which {reference(pod)} waits for, does not exist"
                return _MissingObject(description, estimate(Basis.REPORTED, gaps=1), [workload, pod], citations)
    return _MissingObject("no more PersistentVolumeClaims can be created", estimate(Basis.OBSERVED, impact=False))


def _build_exhausted_finding(quota: Object, resource: str, missing: _MissingObject) -> Finding:
    hard, used = (str(fields.mapping(quota, "status", part).get(resource, ""))[:64] for part in ("hard", "used"))
    name = fields.name(quota)
    return build_object_finding(
        Cause.QUOTA_EXCEEDED,
        quota,
        confidence=missing.confidence,
        summary=f"quota {name} has {used} of {hard} {resource} in use, and {missing.description}",
        evidence=(*_cite_quota(quota), *missing.evidence),
        facts={"quota": name, "resource": resource, "used": used, "hard": hard},
        affected=missing.affected,
    )
