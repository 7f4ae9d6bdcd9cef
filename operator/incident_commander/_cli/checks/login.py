"""Read the headers, token and CA that the operator uses for Prometheus."""

import base64
import binascii
import os
from collections.abc import Iterable, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from incident_commander._adapters.prometheus.access import PrometheusAccess
from incident_commander._cli.checks.facts import Unread
from incident_commander._cli.checks.inputs import find_env_value, iter_env_values, read
from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander.api import kinds
from incident_commander.settings import PREFIX

_HEADERS, _HEADERS_FILE, _TOKEN_FILE, _CA_FILE, _SIGV4_REGION = (
    f"{PREFIX}PROMETHEUS_{name}" for name in ("HEADERS", "HEADERS_FILE", "TOKEN_FILE", "CA_FILE", "SIGV4_REGION")
)


async def read_prometheus_access(
    cluster: Cluster, deployments: Sequence[Object] | Unread, namespace: str, *, secret: bool
) -> PrometheusAccess:
    """Return the Prometheus headers set in the Deployments and, if ``secret`` is set, the credentials from Secrets."""
    headers = _parse_pairs((find_env_value(deployments, _HEADERS) or "").split(","), "=")

    async def content(setting: str) -> str:
        for pod, path in iter_env_values(deployments, setting) if secret else ():
            if text := await read_mounted_secret(cluster, pod, path, namespace):
                return text
        return ""

    headers |= _parse_pairs((await content(_HEADERS_FILE)).splitlines(), ":")
    if token := await content(_TOKEN_FILE):
        headers["Authorization"] = f"Bearer {token}"
    region = find_env_value(deployments, _SIGV4_REGION) if secret else None
    return PrometheusAccess(headers=headers, ca=await content(_CA_FILE), sigv4_region=region)


def access_from_environment() -> PrometheusAccess | None:
    """Return the caller's Prometheus credentials from the environment, or None."""
    token, ca, file = (
        Path(name) if (name := os.environ.get(variable)) else None
        for variable in (_TOKEN_FILE, _CA_FILE, _HEADERS_FILE)
    )
    credentials = PrometheusAccess(
        token,
        ca,
        _parse_pairs(os.environ.get(_HEADERS, "").split(","), "="),
        file,
        sigv4_region=os.environ.get(_SIGV4_REGION) or None,
    )
    return credentials if credentials != PrometheusAccess() else None


def cluster_labels(deployments: Sequence[Object] | Unread) -> dict[str, str]:
    """Return the labels that the operator adds to each query."""
    shared = find_env_value(deployments, f"{PREFIX}PROMETHEUS_SHARED") != "false"
    return (
        _parse_pairs((find_env_value(deployments, f"{PREFIX}CLUSTER_LABELS") or "").split(","), "=") if shared else {}
    )


def _parse_pairs(entries: Iterable[str], separator: str) -> dict[str, str]:
    return {
        name.strip(): value.strip()
        for name, matched, value in (entry.partition(separator) for entry in entries)
        if matched
    }


async def read_mounted_secret(cluster: Cluster, pod: dict[str, Any], path: str, namespace: str) -> str:
    """Return the content of a file that the pod mounts from a Secret, or an empty string if it is unavailable."""
    folder, _, file = path.rpartition("/")
    mounts = [
        mount for container in fields.items(pod, "containers") for mount in fields.items(container, "volumeMounts")
    ]
    names = {mount.get("name") for mount in mounts if mount.get("mountPath") == folder}
    for volume in fields.items(pod, "volumes"):
        if volume.get("name") in names and (name := fields.text(volume, "secret", "secretName")):
            secret = await read(partial(cluster.get, kinds.SECRET, namespace, name))
            keys = {item.get("path"): item.get("key") for item in fields.items(volume, "secret", "items")}
            data = "" if isinstance(secret, Unread) else fields.text(secret, "data", str(keys.get(file, file)))
            try:
                return base64.b64decode(data).decode().strip()
            except binascii.Error, UnicodeDecodeError:
                return ""
    return ""
