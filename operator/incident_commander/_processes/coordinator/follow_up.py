"""Reads what happened between a recommendation and the recovery, for ``status.followUp``."""

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime, timedelta

from incident_commander._core.ports import ChangeHistory, Cluster, Object
from incident_commander._facts.changes.edited import ObjectChange, list_edits
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.listing import format_selector
from incident_commander._facts.kube.mounts import read_by
from incident_commander._fixes.actions.send import fetch_object
from incident_commander._fixes.actions.write import get_address, is_done, written_address
from incident_commander._reporting.history.audience import redact_for_audience
from incident_commander._reporting.reports.verdicts import get_outage_end
from incident_commander._reporting.scorecard.follow_up import (
    Aftermath,
    build_unknown,
    classify_follow_up,
    get_recommendation,
    list_writes,
)
from incident_commander.api import kinds
from incident_commander.api.feedback import FollowUp, FollowUpResult
from incident_commander.api.incident import Incident
from incident_commander.api.plan import Plan
from incident_commander.errors import Forbidden, Refusal

JOURNAL_DELAY = timedelta(seconds=40)
"""The time for a change to reach readers: a busy journal writes every 30 s, and reads are cached for 5 s."""
_TIMESTAMP_RESOLUTION = timedelta(seconds=1)


async def read_follow_up(cluster: Cluster, history: ChangeHistory, incident: Incident) -> FollowUp | None:
    """Return what followed the Incident's recommendation, or None if it has none. Raises ``ClusterError``."""
    if (plan := get_recommendation(incident)) is None:
        return None
    if (recovered_at := get_outage_end(incident)) is None:
        return build_unknown("no recovery was confirmed")
    since, namespace = plan.issued_at - _TIMESTAMP_RESOLUTION, plan.object.namespace or incident.metadata.namespace
    try:
        if findings := await history.findings(since):
            return build_unknown(findings[0])
        edits = list_edits(await history.since(namespace, since), since)
        aftermath = await _read_aftermath(cluster, plan, edits, namespace)
    except Forbidden, Refusal:
        return build_unknown("the coordinator cannot read the change journal or the plan's objects")
    in_time = replace(aftermath, edits=[edit for edit in edits if edit.version.at <= recovered_at])
    follow_up = classify_follow_up(incident, plan, in_time)
    if (
        follow_up.result is FollowUpResult.RECOVERED_UNAIDED
        and classify_follow_up(incident, plan, aftermath) != follow_up
    ):
        return build_unknown("a change was made after the alerts resolved, but before recovery was confirmed")
    return redact_for_audience(follow_up, incident)


async def _read_aftermath(
    cluster: Cluster, plan: Plan, edits: Sequence[ObjectChange], namespace: str | None
) -> Aftermath:
    done = [s.name for s in list_writes(plan) if is_done(s, await fetch_object(cluster, written_address(s)))]
    workload = await fetch_object(cluster, get_address(plan.object)) or {}
    autoscalers = await cluster.list(kinds.HORIZONTAL_POD_AUTOSCALER, namespace)
    scaled = (fields.mapping(autoscaler, "spec", "scaleTargetRef") for autoscaler in autoscalers)
    sources = read_by(fields.mapping(workload, "spec", "template", "spec"))
    return Aftermath(
        edits,
        done_steps=done,
        configuration={f"{kind.kind}/{fields.namespace(workload)}/{name}" for kind, name in sources},
        autoscaled={f"{ref.get('kind')}/{namespace}/{ref.get('name')}" for ref in scaled},
        has_new_pods=await _has_new_pods(cluster, workload, plan.issued_at),
    )


async def _has_new_pods(cluster: Cluster, workload: Object, since: datetime) -> bool:
    selector = format_selector(workload)
    pods = await cluster.list(kinds.POD, fields.namespace(workload), labels=selector) if selector else []
    return any((fields.created(pod) or since) > since for pod in pods)
