"""Which queries a diagnosis and a forecast reason from."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta

from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef
from incident_commander.evidence import fields, queries
from incident_commander.evidence.owners import Objects, controller
from incident_commander.ports import Query

_ALERTS = 4
"""Alerts of an Incident whose state is asked for."""

_RELEASES, _LATELY = 2, timedelta(hours=1)

Queries = dict[str, Query]
"""By the key under which the answer is kept."""


def worth_asking(
    target: TargetRef | None,
    namespace: str | None,
    whole: str | None,
    claims: bool,
    alert_labels: Sequence[Mapping[str, str]],
    released: Sequence[TargetRef] = (),
) -> tuple[Queries, Queries]:
    """Range queries and instant queries about the target and its namespace's claims.

    ``whole``: the namespace whose pods are all asked about when there is no target. ``claims``: whether there are
    any. ``released``: of whom it is asked, as of the target, how its earlier revisions did.
    """
    ranges: Queries = {}
    instants: Queries = {}
    about = target
    if about is None and whole is not None:
        about = TargetRef(api_version="v1", kind="Namespace", namespace=whole, name=whole)
    if about is not None and about.kind in queries.KINDS_WITH_PODS | {"Pod", "Namespace"}:
        for query in (
            queries.memory_working_set(about),
            queries.cpu_usage(about),
            queries.cpu_throttled(about),
            queries.restarts(about),
        ):
            ranges[query.name] = query
        instants["sample_age"] = queries.sample_age(about)
    for one in filter(None, (about, *released)):
        whose = f":{one.name}" if one is not about else ""
        if one.kind in ("Deployment", "Namespace"):
            instants[f"pods_ready{whose}"] = queries.pods_ready(one)
        if one.kind in ("Deployment", "StatefulSet", "DaemonSet"):
            ranges[f"pods_not_ready{whose}"] = queries.unready_pods(one)
    if claims and namespace is not None:
        for query in (queries.volume_used(namespace), queries.volume_capacity(namespace)):
            ranges[query.name] = query
        query = queries.volume_inodes_ratio(namespace)
        instants[query.name] = query
    for n, labels in enumerate(alert_labels[:_ALERTS]):
        instants["alert" if n == 0 else f"alert:{n}"] = queries.alert(labels, target)
    if about is not None:
        instants["sources_up"] = queries.sources_up()
    return ranges, instants


def released_beside(target: TargetRef | None, objects: Objects, now: datetime) -> list[TargetRef]:
    """The other workloads of its namespace whose revisions are the newest: one of them may have to go back."""
    if target is None:
        return []
    kept = (one for kind in (kinds.REPLICA_SET, kinds.CONTROLLER_REVISION) for one in objects.get(kind.resource, ()))
    new = [
        (made, owner.api_version, owner.kind, owner.name)
        for one in kept
        if fields.namespace(one) == target.namespace
        and (made := fields.created(one)) is not None
        and now - made <= _LATELY
        and (owner := controller(one)) is not None
        and (owner.kind, owner.name) != (target.kind, target.name)
    ]
    newest = list(dict.fromkeys(one[1:] for one in sorted(new, reverse=True)))[:_RELEASES]
    return [TargetRef(api_version=api, kind=kind, namespace=target.namespace, name=name) for api, kind, name in newest]
