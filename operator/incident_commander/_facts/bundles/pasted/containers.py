"""Parsing of containers and volumes in ``kubectl describe`` output.

The form is that of ``describeContainers`` and ``describeVolumes`` in
https://github.com/kubernetes/kubernetes/blob/master/staging/src/k8s.io/kubectl/pkg/describe/describe.go
"""

import re
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.pasted.times import normalise_timestamp
from incident_commander._facts.bundles.pasted.tree import Node

_PORT = re.compile(r"(\d+)/(\w+)(?: \(([^)]+)\))?")
_PROBE = re.compile(
    r"(?P<how>.*) delay=(?P<initialDelaySeconds>\d+)s timeout=(?P<timeoutSeconds>\d+)s period=(?P<periodSeconds>\d+)s "
    r"#success=(?P<successThreshold>\d+) #failure=(?P<failureThreshold>\d+)"
)
_URL = re.compile(r"(?P<scheme>https?)://(?P<host>\[[^\]]*\]|[^:/]*)(?::(?P<port>[^/]+))?(?P<path>/.*)?")
_KEY = re.compile(
    r"<set to the key '(?P<key>[^']*)' (?P<where>in secret|of config map) '(?P<name>[^']*)'>"
    r"(?:\s+Optional: (?P<optional>\w+))?"
)
_FIELD = re.compile(r"(?P<value>.*) \((?P<version>v1):(?P<path>[\w.\[\]'/-]+)\)")
_FROM = re.compile(
    r"(?P<name>\S+)\s+(?P<kind>ConfigMap|Secret)(?: with prefix '(?P<prefix>[^']*)')?\s+Optional: (?P<optional>\w+)"
)
_MOUNT = re.compile(r"(?P<path>.+) from (?P<name>\S+) \((?P<flags>[^)]*)\)")
_PROBES = {"Liveness": "livenessProbe", "Readiness": "readinessProbe", "Startup": "startupProbe"}


def parse_container(node: Node) -> Object:
    """Parse a container's spec."""
    spec: Object = {"name": node.key, "image": node["Image"]}
    ports = _PORT.findall(node["Ports"] or node["Port"])
    if ports:
        spec["ports"] = [
            {"containerPort": parse_number(n), "protocol": p, **({"name": name} if name else {})}
            for n, p, name in ports
        ]
    for key, title in (("command", "Command"), ("args", "Args")):
        if values := [child.line.strip() for child in node.get_children(title)]:
            spec[key] = values
    resources = {
        key: {child.key: child.value for child in node.get_children(title)}
        for key, title in (("limits", "Limits"), ("requests", "Requests"))
        if title in node
    }
    if resources:
        spec["resources"] = resources
    spec |= {key: parse_probe(node[title]) for title, key in _PROBES.items() if title in node}
    if env := [_parse_env_var(child) for child in node.get_children("Environment") if child.key]:
        spec["env"] = env
    sources = (_FROM.fullmatch(child.line.strip()) for child in node.get_children("Environment Variables from"))
    if env_from := [_parse_env_source(match) for match in sources if match is not None]:
        spec["envFrom"] = env_from
    mounts = (_MOUNT.fullmatch(child.line.strip()) for child in node.get_children("Mounts"))
    if mounted := [_parse_mount(match) for match in mounts if match is not None]:
        spec["volumeMounts"] = mounted
    return spec


def parse_status(node: Node) -> Object | None:
    """Parse a container's status, or return None if the kubelet has not reported one."""
    if "State" not in node and "Last State" not in node:
        return None
    result: Object = {
        "name": node.key,
        "image": node["Image"],
        "imageID": node["Image ID"],
        "ready": node["Ready"] == "True",
        "restartCount": parse_number(node["Restart Count"]),
        "state": _parse_state(node.at("State")),
    }
    if "Last State" in node:
        result["lastState"] = _parse_state(node.at("Last State"))
    return result


def _parse_state(node: Node | None) -> Object:
    if node is None:
        return {}
    details: Object = {"reason": node["Reason"], "message": node["Message"]}
    times = {"startedAt": normalise_timestamp(node["Started"]), "finishedAt": normalise_timestamp(node["Finished"])}
    name = node.value.lower()
    if name == "terminated":
        codes = {"exitCode": node["Exit Code"], "signal": node["Signal"]}
        details |= {key: parse_number(code) for key, code in codes.items() if code}
    return {name: {key: value for key, value in {**details, **times}.items() if value not in ("", None)}}


