"""The EndpointSlice controller."""

from collections.abc import Iterable
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander.api.kinds import ENDPOINT_SLICE, POD, SERVICE
from incident_rehearsal._simulator.apiserver import ApiServer
from incident_rehearsal._simulator.objects import (
    dig,
    is_ready,
    labels_of,
    name_of,
    namespace_of,
    owner_reference,
    uid_of,
)
from incident_rehearsal._simulator.store import Key, WatchEvent


class EndpointSliceController:
    """Maintains one EndpointSlice for each Service that has a selector."""

    def __init__(self, api: ApiServer) -> None:
        self._api = api

    def keys(self, event: WatchEvent) -> Iterable[Key]:
        """Yield the key of a changed Service, or of the Services that select a changed pod."""
        if event.kind == SERVICE:
            yield event.key
        elif event.kind == POD:
            for service in self._api.store.scan(SERVICE, event.key[0]):
                if _selects(service, event.object):
                    yield namespace_of(service) or "", name_of(service)

    def reconcile(self, namespace: str, name: str) -> float | None:
        """Create or update the Service's EndpointSlice."""
        service = self._api.store.get(SERVICE, namespace, name)
        if service is None or not dig(service, "spec", "selector"):
            return None
        pods = [p for p in self._api.store.scan(POD, namespace) if _selects(service, p) and dig(p, "status", "podIP")]
        slice_name = f"{name}-{uid_of(service)[:5]}"
        fields = {
            "addressType": "IPv4",
            "endpoints": [_build_endpoint(pod) for pod in pods],
            "ports": [_build_port(entry, pods) for entry in service["spec"].get("ports") or []],
        }
        if self._api.store.get(ENDPOINT_SLICE, namespace, slice_name) is None:
            labels = {
                "kubernetes.io/service-name": name,
                "endpointslice.kubernetes.io/managed-by": "endpointslice-controller",
            }
            meta = {"name": slice_name, "labels": labels, "ownerReferences": [owner_reference(service)]}
            self._api.create(ENDPOINT_SLICE, namespace, {"metadata": meta, **fields})
        else:
            self._api.change(ENDPOINT_SLICE, namespace, slice_name, lambda old: {**old, **fields})
        return None


def _selects(service: Object, pod: Object) -> bool:
    selector = dig(service, "spec", "selector")
    return bool(selector) and matches_selector(labels_of(pod), {"matchLabels": selector})


def _build_endpoint(pod: Object) -> dict[str, Any]:
    terminating = bool(pod["metadata"].get("deletionTimestamp"))
    serving = is_ready(pod)
    return {
        "addresses": [dig(pod, "status", "podIP")],
        "conditions": {"ready": serving and not terminating, "serving": serving, "terminating": terminating},
        "nodeName": dig(pod, "spec", "nodeName"),
        "targetRef": {"kind": "Pod", "namespace": namespace_of(pod), "name": name_of(pod), "uid": uid_of(pod)},
    }


def _build_port(entry: dict[str, Any], pods: list[Object]) -> dict[str, Any]:
    """Build an EndpointSlice port. The number is omitted if no pod has the named container port."""
    target = entry.get("targetPort", entry["port"])
    if not isinstance(target, int):
        named = (
            port["containerPort"]
            for pod in pods
            for container in dig(pod, "spec", "containers") or []
            for port in container.get("ports") or []
            if port.get("name") == target
        )
        target = next(named, None)
    slice_port = {"name": entry.get("name", ""), "protocol": entry.get("protocol", "TCP")}
    return slice_port if target is None else {**slice_port, "port": target}
