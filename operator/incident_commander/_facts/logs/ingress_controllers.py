"""Select ingress controller logs, which are often the only record of why a request failed. Pure.

The controllers are shared, so an Incident receives only the lines about requests to its own namespace.
"""

import re
from collections.abc import Iterable, Sequence
from dataclasses import replace

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.listing import Listing
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.api import kinds

_LABEL = "app.kubernetes.io/name"
_NAMES = ("ingress-nginx", "rke2-ingress-nginx", "nginx-ingress", "nginx-ingress-controller", "traefik")
"""Label values set by the upstream, RKE2 and Bitnami charts."""
LISTINGS = tuple(
    Listing(kind, None, f"{_LABEL} in ({','.join(_NAMES)})") for kind in (kinds.POD, kinds.DEPLOYMENT, kinds.DAEMON_SET)
)
_MAX_PODS = 3
_PEER = re.compile(r"(?<![\d.])(\d{1,3}(?:\.\d{1,3}){3}):\d|\[([0-9a-f:]{3,39})\]:\d")
_UPSTREAM = re.compile(r'[\["]([a-z0-9-]{3,200})-[a-z0-9]{1,15}(?:\]|@kubernetes)')
"""``NAMESPACE-SERVICE-PORT``: https://kubernetes.github.io/ingress-nginx/user-guide/nginx-configuration/log-format/"""


def list_controllers(candidates: Iterable[Object], namespace: str | None) -> list[Object]:
    """Return the ingress controller pods that run outside the namespace."""
    labelled = (pod for pod in candidates if fields.text(pod, "metadata", "labels", _LABEL) in _NAMES)
    return [pod for pod in labelled if namespace not in (None, fields.namespace(pod))]


def is_controller(pod: Object) -> bool:
    """Return True if the pod is an ingress controller, by the charts' label or the one that plain manifests use."""
    return any(fields.text(pod, "metadata", "labels", label) in _NAMES for label in (_LABEL, "app"))


def select_controller_pods(candidates: Iterable[Object], namespace: str | None) -> list[Object]:
    """Return a few ready ingress controller pods to read logs from."""
    return [pod for pod in list_controllers(candidates, namespace) if pods.is_ready(pod)][:_MAX_PODS]


def filter_logs_to_namespace(logs: Sequence[Log], objects: Objects, namespace: str | None) -> list[Log]:
    """Filter ingress controller logs to lines whose upstream is in the namespace. Other logs are unchanged."""
    all_pods = objects.get(kinds.POD.resource, ())
    shared = {(fields.namespace(pod), fields.name(pod)) for pod in list_controllers(all_pods, namespace)}
    local_pods = (pod for pod in all_pods if fields.namespace(pod) == namespace)
    addresses = {
        fields.text(pod, "status", "podIP") for pod in local_pods if not fields.flag(pod, "spec", "hostNetwork")
    }
    services = (obj for obj in objects.get(kinds.SERVICE.resource, ()) if fields.namespace(obj) == namespace)
    upstreams = {f"{namespace}-{fields.name(service)}" for service in services}

    def is_ours(line: str) -> bool:
        """Return True if the log line names an upstream or IP address in the namespace."""
        peers = (v4 or v6 for v4, v6 in _PEER.findall(line))
        return not upstreams.isdisjoint(_UPSTREAM.findall(line)) or not addresses.isdisjoint(peers)

    return [
        replace(log.select(list(map(is_ours, log.lines))), numbers=()) if (log.namespace, log.pod) in shared else log
        for log in logs
    ]
