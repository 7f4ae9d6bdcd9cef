"""Find the traces of edits that act only when a pod is created: a refusal, or a pod that differs from its template."""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.symptoms.pod_refusals import Refusal, has_uncreated_pods, iter_refusals
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.changes.differences import diff_values
from incident_commander._facts.changes.edited import list_edits
from incident_commander._facts.changes.edits import ChangeKind, ObjectEdit
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.revisions import pods_of_revision
from incident_commander.api import kinds

_REFUSALS = {
    "ResourceQuota": r"quota: {name}[,:]",
    "LimitRange": r"(?:usage|ratio) per (?:Container|Pod)|must be less than or equal to \S+ limit",
    "PriorityClass": r"PriorityClass with name {name} ",
    "ServiceAccount": r'serviceaccount "{name}"',
    "ValidatingWebhookConfiguration": r'webhook "',
    "MutatingWebhookConfiguration": r'webhook "',
}
"""How the API server's admission plugins refer to each kind."""
_WEBHOOK_KINDS = (kinds.VALIDATING_WEBHOOK, kinds.MUTATING_WEBHOOK)
_MUTATED_FIELDS = ("image", "command", "args", "env", "resources")


@cached_per_case
def list_refusals(case: Case, workload: Workload) -> list[Refusal]:
    """Return the API server's reasons for not creating the workload's missing pods."""
    return list(iter_refusals(case, workload)) if has_uncreated_pods(workload) else []


def is_refused_by(case: Case, workload: Workload, edit: ObjectEdit) -> bool:
    """Return True if a refusal of the workload's pods refers to the edited object."""
    if not list_refusals(case, workload):
        return False
    is_namespace = edit.kind is ChangeKind.NAMESPACE
    if not (pattern := _find_enabled_check(case, edit) if is_namespace else _REFUSALS.get(edit.object.kind)):
        return False
    if webhooks := fields.items(case.object_of(edit.object), "webhooks"):
        pattern += "(?:" + "|".join(re.escape(fields.text(webhook, "name")) for webhook in webhooks) + ')"'
    pattern = pattern.replace("{name}", re.escape(edit.object.name))
    return any(re.search(pattern, refusal.message) for refusal in list_refusals(case, workload))


def _find_enabled_check(case: Case, edit: ObjectEdit) -> str:
    """Return the refusal that the edited labels of a namespace can cause. The edit's own entry withholds them."""
    entries = (entry for entry in list_edits(case.evidence.versions) if edit.recorded and entry.id == edit.recorded.id)
    labels = {difference.key for entry in entries for difference in entry.differences}
    if any(label.startswith("pod-security.kubernetes.io/enforce") for label in labels):
        return "violates PodSecurity"
    configurations = (obj for kind in _WEBHOOK_KINDS for obj in case.evidence.list_objects(kind))
    webhooks = (webhook for obj in configurations for webhook in fields.items(obj, "webhooks"))
    selecting = (w for w in webhooks if any(repr(label) in repr(w.get("namespaceSelector")) for label in labels))
    return "|".join(re.escape(f'webhook "{fields.text(webhook, "name")}"') for webhook in selecting)


def list_mutated_pods(workload: Workload, edit: ObjectEdit) -> list[Object]:
    """Return the pods since the edit that differ from their template in a way that older pods do not."""
    if edit.object.kind not in ("MutatingWebhookConfiguration", "LimitRange"):
        return []
    later = [pod for pod in workload.active_pods if (fields.created(pod) or edit.at) >= edit.at]
    usual = {path for pod in workload.pods if pod not in later for path in _iter_mutations(workload, pod)}
    part = ".resources" if edit.kind is ChangeKind.QUOTA else ""
    return [pod for pod in later if any(part in path for path in set(_iter_mutations(workload, pod)) - usual)]


def has_lowered_limit(workload: Workload, pod: Object) -> bool:
    """Return True if the pod has a lower memory limit than its template and the ready pods have."""
    path = ("resources", "limits", "memory")
    for container in pods.containers(pod):
        peers = (peer.spec for ready in workload.ready if (peer := pods.container(ready, container.name)))
        specs = (workload.template_of(container.name), *peers)
        if (limit := fields.quantity(container.spec, *path)) and all(
            limit < (fields.quantity(spec, *path) or 0) for spec in specs
        ):
            return workload.only_newest([pod])
    return False


def _iter_mutations(workload: Workload, pod: Object) -> Iterator[str]:
    """Yield the container fields in which the pod differs from its revision. Requests default to the limits."""
    for revision in (revision for revision in workload.revisions if pods_of_revision(revision, [pod])):
        differences = diff_values(_select_fields(revision.template), _select_fields(pod))
        yield from (d.path for d in differences if d.before is not None or ".resources.requests" not in d.path)


def _select_fields(obj: Object) -> Object:
    specs = pods.all_containers(fields.mapping(obj, "spec"))
    return {fields.text(spec, "name"): {key: spec.get(key) or None for key in _MUTATED_FIELDS} for spec in specs}
