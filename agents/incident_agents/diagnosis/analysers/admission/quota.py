"""The API server refuses to create pods: a ResourceQuota is used up."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal

from incident_agents.diagnosis.absence import all_read
from incident_agents.diagnosis.analysers.admission.pod_refusals import never_made, refusals
from incident_agents.diagnosis.analysers.scheduling import filters
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_object, of_workload
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.topology.configuration import given
from incident_agents.diagnosis.topology.names import in_cluster, passes_on
from incident_agents.diagnosis.topology.routes import routed
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.addresses import in_value, is_ip
from incident_commander.evidence.evidence import reference, target_of
from incident_commander.ports import Object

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
    """One finding for each workload whose pods a quota refuses, and for each quota that something else ran into."""
    yield from _of_others(case)
    for workload in case.workloads:
        heard = list(refusals(case, workload))
        for refusal in heard:
            if (found := _finding(case, workload, refusal.message, refusal.citation)) is not None:
                yield found
                break
        if not any(r.message for r in heard) and never_made(workload):
            yield from _without_room(case, workload)


def _finding(case: Case, workload: Workload, message: str, citation: Citation) -> Finding | None:
    exceeded, unspecified = _EXCEEDED.search(message), _UNSPECIFIED.search(message)
    match = exceeded or unspecified
    if match is None:
        return None
    quota = case.find(kinds.RESOURCE_QUOTA, workload.namespace, match["quota"])
    facts = {"quota": match["quota"]}
    if exceeded is not None:
        amounts = {"requested": exceeded["requested"], "used": exceeded["used"], "hard": exceeded["limited"]}
        facts |= {"resource": ",".join(p.split("=", 1)[0] for p in exceeded["requested"].split(",")), **amounts}
        why = _room(**amounts)
        if (there := _counted(case, workload.namespace, exceeded["used"])) is not None:
            why += f"; but there are only {there} pods in the namespace: the count is out of date"
            facts["remedy"] = (
                f"Have it counted anew: recreate ResourceQuota {match['quota']} (kubectl get -o yaml, delete, apply), "
                "or raise its limit until then."
            )
        elif workload.surges:
            why += "; all wanted pods run, and only its rollout has no room"
            facts["remedy"] = (
                f"Free or add room for one more pod, or let {workload.short} replace pods one by one: maxSurge 0 and "
                "maxUnavailable 1."
            )
    else:
        why = f"they must specify {match['what']}"
        facts["remedy"] = Remedy(
            f"Set {match['what']} for each container of {workload.short}, or defaults by a LimitRange.",
            target=workload.short,
        )
    found = of_workload(
        Cause.QUOTA_EXCEEDED,
        workload,
        confidence=90,
        summary=f"quota {match['quota']} refuses pods of {workload.ref}: {why}",
        evidence=[citation, *_of_quota(quota)],
        facts=facts,
    )
    named = _named(case, workload, match["quota"], quota)
    released = workload.recent_rollout and workload.before(Cause.QUOTA_EXCEEDED) is not None
    if named is None or exceeded is None or released:
        return found  # of a release that came right before the workload is what is to be mended
    return replace(found, object=named, about=found.about | {str(named)})


_FAR = 3
"""Times as many pods as there are."""


def _counted(case: Case, place: str, used: str) -> int | None:
    """How many pods there are, where the quota has counted many more; not where only some of them were read."""
    counted = next((int(m[1]) * (1000 if m[2] else 1) for m in [_PODS.search(used)] if m is not None), 0)
    there = sum(fields.namespace(pod) == place for pod in case.evidence.of(kinds.POD))
    partial = not all_read(case.evidence, kinds.POD, place) or any("pods" in gap for gap in case.evidence.gaps)
    return there if counted > _FAR * max(there, _FAR) and not partial else None


_PODS = re.compile(r"(?:^|,)(?:count/)?pods=(\d{1,9})(k?)\b")


def _room(requested: str, used: str, hard: str) -> str:
    """``3 of 3 pods used, 1 more needed``, from lists such as ``pods=1,limits.cpu=2``."""
    taken, limits = (dict(pair.partition("=")[::2] for pair in text.split(",")) for text in (used, hard))
    wanted = (pair.partition("=")[::2] for pair in requested.split(","))
    return "; ".join(f"{taken.get(r, '?')} of {limits.get(r, '?')} {r} used, {more} more needed" for r, more in wanted)


def _named(case: Case, workload: Workload, name: str, quota: Object | None) -> TargetRef | None:
    """The quota; where quotas were not read, the one that the API server names. None: it is gone by now."""
    if quota is not None:
        return target_of(quota)
    if all_read(case.evidence, kinds.RESOURCE_QUOTA, workload.namespace):
        return None
    kind = kinds.RESOURCE_QUOTA
    return TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=workload.target.namespace, name=name)


def _without_room(case: Case, workload: Workload) -> Iterator[Finding]:
    """Nobody's words were kept: a pod was never made, and a quota has no room for one more."""
    template = fields.mapping(workload.object, "spec", "template")
    for quota in case.evidence.of(kinds.RESOURCE_QUOTA):
        scoped = fields.value(quota, "spec", "scopes") or fields.value(quota, "spec", "scopeSelector")
        if fields.namespace(quota) != workload.namespace or scoped or not template:
            continue
        hard, used = fields.mapping(quota, "status", "hard"), fields.mapping(quota, "status", "used")
        wanted = {resource: _one_pod(template, resource) for resource in hard}
        over = [
            resource
            for resource, amount in wanted.items()
            if amount
            and (limit := fields.quantity(hard, resource)) is not None
            and (fields.quantity(used, resource) or Decimal(0)) + amount > limit
        ]
        if over:
            shown = {
                "requested": ",".join(f"{r}={wanted[r].normalize():f}" for r in over),
                "used": ",".join(f"{r}={used.get(r, 0)}" for r in over),
                "hard": ",".join(f"{r}={hard[r]}" for r in over),
            }
            yield of_object(
                Cause.QUOTA_EXCEEDED,
                quota,
                confidence=84,
                summary=f"no pod of {workload.ref} was made, and quota {fields.name(quota)} has no room for one: "
                + _room(**shown),
                evidence=tuple(_of_quota(quota)),
                facts=workload.facts() | {"quota": fields.name(quota), "resource": ",".join(over)} | shown,
                about=[workload],
            )


