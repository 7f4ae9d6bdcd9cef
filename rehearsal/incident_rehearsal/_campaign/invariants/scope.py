"""The objects that a write affects and the policies that apply to them, derived from the simulated cluster."""

from collections.abc import Iterator
from fnmatch import fnmatchcase
from typing import Any

from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_commander.api.policy import RemediationPolicy, RemediationPolicySpec
from incident_rehearsal._campaign.invariants.writes import Write
from incident_rehearsal._simulator.objects import controller_of, dig, labels_of, name_of, namespace_of
from incident_rehearsal._simulator.store import Store

_WORKLOADS = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.CRON_JOB, kinds.ROLLOUT)
_REFERENCES = {
    "configMap": ("ConfigMap", "name"),
    "configMapRef": ("ConfigMap", "name"),
    "configMapKeyRef": ("ConfigMap", "name"),
    "persistentVolumeClaim": ("PersistentVolumeClaim", "claimName"),
}


def is_selected(obj: Object, severity: str, spec: RemediationPolicySpec) -> bool:
    """Return True if a policy applies to an object in an Incident of the given severity."""
    return (
        any(fnmatchcase(namespace_of(obj) or "", pattern) for pattern in spec.match.namespaces or ["*"])
        and spec.match.selector.match_labels.items() <= labels_of(obj).items()
        and (not spec.match.severities or severity in spec.match.severities)
        and (not spec.match.kinds or obj["kind"] in spec.match.kinds)
    )


class Scope:
    """A write's target with its owners, dependants and matching policies."""

    def __init__(self, store: Store, write: Write) -> None:
        self.store = store
        self.write = write
        ref = write.step.target
        self.namespace = ref.namespace
        self.target = write.before or self._find(ref.kind, ref.name) or write.after
        self.owners = self.list_owners(self.target)
        self.dependants = list(self._list_dependants())
        """Workloads that read, mount or are scaled by the target."""
        self.affected = [self.target, *self.owners, *self.dependants]
        self.policies = self.match_policies(self.target)

    def match_policies(self, obj: Object) -> list[RemediationPolicySpec]:
        """Return every policy that selects the object. A write must satisfy all of them."""
        specs = [RemediationPolicy.model_validate(body).spec for body in self.store.scan(kinds.REMEDIATION_POLICY)]
        return [spec for spec in specs if is_selected(obj, self.write.incident.spec.severity, spec)]

    def list_owners(self, obj: Object) -> list[Object]:
        """Return the object's controller, that one's controller, and so on."""
        ref = controller_of(obj)
        owner = self._find(ref["kind"], ref["name"]) if ref else None
        return [owner, *self.list_owners(owner)] if owner else []

    def _find(self, kind_name: str, name: str) -> Object | None:
        kind = kinds.find_kind_by_name(kind_name)
        return self.store.get(kind, self.namespace, name) if kind else None

    def _list_dependants(self) -> Iterator[Object]:
        """Yield the workloads that the written object affects: an HPA's target, or users of a ConfigMap or PVC."""
        ref = dig(self.target, "spec", "scaleTargetRef")
        if ref and (scaled := self._find(ref["kind"], ref["name"])):
            yield scaled
        for kind in _WORKLOADS:
            for workload in self.store.scan(kind, self.namespace or ""):
                if (self.target["kind"], name_of(self.target)) in _list_references(workload["spec"]):
                    yield workload


def _list_references(value: Any) -> Iterator[tuple[str, str]]:
    """Yield the kind and name of each ConfigMap and PersistentVolumeClaim that a spec refers to."""
    if isinstance(value, list):
        for item in value:
            yield from _list_references(item)
    elif isinstance(value, dict):
        for key, item in value.items():
            if key in _REFERENCES:
                kind, field = _REFERENCES[key]
                yield kind, dig(item, field)
            yield from _list_references(item)
