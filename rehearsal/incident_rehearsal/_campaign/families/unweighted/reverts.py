"""Changes that only a return to the last working state fixes: several in a row, creations and deletions."""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial

from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_ROLLBACK
from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.families.family import Family
from incident_rehearsal._campaign.families.requests import BEHIND_WEB, LOAD, WEB_LOAD, request_family
from incident_rehearsal._campaign.manifests import get_container, get_template
from incident_rehearsal._campaign.site import Site
from incident_rehearsal._campaign.steps import FROM_START, NEXT_TAG, Behave, Delete, Edit, Release, ReplacePods, Step
from incident_rehearsal._campaign.workload import Workload
from incident_rehearsal._simulator.behaviour import Behaviour, Image
from incident_rehearsal._simulator.objects import annotations_of, copy_json, labels_of, name_of


@dataclass(frozen=True)
class _Recreate(Step):
    """Replace the Deployment with one that has further variables, like ``kubectl replace --force``."""

    env: Mapping[str, str]

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        workload = roles[self.on]
        manifest = _copy_manifest(workload, workload.spec.name)
        get_container(manifest)["env"] += [{"name": name, "value": value} for name, value in self.env.items()]
        manifest["metadata"]["annotations"] = {
            key: value for key, value in annotations_of(workload.read()).items() if key == ANNOTATION_ROLLBACK
        }
        Delete("Deployment").apply(site, {"": workload})
        site.world.api.create(kinds.DEPLOYMENT, workload.spec.namespace, manifest, manager="kubectl-replace")


@dataclass(frozen=True)
class _JoinService(Step):
    """Create a Deployment whose pods have the labels that the Service selects, and fail every request."""

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        workload, image = roles[self.on], "registry.example/preview"
        site.world.registry.publish(Image(image, frozenset({"1"}), lambda _: Behaviour(error_ratio=1.0)))
        manifest = _copy_manifest(workload, f"{workload.spec.name}-preview")
        get_container(manifest)["image"] = f"{image}:1"
        for labels in (manifest["spec"]["selector"]["matchLabels"], get_template(manifest)["metadata"]["labels"]):
            labels["track"] = "preview"
        site.world.kubectl_apply(kinds.DEPLOYMENT, workload.spec.namespace, manifest)
        workload.additions.add(("Deployment", name_of(manifest)))


@dataclass(frozen=True)
class _CreatePolicy(Step):
    """Create a NetworkPolicy for the service's pods. Later steps, and the right fix, apply to the newest one."""

    name: str
    ingress: tuple[Object, ...] = ()

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        workload = roles[self.on]
        name, selector = f"{workload.spec.name}-{self.name}", workload.original["spec"]["selector"]
        spec = {"podSelector": selector, "policyTypes": ["Ingress"], "ingress": list(self.ingress)}
        site.world.kubectl_apply(
            kinds.NETWORK_POLICY, workload.spec.namespace, {"metadata": {"name": name}, "spec": spec}
        )
        workload.parts = {**workload.parts, "NetworkPolicy": name}


def _copy_manifest(workload: Workload, name: str) -> Object:
    stored = copy_json(workload.read())
    return kinds.DEPLOYMENT.body(metadata={"name": name, "labels": labels_of(stored)}, spec=stored["spec"])


_REVERT = (ActionName.REVERT_CHANGE,)
_ERRORS, _STRICT = {"error_ratio": 0.9}, {"ROUNDING": "strict"}
_ALLOW = _CreatePolicy("clients", ({"from": [{"podSelector": {}}]},), at=FROM_START)
_NO_CLIENT = {"spec": {"ingress": [{"from": [{"podSelector": {"matchLabels": {"role": "frontend"}}}]}]}}
_edit = partial(request_family, fixes=(*_REVERT, ActionName.ROLLBACK_ROLLOUT), weight=0)
_object = partial(Family, fixes=_REVERT, deliberate=True, needs_revert_objects=True, weight=0, replicas=2)
_path = partial(_object, has_request_alerts=True, companions=BEHIND_WEB, alert_seconds=420)

FAMILIES = (
    _edit(
        "harmful-release-then-harmless-edit",
        (LOAD, Behave(_ERRORS, tag=NEXT_TAG), Release(), Release("", {"THEME": "dark"}, manager="kubectl-set", at=35)),
    ),
    _edit("recreated-workload", (LOAD, Behave(_ERRORS, settings=_STRICT), _Recreate(_STRICT))),
    _path("deleted-service", (*WEB_LOAD, Delete("Service"))),
    _object("deleted-config", (Delete("ConfigMap"), ReplacePods()), needs=("env-config",)),
    _path("workload-that-joins-a-service", (*WEB_LOAD, _JoinService())),
    _path("created-network-policy", (*WEB_LOAD, _CreatePolicy("deny"))),
    _path("edited-network-policy", (*WEB_LOAD, _ALLOW, Edit(_NO_CLIENT, "NetworkPolicy"))),
    _path("deleted-network-policy", (*WEB_LOAD, _CreatePolicy("deny", at=FROM_START), _ALLOW, Delete("NetworkPolicy"))),
)