def _one_pod(template: Object, resource: str) -> Decimal:
    """What one pod of the template counts for a resource of a quota; 0 for what pods do not count for."""
    if resource in ("pods", "count/pods"):
        return Decimal(1)
    if resource in _CLAIMS or "/" in resource.removeprefix("requests."):
        return Decimal(0)
    kind, _, name = resource.rpartition(".")
    if kind == "limits":
        limits = (fields.quantity(c.spec, "resources", "limits", name) for c in pods.containers(template) if not c.init)
        return sum((amount for amount in limits if amount is not None), Decimal(0))
    return filters.requested(template, name)


def _of_quota(quota: Object | None) -> list[Citation]:
    return [citing.of_object(quota, f"status.{part}") for part in ("hard", "used")] if quota is not None else []


_CLAIMS = ("requests.storage", "persistentvolumeclaims", "count/persistentvolumeclaims")
_SERVICES = ("services", "count/services", "services.loadbalancers", "services.nodeports")


def _of_others(case: Case) -> Iterator[Finding]:
    """Services and claims are created by people: a refusal leaves no event, only something that is missing."""
    for quota in case.evidence.of(kinds.RESOURCE_QUOTA):
        hard, used = fields.mapping(quota, "status", "hard"), fields.mapping(quota, "status", "used")
        for resource in hard:
            limit, taken = fields.quantity(hard, resource), fields.quantity(used, resource)
            if limit is None or taken is None:
                continue
            if resource in _SERVICES and taken >= limit:
                yield _used_up(quota, resource, _without_service(case, quota))
            if resource in _CLAIMS or resource.endswith("storageclass.storage.k8s.io/requests.storage"):
                missing = _without_claim(case, quota)
                if missing.who or taken >= limit:
                    yield _used_up(quota, resource, missing)


