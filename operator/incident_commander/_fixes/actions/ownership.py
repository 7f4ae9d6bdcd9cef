"""Detection of the GitOps tool, controller or Helm release that manages an object."""

import enum
from dataclasses import dataclass

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import Objects, find_controller, get_helm_release
from incident_commander._facts.workloads.applications import (
    ARGO_LABEL,
    ARGO_MANAGERS,
    ARGO_TRACKING,
    FLUX_KUSTOMIZE,
    INSTANCE_LABEL,
)
from incident_commander._facts.workloads.dependants import find_dependants
from incident_commander._fixes.actions.restore.span import is_retry
from incident_commander.api import kinds
from incident_commander.api.blast_radius import Dependency
from incident_commander.api.names import ANNOTATION_PAUSED_BY
from incident_commander.api.plan import ActionName, Step, Verb


class OwnershipKind(enum.StrEnum):
    """The kind of manager, which determines whether a direct change persists."""

    NONE = "None"
    """The object is unmanaged."""
    GITOPS = "GitOps"
    """Changes are reverted to the state in git."""
    CONTROLLER = "Controller"
    """Changes are reverted by the owning controller."""
    HELM = "Helm"
    """Changes persist until the next ``helm upgrade``."""


@dataclass(frozen=True, slots=True)
class Ownership:
    """An object's manager. ``controller`` is the tool or kind; ``name`` is its application, release or object."""

    kind: OwnershipKind
    controller: str = ""
    name: str = ""

    @property
    def reverts(self) -> bool:
        """Whether the manager would automatically revert a patch."""
        return self.kind in (OwnershipKind.GITOPS, OwnershipKind.CONTROLLER)

    def __str__(self) -> str:
        """Format as ``Argo CD application shop``."""
        return f"{self.controller} {self.name}".strip()


_FLUX_HELM = "helm.toolkit.fluxcd.io"
_NO_RECONCILE = f"{FLUX_KUSTOMIZE}/reconcile"
_POD_REPLACEMENTS = (ActionName.RESTART_ROLLOUT, ActionName.DELETE_POD, ActionName.EVICT_POD)
_GENERATED_KINDS = frozenset({"Pod", "ReplicaSet", "Job"})
"""Kinds that controllers generate, and that are therefore not declared in git."""


def get_ownership(obj: Object) -> Ownership:
    """Return the object's manager. Generated objects such as pods have none, since deleting one is not drift.

    Sources: Argo CD "Resource Tracking", Flux "Kustomization" and "HelmRelease" labels, Helm 3 annotations.
    """
    owner = find_controller(obj)
    if owner is not None:
        if fields.text(obj, "kind") in _GENERATED_KINDS:
            return Ownership(OwnershipKind.NONE)
        return Ownership(OwnershipKind.CONTROLLER, owner.kind, owner.name)
    detectors = (_detect_argo, _detect_flux, _detect_config_sync, _detect_operator, _detect_helm)
    return next(filter(None, (detect(obj) for detect in detectors)), Ownership(OwnershipKind.NONE))


def find_declared_owner(target: Object, related: Objects) -> tuple[Object, Ownership]:
    """Return the target, or else its first dependant that a GitOps tool or a controller manages, and that manager.

    The owner of a pod or Job is exempt: replacing either changes nothing that is declared for the owner. So is a
    workload under a quota or NetworkPolicy, which its manifests do not refer to.
    """
    exempt = (Dependency.OWNER, Dependency.CONSTRAINED)
    users = (entry.workload for entry in find_dependants(target, related) if entry.dependency not in exempt)
    managed = next((obj for obj in (target, *users) if get_ownership(obj).reverts), target)
    return managed, get_ownership(managed)


def causes_drift(step: Step) -> bool:
    """Return False if the step changes nothing that git declares, so that a GitOps tool leaves its effect alone.

    The tools compare only declared fields, which excludes a status, generated pods and the restart annotation.
    """
    if is_retry(step) or step.verb is Verb.DELEGATE:
        return False
    return step.subresource != "status" and step.parameters.get("action", step.action) not in _POD_REPLACEMENTS


def _detect_argo(obj: Object) -> Ownership | None:
    labels = fields.strings(obj, "metadata", "labels")
    annotations = fields.strings(obj, "metadata", "annotations")
    tracking = annotations.get(ARGO_TRACKING, "")
    name = tracking.split(":", 1)[0] or labels.get(ARGO_LABEL, "")
    if not name and any(key.startswith("argocd.argoproj.io/") for key in annotations):
        # Other tools also use the default tracking label, so require an Argo CD annotation.
        name = labels.get(INSTANCE_LABEL, "")
    managers = {fields.text(entry, "manager") for entry in fields.items(obj, "metadata", "managedFields")}
    if obj.get("kind") == "Application":  # This manager writes every Application's status. A parent syncs as the other.
        managers.discard("argocd-application-controller")
    if not name and managers & ARGO_MANAGERS:
        # Label tracking leaves no annotation, and the label's key is configurable (application.instanceLabelKey).
        name = labels.get(INSTANCE_LABEL, "(name unknown)")
    return Ownership(OwnershipKind.GITOPS, "Argo CD application", name) if name else None


def _detect_flux(obj: Object) -> Ownership | None:
    labels = fields.strings(obj, "metadata", "labels")
    annotations = fields.strings(obj, "metadata", "annotations")
    for prefix, tool in ((FLUX_KUSTOMIZE, "Flux Kustomization"), (_FLUX_HELM, "Flux HelmRelease")):
        name = labels.get(f"{prefix}/name")
        if name is None:
            continue
        is_disabled = "disabled" in (labels.get(_NO_RECONCILE), annotations.get(_NO_RECONCILE))
        if prefix == FLUX_KUSTOMIZE and is_disabled and ANNOTATION_PAUSED_BY not in annotations:
            continue
        return Ownership(OwnershipKind.GITOPS, tool, "/".join(filter(None, (labels.get(f"{prefix}/namespace"), name))))
    return None


def _detect_config_sync(obj: Object) -> Ownership | None:
    annotations = fields.strings(obj, "metadata", "annotations")
    is_managed = annotations.get("configmanagement.gke.io/managed") == "enabled"
    if not is_managed or annotations.get("client.lifecycle.config.k8s.io/mutation") == "ignore":
        return None
    return Ownership(OwnershipKind.GITOPS, "Config Sync", annotations.get("configsync.gke.io/manager", ""))


def _detect_operator(obj: Object) -> Ownership | None:
    """Detect reconcilers that set no controller reference, such as Strimzi, OLM and the addon manager."""
    if fields.text(obj, "kind") in _GENERATED_KINDS:
        return None
    for ref in fields.items(obj, "metadata", "ownerReferences"):
        if kinds.custom_kind(fields.text(ref, "apiVersion"), fields.text(ref, "kind")):
            return Ownership(OwnershipKind.CONTROLLER, fields.text(ref, "kind"), fields.text(ref, "name"))
    if fields.text(obj, "metadata", "labels", "addonmanager.kubernetes.io/mode") == "Reconcile":
        return Ownership(OwnershipKind.CONTROLLER, "kube-addon-manager")
    return None


def _detect_helm(obj: Object) -> Ownership | None:
    release = get_helm_release(obj)
    return Ownership(OwnershipKind.HELM, "Helm release", release) if release else None
