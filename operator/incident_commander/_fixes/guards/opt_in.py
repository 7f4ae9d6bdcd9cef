"""The target is opted in to remediation."""

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.owners import list_owner_chain, scale_target
from incident_commander._facts.kube.ownership import find_controller
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.dependants import find_dependants
from incident_commander._fixes.actions.restore.span import needs_approver
from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander.api.blast_radius import Dependency
from incident_commander.api.kinds import find_kind
from incident_commander.api.names import LABEL_MANAGED


def check_opt_in(inputs: GuardInput) -> GuardVerdict:
    """Require ``incidentcommander.io/managed=true`` on the workload or its namespace, and no opt-out on an owner.

    An opt-out on any direct dependant refuses the write. Unless the namespace is opted in, each workload that shares a
    written ConfigMap, Service or claim needs the label itself. A write under ``executor.revertObjects`` needs the label
    on the namespace, which admission checks too.
    """
    target = inputs.target
    owner_chain = _resolve_owner_chain(inputs)
    if isinstance(owner_chain, GuardVerdict):
        return owner_chain
    dependants = inputs.impact.direct_dependants or find_dependants(target, inputs.related)
    sharing = [entry for entry in dependants if entry.dependency not in (Dependency.OWNER, Dependency.SCALE_TARGET)]
    users = [entry.workload for entry in sharing]
    affected_pods = [*inputs.impact.replaced_pods, *(pod for entry in sharing for pod in entry.pods)]
    for obj in (*owner_chain, *users, *affected_pods):
        if _get_managed_label(obj) == "false":
            return deny("OptedOut", f"{reference(obj)} is labelled {LABEL_MANAGED}=false, which disables remediation")
    if needs_approver(inputs.step) and _get_managed_label(inputs.namespace or {}) != "true":
        return deny("NotOptedIn", f"reverting {reference(target)} needs {LABEL_MANAGED}=true on its namespace")
    # A ConfigMap is opted in through its readers; any other object needs its own label.
    consenting = [*owner_chain, *(entry.workload for entry in sharing if entry.dependency is Dependency.READER)]
    labelled = next((obj for obj in consenting if _get_managed_label(obj) == "true"), None)
    independent = (entry.workload for entry in sharing if entry.dependency is not Dependency.OPERAND)
    unlabelled = next((obj for obj in independent if _get_managed_label(obj) != "true"), None)
    if labelled is not None and unlabelled is None:
        return allow("OptedIn", f"{reference(labelled)} is labelled {LABEL_MANAGED}=true")
    if not fields.namespace(target):
        return deny("NotOptedIn", f"{reference(target)} is not opted in; label it {LABEL_MANAGED}=true")
    if inputs.namespace is None or fields.name(inputs.namespace) != fields.namespace(target):
        return deny("NamespaceUnknown", f"Namespace {fields.namespace(target)} could not be read")
    if _get_managed_label(inputs.namespace) == "true":
        return allow("OptedIn", f"{reference(inputs.namespace)} is labelled {LABEL_MANAGED}=true")
    return deny(
        "NotOptedIn",
        f"neither {reference(unlabelled or target)} nor its namespace is opted in;"
        f" label one of them {LABEL_MANAGED}=true",
    )


def _resolve_owner_chain(inputs: GuardInput) -> list[Object] | GuardVerdict:
    """Return the target, its owners of known kinds and an HPA's scale target, or a denial if one is unreadable."""
    objects = list_owner_chain(inputs.target, inputs.related)
    top = find_controller(objects[-1])
    if top is not None and find_kind(top.api_version, top.kind) is not None and top.kind != "Node":
        return deny("OwnerUnknown", f"{top.kind} {top.name}, which owns {reference(objects[-1])}, could not be read")
    if fields.text(inputs.target, "kind") == "HorizontalPodAutoscaler":
        scaled = scale_target(inputs.target, inputs.related)
        ref = fields.mapping(inputs.target, "spec", "scaleTargetRef")
        if scaled is not None:
            objects.append(scaled)
        elif find_kind(fields.text(ref, "apiVersion"), fields.text(ref, "kind")) is not None:
            scaled_name = f"{fields.text(ref, 'kind')} {fields.text(ref, 'name')}"
            return deny("OwnerUnknown", f"{scaled_name}, which {reference(inputs.target)} scales, could not be read")
    return objects


def _get_managed_label(obj: Object) -> str:
    return fields.strings(obj, "metadata", "labels").get(LABEL_MANAGED, "")