@dataclass(frozen=True, slots=True)
class _Missing:
    """What should be there: in words, by whom it is missed, and where that is to be seen."""

    words: str
    confidence: int
    who: Sequence[Object | Workload] = ()
    evidence: Sequence[Citation] = ()


def _without_service(case: Case, quota: Object) -> _Missing:
    """A Service that others call, or that every other workload of its kind has."""
    place = fields.namespace(quota)
    names = {fields.name(s) for s in case.services(place)}
    for host, callers in _asked_for(case, place).items():
        lost = [w for w in case.workloads if w.name == host][:1]
        who = {w.ref: w for w in (*(caller for caller, _ in callers), *lost)}
        if host not in names and len(who) > 1:
            words = f"{callers[0][0].ref} calls {host}, which has no Service"
            return _Missing(words, 92, [*who.values()], [callers[0][1]])
    for note in case.evidence.notes:
        for n, line in enumerate(note.lines):
            if line.strip() == "kind: Service":
                named = next((m[1] for m in map(_NAME.match, note.lines[n : n + 6]) if m is not None), "")
                if named and named not in names:
                    words = f"the applied manifest has a Service {named}, which does not exist"
                    return _Missing(words, 90, evidence=[citing.of_note(note, line)])
    return _Missing("nothing more can be created", 62)


def _asked_for(case: Case, place: str) -> dict[str, list[tuple[Workload, Citation]]]:
    """By what may be the name of a Service, who was told to call it: in settings, and in the routes of a gateway."""
    found: dict[str, list[tuple[Workload, Citation]]] = {}
    for host, told in given(case, place).items():
        if callers := [(w, s.citation) for w, s in told if s.sure and _may_be_a_service(s.address.host, place)]:
            found[host] = callers
    for workload in (w for w in case.workloads if w.namespace == place and passes_on(w)):
        for route in routed(case, workload):
            for address in in_value(route.to) if route.service is None else ():
                if _may_be_a_service(address.host, place):
                    found.setdefault(address.host.split(".")[0], []).append((workload, route.citation))
    return found


def _may_be_a_service(host: str, place: str) -> bool:
    return in_cluster(host, place) and not is_ip(host) and host not in ("localhost", "kubernetes")


_NAME = re.compile(r"^  name: ([a-z0-9][-a-z0-9.]{0,252})$")


def _without_claim(case: Case, quota: Object) -> _Missing:
    """A pod that waits for a claim which does not exist."""
    place = fields.namespace(quota)
    for workload, pod in case.sick:
        for n, volume in enumerate(fields.items(pod, "spec", "volumes") if fields.namespace(pod) == place else ()):
            claim = fields.text(volume, "persistentVolumeClaim", "claimName")
            if claim and case.find(kinds.PERSISTENT_VOLUME_CLAIM, place, claim) is None:
                cited = [citing.of_object(pod, f"spec.volumes[{n}].persistentVolumeClaim.claimName")]
                cited += [citing.of_event(e) for e in case.events(pod, "FailedScheduling")[:1]]
                words = f"claim {claim}, which {reference(pod)} waits for, does not exist"
                return _Missing(words, 84, [workload, pod], cited)
    return _Missing("nothing more can be claimed", 40)


def _used_up(quota: Object, resource: str, missing: _Missing) -> Finding:
    hard, used = (str(fields.mapping(quota, "status", part).get(resource, ""))[:64] for part in ("hard", "used"))
    name = fields.name(quota)
    return of_object(
        Cause.QUOTA_EXCEEDED,
        quota,
        confidence=missing.confidence,
        summary=f"quota {name} has {used} of {hard} {resource} in use, and {missing.words}",
        evidence=(*_of_quota(quota), *missing.evidence),
        facts={"quota": name, "resource": resource, "used": used, "hard": hard},
        about=missing.who,
    )
