"""API server errors that prevent a workload's pods from being created."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.transcript import RECENCY_RECENT
from incident_commander._facts.logs.webhooks import failed_call
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.statement import Citation


@dataclass(frozen=True, slots=True)
class Refusal:
    """An API server rejection message and its citation."""

    message: str
    citation: Citation


def iter_refusals(case: Case, workload: Workload) -> Iterator[Refusal]:
    """Yield rejections from the workload's logs and, if pods are missing, its controllers' conditions and events."""
    yield from _find_logged_rejections(case, workload)
    if not _may_lack_pods(workload):
        return
    creators = [workload.object]
    for kind in (kinds.REPLICA_SET, kinds.JOB):
        creators += [o for o in case.topology.list_owned(workload.object, kind) if o is not workload.object]
    for event in _find_replica_set_events(case, workload):
        yield Refusal(fields.text(event, "message"), citing.cite_event(event))
    for creator in creators:
        for n, condition in enumerate(fields.items(creator, "status", "conditions")):
            if condition.get("type") == "ReplicaFailure" and condition.get("status") == "True":
                cited = citing.cite_object(creator, f"status.conditions[{n}].message")
                yield Refusal(fields.text(condition, "message"), cited)
        for event in case.events(creator, "FailedCreate"):
            yield Refusal(fields.text(event, "message"), citing.cite_event(event))


_POD_FORBIDDEN = re.compile(r'\bpods "[^"]{1,253}" is forbidden: (?!User)')


def _find_logged_rejections(case: Case, workload: Workload) -> Iterator[Refusal]:
    """Yield rejections logged by a workload that creates pods itself, such as Spark, Airflow or a CI runner.

    These rejections produce no events or conditions.
    """
    for transcript in case.listen_to(workload):
        for entry in transcript.iter_containing(("is forbidden: ", "failed calling webhook")):
            message = entry.line.replace('\\"', '"')
            refused = _POD_FORBIDDEN.search(message) or failed_call(message)
            ongoing = transcript.recency(entry.last) >= RECENCY_RECENT or "must specify" in message
            if refused is not None and ongoing:
                yield Refusal(message, citing.cite_log(transcript.log, entry.line))


def _find_replica_set_events(case: Case, workload: Workload) -> Iterator[Object]:
    """Yield FailedCreate events of a Deployment's ReplicaSets, matched by name, if ReplicaSets were not collected."""
    if workload.kind != "Deployment" or case.evidence.was_collected(kinds.REPLICA_SET):
        return
    name_pattern = re.compile(re.escape(workload.name) + r"-[a-z0-9]{1,10}")
    for event in case.events_of("ReplicaSet", workload.namespace, "FailedCreate"):
        if name_pattern.fullmatch(fields.text(event, "involvedObject", "name")):
            yield event


def has_uncreated_pods(workload: Workload) -> bool:
    """Return True if fewer pods exist than desired, counting pending and failing pods."""
    desired = workload.health.desired
    alive = [p for p in workload.pods if not pods.is_terminating(p) and not pods.is_finished(p)]
    if desired is not None and len(alive) < desired:
        return True
    newest = workload.revisions[0].source if workload.revisions else None
    if newest is None or fields.text(newest, "kind") != "ReplicaSet":
        return False
    spec_replicas, created = fields.integer(newest, "spec", "replicas"), fields.integer(newest, "status", "replicas")
    return spec_replicas is not None and created is not None and created < spec_replicas


def _may_lack_pods(workload: Workload) -> bool:
    desired = workload.health.desired
    return desired is None or len(workload.active_pods) < desired or not workload.health.rollout_complete
