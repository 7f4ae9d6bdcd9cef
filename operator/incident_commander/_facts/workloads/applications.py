"""Identify the Helm release, Argo CD application or Flux Kustomization that an object belongs to. Pure."""

import enum
from collections.abc import Iterable
from dataclasses import dataclass, field

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import (
    HELM_NAMESPACE,
    get_helm_release,
    is_helm_manager,
    list_helm_managers,
)

ARGO_TRACKING, ARGO_LABEL = "argocd.argoproj.io/tracking-id", "argocd.argoproj.io/instance"
ARGO_MANAGERS = frozenset({"argocd-controller", "argocd-application-controller"})
INSTANCE_LABEL = "app.kubernetes.io/instance"
FLUX_KUSTOMIZE = "kustomize.toolkit.fluxcd.io"
_GROUPING_LABELS = ("applyset.kubernetes.io/part-of", INSTANCE_LABEL, "app.kubernetes.io/part-of")


class Tool(enum.StrEnum):
    """The tool that tracks an application's objects. Each value is that tool's term for an application."""

    HELM = "Helm release"
    """This includes Flux's HelmRelease, whose controller runs Helm."""
    ARGO_CD = "Argo CD application"
    FLUX = "Flux Kustomization"
    NONE = "application"
    """Only a common label groups the objects."""


@dataclass(frozen=True, slots=True)
class Application:
    """The objects of one namespace that are deployed together."""

    tool: Tool
    namespace: str
    name: str
    release_namespace: str = field(default="", compare=False)
    """The namespace in which Helm stores the release."""
    helm_managers: frozenset[str] = field(default=frozenset(), compare=False)

    def __str__(self) -> str:
        return f"{self.tool} {self.name}"

    def is_deployed_by(self, manager: str) -> bool:
        """Return True if the field manager is the application's tool."""
        match self.tool:
            case Tool.HELM:
                return is_helm_manager(manager, self.helm_managers)
            case Tool.ARGO_CD:
                return manager in ARGO_MANAGERS
        return self.tool is Tool.FLUX and manager == "kustomize-controller"


def find_application(obj: Object, manager: str = "") -> Application | None:
    """Return the object's application. ``manager`` wrote the object, and decides if several tools have marked it."""
    namespace = fields.namespace(obj)
    labels, annotations = (fields.strings(obj, "metadata", part) for part in ("labels", "annotations"))
    managers = {manager, *(fields.text(entry, "manager") for entry in fields.items(obj, "metadata", "managedFields"))}
    flux_name = (labels.get(f"{FLUX_KUSTOMIZE}/{part}") for part in ("namespace", "name"))
    names = {
        # Before Argo CD 3, the default tracking method was a label that most charts set too.
        Tool.ARGO_CD: annotations.get(ARGO_TRACKING, "").partition(":")[0]
        or labels.get(ARGO_LABEL)
        or (labels.get(INSTANCE_LABEL) if managers & ARGO_MANAGERS else ""),
        Tool.FLUX: "/".join(filter(None, flux_name)),
        Tool.HELM: get_helm_release(obj),
        Tool.NONE: next(filter(None, map(labels.get, _GROUPING_LABELS)), ""),
    }
    home = annotations.get(HELM_NAMESPACE) or namespace
    marked = [Application(tool, namespace, name, home, list_helm_managers(obj)) for tool, name in names.items() if name]
    return next((each for each in marked if each.is_deployed_by(manager)), next(iter(marked), None))


def index_applications(objects: Iterable[Object]) -> dict[Application, list[Object]]:
    """Return the objects of each application, whether or not they were changed."""
    index: dict[Application, list[Object]] = {}
    for obj in objects:
        if application := find_application(obj):
            index.setdefault(application, []).append(obj)
    return index
