"""Select the Prometheus queries for diagnosis and forecasting."""

from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta

from incident_commander._core.ports import Query
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import Objects, find_controller
from incident_commander._facts.promql import queries
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef

_MAX_ALERTS = 4
"""Maximum alerts per Incident whose state is queried."""

_MAX_ROLLOUTS, _MAX_ROLLOUT_AGE = 2, timedelta(hours=1)

Queries = dict[str, Query]
"""Queries by the key under which their result is stored."""


def select_queries(
    target: TargetRef | None,
    namespace: str | None,
    whole_namespace: str | None,
    claims: bool,
    alert_labels: Sequence[Mapping[str, str]],
    released: Sequence[TargetRef] = (),
) -> tuple[Queries, Queries]:
    """Return the range queries and instant queries for a target and its namespace's PVCs.

    ``whole_namespace`` is the namespace to query when there is no target. ``claims`` is True if it has PVCs.
    ``released`` lists other workloads whose readiness history is needed.
    """
    ranges: Queries = {}
    instants: Queries = {}
    subject = target
    if subject is None and whole_namespace is not None:
        subject = TargetRef(api_version="v1", kind="Namespace", namespace=whole_namespace, name=whole_namespace)
    if subject is not None and subject.kind in queries.KINDS_WITH_PODS | {"Pod", "Namespace"}:
        for query in (
            queries.memory_working_set(subject),
            queries.cpu_usage(subject),
            queries.cpu_throttled(subject),
            queries.restarts(subject),
        ):
            ranges[query.name] = query
        instants["sample_age"] = queries.sample_age(subject)
    for workload in filter(None, (subject, *released)):
        suffix = f":{workload.name}" if workload is not subject else ""
        if workload.kind in ("Deployment", "Namespace"):
            instants[f"pods_ready{suffix}"] = queries.pods_ready(workload)
        if workload.kind in ("Deployment", "StatefulSet", "DaemonSet"):
            ranges[f"pods_not_ready{suffix}"] = queries.unready_pods(workload)
    if claims and namespace is not None:
        for query in (queries.volume_used(namespace), queries.volume_capacity(namespace)):
            ranges[query.name] = query
        query = queries.volume_inodes_ratio(namespace)
        instants[query.name] = query
    for n, labels in enumerate(alert_labels[:_MAX_ALERTS]):
        instants["alert" if n == 0 else f"alert:{n}"] = queries.alert(labels, target)
    if subject is not None:
        instants["sources_up"] = queries.sources_up()
    return ranges, instants


def find_other_recent_rollouts(target: TargetRef | None, objects: Objects, now: datetime) -> list[TargetRef]:
    """Return the other workloads in the namespace with the most recent rollouts, as rollback candidates."""
    if target is None:
        return []
    revisions = (
        revision
        for kind in (kinds.REPLICA_SET, kinds.CONTROLLER_REVISION)
        for revision in objects.get(kind.resource, ())
    )
    new = [
        (created, owner.api_version, owner.kind, owner.name)
        for revision in revisions
        if fields.namespace(revision) == target.namespace
        and (created := fields.created(revision)) is not None
        and now - created <= _MAX_ROLLOUT_AGE
        and (owner := find_controller(revision)) is not None
        and (owner.kind, owner.name) != (target.kind, target.name)
    ]
    newest = list(dict.fromkeys(rollout[1:] for rollout in sorted(new, reverse=True)))[:_MAX_ROLLOUTS]
    return [TargetRef(api_version=api, kind=kind, namespace=target.namespace, name=name) for api, kind, name in newest]
