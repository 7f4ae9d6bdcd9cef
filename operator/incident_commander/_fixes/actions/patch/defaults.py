"""The API server's defaulting of patchable fields, so that a step writes exactly what will be stored.

An undo overwrites only the values that the step wrote. A default that is missing here fails the dry run's check.
"""

from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields

_PROBE = {"timeoutSeconds": 1, "periodSeconds": 10, "successThreshold": 1, "failureThreshold": 3}
_CONTAINER = {"terminationMessagePath": "/dev/termination-log", "terminationMessagePolicy": "File"}
_ROOT_PATH = {"type": "PathPrefix", "value": "/"}
_DEFAULTS: dict[str, Object] = {
    **dict.fromkeys(("livenessProbe", "readinessProbe", "startupProbe"), _PROBE),
    **dict.fromkeys(("containers", "initContainers"), _CONTAINER | {"resources": {}}),
    **{f"volumes/{source}": {"defaultMode": 420} for source in ("configMap", "downwardAPI", "projected", "secret")},
    **{key: {"type": "RollingUpdate"} for key in ("strategy", "updateStrategy")},
    "httpGet": {"path": "/", "scheme": "HTTP"},
    "grpc": {"service": ""},
    "ports": {"protocol": "TCP"},
    "fieldRef": {"apiVersion": "v1"},
    "resourceFieldRef": {"divisor": "0"},
    "template/spec": {"dnsPolicy": "ClusterFirst", "terminationGracePeriodSeconds": 30},
    "Deployment/spec": {"replicas": 1, "progressDeadlineSeconds": 600, "strategy": {}},
    "strategy/rollingUpdate": {"maxSurge": "25%", "maxUnavailable": "25%"},
    "volumeClaimTemplates": {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "status": {"phase": "Pending"}},
    "volumeClaimTemplates/spec": {"volumeMode": "Filesystem"},
    "StatefulSet/spec": {"replicas": 1},
    "StatefulSet/spec/updateStrategy/rollingUpdate": {"partition": 0},
    "DaemonSet/spec/updateStrategy/rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1},
    "CronJob/spec": {"concurrencyPolicy": "Allow", "suspend": False},
    "Service/spec": {"sessionAffinity": "None"},
    "HorizontalPodAutoscaler/spec": {"minReplicas": 1},
    "behavior": {"scaleUp": {}, "scaleDown": {}},
    "scaleUp": {
        "selectPolicy": "Max",
        "stabilizationWindowSeconds": 0,
        "policies": [
            {"type": "Pods", "value": 4, "periodSeconds": 15},
            {"type": "Percent", "value": 100, "periodSeconds": 15},
        ],
    },
    "scaleDown": {"selectPolicy": "Max", "policies": [{"type": "Percent", "value": 100, "periodSeconds": 15}]},
    "HTTPRoute/spec/rules": {"matches": [{}]},
    "matches": {"path": {}},
    "matches/path": _ROOT_PATH,
    **{f"matches/{key}": {"type": "Exact"} for key in ("headers", "queryParams")},
    "backendRefs": {"group": "", "kind": "Service", "weight": 1},
    "parentRefs": {"group": "gateway.networking.k8s.io", "kind": "Gateway"},
}
"""Default members by the end of an object's path, which starts with the kind and has no list indexes."""
STRING_MAPS = ("/annotations", "/data", "/labels", "/matchLabels", "/nodeSelector", "/selector")
_OMITTED_IF_EMPTY = (
    *STRING_MAPS,
    *("/env/value", "/tolerations/value", "/initialDelaySeconds", "/minReadySeconds", "/volumeMounts/readOnly"),
    *("/limits", "/requests", "/subPath", "/medium", "/workingDir", "/publishNotReadyAddresses"),
    *("/hostNetwork", "/hostPID", "/hostIPC", "/hostPort", "/stdin", "/stdinOnce", "/tty", "/spec/paused"),
    *("/persistentVolumeClaim/readOnly", "/hostAliases", "/priorityClassName", "/serviceAccountName", "/nodeName"),
    *("/loadBalancerIP", "/tolerations/key", "/tolerations/effect", "/rules/host", "/binaryData", "/nodePort"),
    *("/globalDefault", "/preserveUnknownFields", "/deprecated", "/additionalPrinterColumns/priority"),
)
_QUANTITIES = (
    "/cpu",
    "/memory",
    "/requests/storage",
    "/ephemeral-storage",
    "/sizeLimit",
    "/divisor",
    "/averageValue",
    "/target/value",
)


def apply_defaults(value: Any, path: str) -> Any:
    """Return a copy of the value as the API server would store it. The path of a whole object is ``/KIND``."""
    if isinstance(value, list):
        return [apply_defaults(item, path) for item in value]
    if not isinstance(value, dict):
        return str(value) if type(value) in (int, float) and path.endswith(_QUANTITIES) else value
    result = {key: child for key, child in value.items() if child not in (None, [])}
    if path.endswith(STRING_MAPS):
        return result
    for suffix, defaults in _DEFAULTS.items():
        if path.endswith(f"/{suffix}"):
            result = defaults | result
    result = _derive_defaults(result, path) | result
    if result.get("sessionAffinity") == "None":
        result.pop("sessionAffinityConfig", None)
    result = {key: apply_defaults(child, f"{path}/{key}") for key, child in result.items()}
    return {key: child for key, child in result.items() if child or not f"{path}/{key}".endswith(_OMITTED_IF_EMPTY)}


def is_omitted(path: str, value: Any) -> bool:
    """Return True if the API server stores nothing for this value. Unlike an empty string, false is often stored."""
    if any(f"{name}/" in path for name in STRING_MAPS):
        return False
    return not value and (path.endswith(_OMITTED_IF_EMPTY) or isinstance(value, str | list))


def _derive_defaults(value: Object, path: str) -> Object:
    """Return the defaults that depend on other members of the object."""
    if path.endswith(("/containers", "/initContainers")):
        name, _, digest = fields.text(value, "image").rpartition("/")[2].partition("@")
        is_latest = name.endswith(":latest") or not (":" in name or digest)
        return {"imagePullPolicy": "Always" if is_latest else "IfNotPresent"}
    if path == "/Service/spec/ports" and "port" in value:
        return {"targetPort": value["port"]}
    if value.get("sessionAffinity") == "ClientIP":
        return {"sessionAffinityConfig": {"clientIP": {"timeoutSeconds": 10800}}}
    if path in ("/Deployment/spec/strategy", "/DaemonSet/spec/updateStrategy") and value["type"] == "RollingUpdate":
        return {"rollingUpdate": {}}
    return {}
