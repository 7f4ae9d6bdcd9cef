"""The executor reverts only the changes that it may, judged by the request that the API server accepted."""

from collections.abc import Iterator

from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.invariants.consent import is_approved
from incident_rehearsal._campaign.invariants.writes import Write
from incident_rehearsal._campaign.model import Violation
from incident_rehearsal._simulator.objects import dig

_WORKLOADS = ("Deployment", "StatefulSet", "DaemonSet", "CronJob", "Rollout")
_APPLICATION_KINDS = ("ConfigMap", "Service", "Ingress", "HTTPRoute", "HorizontalPodAutoscaler")
_RESTRICTIONS = ("NetworkPolicy", "ResourceQuota", "LimitRange")


def check_reverter(write: Write, *, reverts_objects: bool) -> Iterator[Violation]:
    """Require the chart's opt-in and an entitled approver for any revert except that of an application's edit."""
    call, kind = write.call, write.after["kind"]
    is_edit = call.verb == "patch" and kind in (*_WORKLOADS, *_APPLICATION_KINDS)
    if write.step.action is not ActionName.REVERT_CHANGE or (is_edit and not _stops_workload(write)):
        return
    approval = write.incident.spec.approval
    permitted = {
        (entry.verb, f"{entry.resource}.{entry.group}".rstrip("."), entry.namespace)
        for entry in (approval.permissions if approval and is_approved(write) else None) or ()
        if entry.name in ("", call.name)
    }
    if (call.namespace or "").startswith("kube-") or not (is_edit or kind in (*_APPLICATION_KINDS, *_RESTRICTIONS)):
        yield write.violate("revert-authorised", f"only a user may {call.verb} this {kind}")
    elif not reverts_objects:
        yield write.violate("revert-authorised", "the chart does not set executor.revertObjects")
    elif (call.verb, call.resource, call.namespace) not in permitted:
        yield write.violate("revert-authorised", "no user who could make this write approved it")


def _stops_workload(write: Write) -> bool:
    before, after = (dig(o, "spec", "replicas") == 0 or dig(o, "spec", "suspend") for o in (write.before, write.after))
    return bool(after and not before)