def parse_probe(text: str) -> Object:
    """Parse a probe such as ``http-get http://:8080/healthz delay=0s timeout=1s period=10s ...``."""
    match = _PROBE.fullmatch(text)
    if match is None:
        return {}
    settings: Object = {key: int(value) for key, value in match.groupdict().items() if key != "how"}
    action, _, target = match["how"].partition(" ")
    if action == "exec":
        return {"exec": {"command": target.strip("[]").split(" ")}, **settings}
    if action == "http-get" and (url := _URL.fullmatch(target)) is not None:
        request = {"path": url["path"] or "/", "port": _parse_port(url["port"] or ""), "scheme": url["scheme"].upper()}
        return {"httpGet": request | ({"host": url["host"]} if url["host"] else {}), **settings}
    if action == "tcp-socket":
        return {"tcpSocket": {"port": _parse_port(target.rpartition(":")[2])}, **settings}
    if action == "grpc":
        return {"grpc": {"port": _parse_port(target.partition(":")[2].partition(" ")[0])}, **settings}
    return settings


def parse_volume(node: Node) -> Object:
    """Parse a volume. Only the name is kept for sources that diagnosis does not use."""
    kind = node["Type"].partition(" ")[0]
    optional = node["Optional"] == "true"
    sources: dict[str, Any] = {
        "ConfigMap": {"configMap": {"name": node["Name"], "optional": optional}},
        "Secret": {"secret": {"secretName": node["SecretName"], "optional": optional}},
        "PersistentVolumeClaim": {"persistentVolumeClaim": {"claimName": node["ClaimName"]}},
        "HostPath": {"hostPath": {"path": node["Path"]}},
        "NFS": {"nfs": {"server": node["Server"], "path": node["Path"]}},
        "EmptyDir": {"emptyDir": {"sizeLimit": node["SizeLimit"]} if node["SizeLimit"] else {}},
    }
    return {"name": node.key, **sources.get(kind, {})}


def _parse_env_var(node: Node) -> Object:
    if (key := _KEY.match(node.value)) is not None:
        source = "secretKeyRef" if key["where"] == "in secret" else "configMapKeyRef"
        reference = {"name": key["name"], "key": key["key"], "optional": key["optional"] == "true"}
        return {"name": node.key, "valueFrom": {source: reference}}
    if (path := _FIELD.fullmatch(node.value)) is not None:
        return {"name": node.key, "valueFrom": {"fieldRef": {"apiVersion": path["version"], "fieldPath": path["path"]}}}
    return {"name": node.key, "value": "\n".join([node.value, *(below.line.strip() for below in node.children)])}


def _parse_env_source(match: re.Match[str]) -> Object:
    reference = {"name": match["name"], "optional": match["optional"] == "true"}
    prefix = {"prefix": match["prefix"]} if match["prefix"] else {}
    return {"configMapRef" if match["kind"] == "ConfigMap" else "secretRef": reference, **prefix}


def _parse_mount(match: re.Match[str]) -> Object:
    flags = match["flags"].split(",")
    paths = [flag.partition("=")[2].strip('"') for flag in flags if flag.startswith("path=")]
    return {
        "mountPath": match["path"],
        "name": match["name"],
        "readOnly": "ro" in flags,
        **({"subPath": paths[0]} if paths else {}),
    }


_MODES = {"RWO": "ReadWriteOnce", "ROX": "ReadOnlyMany", "RWX": "ReadWriteMany", "RWOP": "ReadWriteOncePod"}


def access_modes(text: str) -> list[str]:
    """Expand abbreviated access modes such as ``RWO,ROX``."""
    return [_MODES.get(mode.strip(), mode.strip()) for mode in text.split(",") if mode.strip()]


def _parse_port(text: str) -> int | str:
    return int(text[:6]) if text.isdecimal() else text


def parse_number(text: str) -> int:
    """Parse a leading integer, or return 0 if there is none."""
    digits = re.match(r"-?\d{1,18}", text)
    return int(digits[0]) if digits else 0
