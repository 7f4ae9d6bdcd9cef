"""Advice for rolling back or inspecting the custom resources that own workloads."""

from collections.abc import Iterator, Mapping

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

_KRUISE = "kubectl-kruise rollout undo {kind}/{name} -n {namespace}"
_ROLLBACK_ADVICE: Mapping[tuple[str, str], str] = {
    # https://argo-rollouts.readthedocs.io/en/stable/generated/kubectl-argo-rollouts/kubectl-argo-rollouts_abort/
    ("argoproj.io", "Rollout"): "Roll back to the stable version: `kubectl argo rollouts abort {name} -n {namespace}`",
    # https://github.com/openkruise/kruise-tools/blob/master/pkg/cmd/rollout/rollout_undo.go
    ("apps.kruise.io", "CloneSet"): f"Roll back to the previous version: {_KRUISE.replace('{kind}', 'cloneset')}",
    ("apps.kruise.io", "StatefulSet"): f"Roll back to the previous version: {_KRUISE.replace('{kind}', 'asts')}",
    ("apps.kruise.io", "DaemonSet"): f"Roll back to the previous version: {_KRUISE.replace('{kind}', 'daemonset')}",
    # https://knative.dev/docs/serving/traffic-management/
    ("serving.knative.dev", "Service"): "Route traffic to a healthy revision: kn service update {name} -n "
    "{namespace} --traffic REVISION=100 (kn revision list -s {name} -n {namespace} lists them)",
}
"""Rollback advice by API group and kind, with placeholders for the resource's namespace and name."""
_TROUBLESHOOTING_ADVICE: Mapping[tuple[str, str], str] = {
    # https://argo-rollouts.readthedocs.io/en/stable/generated/kubectl-argo-rollouts/kubectl-argo-rollouts_retry_rollout/
    ("argoproj.io", "Rollout"): "Fix the reported error, then: `kubectl argo rollouts retry rollout {name} -n "
    "{namespace}`",
    # https://cloudnative-pg.io/documentation/current/kubectl-plugin/
    ("postgresql.cnpg.io", "Cluster"): "Check what the cluster is waiting for: `kubectl cnpg status {name} -n "
    "{namespace}`",
}
"""Troubleshooting advice for a resource that reports a failure."""


def advise_owner_rollback(owner: Object) -> str:
    """Return advice for rolling back a custom resource."""
    return _format_advice(_ROLLBACK_ADVICE, owner) or f"Revert the last change to {_format_edit_command(owner)}"


def advise_owner_fix(owner: Object, cause: Cause | None = None) -> str:
    """Return advice for fixing the cause in the custom resource rather than in the objects that it manages."""
    steps = cause.record.next_steps if cause is not None else ()
    plain = next((step for step in reversed(steps) if "${" not in step), "")
    if plain:
        return f"{plain} That is set in {_format_edit_command(owner)}"
    return _format_advice(_TROUBLESHOOTING_ADVICE, owner) or f"Correct {_format_edit_command(owner)}"


def _format_advice(table: Mapping[tuple[str, str], str], owner: Object) -> str:
    group, kind = fields.text(owner, "apiVersion").partition("/")[0], fields.text(owner, "kind")
    return table.get((group, kind), "").format(name=fields.name(owner), namespace=fields.namespace(owner))


def _format_edit_command(owner: Object) -> str:
    group, kind = fields.text(owner, "apiVersion").partition("/")[0], fields.text(owner, "kind")
    where = f" -n {fields.namespace(owner)}" if fields.namespace(owner) else ""
    return f"{kind} {fields.name(owner)}: `kubectl edit {kind.lower()}.{group} {fields.name(owner)}{where}`"


def describe_reverted_edit(owner: Object, workload: Object) -> str:
    """Describe the edit to avoid because the owning custom resource would revert it."""
    managed = "its ReplicaSets and pods" if owner is workload else reference(workload)
    return f"editing {managed}: {fields.text(owner, 'kind')} {fields.name(owner)} reverts the change"


def iter_custom_resources(case: Case) -> Iterator[Object]:
    """Yield the custom resources in the evidence."""
    for objects in case.evidence.objects.values():
        for obj in objects:
            if kinds.custom_kind(fields.text(obj, "apiVersion"), fields.text(obj, "kind")) is None:
                break
            yield obj


_REFERENCES = ("workloadRef", "scaleTargetRef", "targetRef")
"""Fields in which Argo Rollouts, KEDA ScaledObjects and Flagger Canaries reference the workload they manage."""


@cached_per_case
def find_replica_controllers(case: Case) -> dict[str, Object]:
    """Map workload references to the custom resource that controls their replica count."""
    index: dict[str, Object] = {}
    for owner in iter_custom_resources(case):
        for part in _REFERENCES:
            ref = fields.mapping(owner, "spec", part)
            kind = fields.text(ref, "kind") or ("Deployment" if ref else "")
            if kind and fields.text(ref, "name"):
                index[f"{kind}/{fields.namespace(owner)}/{fields.text(ref, 'name')}"] = owner
    return index
