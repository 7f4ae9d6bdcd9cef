"""Read the limits that no exporter reports from the pods' specs."""

import re
from collections.abc import Mapping, Sequence

from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.forecasting.catalogue import Resource
from incident_commander._facts.kube import fields, pods
from incident_commander.api import kinds
from incident_commander.errors import NotFound

_POD_NAME = re.compile(r"[a-z0-9][a-z0-9.-]{0,252}")
_SCRIPT = re.compile(r"\.[cm]?[jt]s$")
_PRELOAD_OPTIONS = ("-r", "--require", "--import", "--loader")
_MIB = 2**20


async def read_pod_limits(
    cluster: Cluster, resource: Resource, series: Sequence[Mapping[str, str]]
) -> list[float | None]:
    """Return the limit of each series: zero if its pod sets none, and None if the pod does not exist.

    Raises ``ClusterError``.
    """
    limits: list[float | None] = []
    for labels in series:
        pod = await _read_pod(cluster, labels.get("namespace", ""), labels.get("pod", ""))
        limits.append(None if pod is None else find_pod_limit(resource, pod, labels.get("container", "")))
    return limits


async def _read_pod(cluster: Cluster, namespace: str, name: str) -> Object | None:
    if not (_POD_NAME.fullmatch(namespace) and _POD_NAME.fullmatch(name)):
        return None
    try:
        return await cluster.get(kinds.POD, namespace, name)
    except NotFound:
        return None


def find_pod_limit(resource: Resource, pod: Object, container: str) -> float:
    """Return the bytes that the resource's Node.js option allows a container, or zero if that is unknown.

    Some scrape configurations set no container label. Only one of the pod's containers may then have the option.
    """
    candidates = (each for each in pods.containers(pod) if each.name == container or not (container or each.init))
    sizes = [size for each in candidates if (size := _parse_size(resource.limit_option, each))]
    return sizes[0] if len(sizes) == 1 else 0.0


def _parse_size(option: str, container: pods.Container) -> float:
    """Return the option's last value. The command line overrides NODE_OPTIONS, and underscores equal dashes."""
    variables = {fields.text(each, "name"): fields.text(each, "value") for each in fields.items(container.spec, "env")}
    command = " ".join((*fields.get_strings(container.spec, "command"), *fields.get_strings(container.spec, "args")))
    words = " ".join((variables.get("NODE_OPTIONS", ""), *_drop_script_arguments(command.split())))
    values = re.findall(rf"{re.escape(option)}=([^\s\"';]*)", words.replace("_", "-"))
    return float(values[-1]) * _MIB if values and re.fullmatch(r"[0-9]{1,7}", values[-1]) else 0.0


def _drop_script_arguments(words: Sequence[str]) -> list[str]:
    """Remove the words after a script's name, which Node.js passes to the script instead of reading them."""
    kept: list[str] = []
    is_after_script = False
    for previous, word in zip(("", *words), words, strict=False):
        if word.rpartition("/")[2] == "node" or word in ("&&", "||") or previous.endswith(";"):
            is_after_script = False
        if not is_after_script:
            kept.append(word)
        is_script = _SCRIPT.search(word) and not word.startswith("-") and previous not in _PRELOAD_OPTIONS
        is_after_script = is_after_script or bool(is_script)
    return kept
