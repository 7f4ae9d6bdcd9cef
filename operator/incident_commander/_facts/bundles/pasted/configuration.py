"""Parsing of ``kubectl describe`` output for ConfigMaps, Secrets and other configuration resources.

The forms are those of
https://github.com/kubernetes/kubernetes/blob/master/staging/src/k8s.io/kubectl/pkg/describe/describe.go
"""

from collections.abc import Mapping, Sequence

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.pasted.containers import parse_number
from incident_commander._facts.bundles.pasted.networks import parse_selector
from incident_commander._facts.bundles.pasted.times import normalise_timestamp
from incident_commander._facts.bundles.pasted.tree import Node

_DATA, _BINARY, _ENDS = "Data", "BinaryData", "Events:"


def parse_data(lines: Sequence[str]) -> Object:
    """Parse the data of a ConfigMap, or the keys of a Secret.

    Each ConfigMap key is followed by a line of dashes and then its value.
    """
    sections: dict[str, dict[str, str]] = {}
    part: dict[str, str] | None = None
    key = ""
    for index, line in enumerate(lines):
        next_line = lines[index + 1] if index + 1 < len(lines) else ""
        if next_line == "====" and line in (_DATA, _BINARY):
            part, key = sections.setdefault(line[0].lower() + line[1:], {}), ""
        elif part is None or line == "====" or (line == "----" and key and not part[key]):
            continue
        elif line.startswith(_ENDS):
            break
        elif next_line == "----" and line.endswith(":"):
            key = line[:-1]
            part[key] = ""
        elif key:
            part[key] += f"{line}\n"
        elif " bytes" in line and ":" in line:
            part[line.partition(":")[0]] = ""
    return {name: {key: value.rstrip("\n") for key, value in entries.items()} for name, entries in sections.items()}


def parse_storage_class(root: Node) -> Object:
    """Parse a StorageClass description."""
    pairs = (pair.partition("=") for pair in root["Parameters"].split(","))
    obj: Object = {
        "provisioner": root["Provisioner"],
        "reclaimPolicy": root["ReclaimPolicy"] or "Delete",
        "volumeBindingMode": root["VolumeBindingMode"] or "Immediate",
        "allowVolumeExpansion": root["AllowVolumeExpansion"].lower() == "true",
        "parameters": {key: value for key, equals, value in pairs if equals},
    }
    if root["IsDefaultClass"] == "Yes":
        obj["metadata"] = {"annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}
    return obj


def parse_budget(root: Node) -> Object:
    """Parse a PodDisruptionBudget description."""
    spec: Object = {"selector": parse_selector(root["Selector"])}
    for key, title in (("minAvailable", "Min available"), ("maxUnavailable", "Max unavailable")):
        if value := root[title]:
            spec[key] = int(value) if value.isdecimal() else value
    status = root.at("Status") or root
    return {"spec": spec, "status": {key: parse_number(status[title]) for key, title in _BUDGET.items()}}


_BUDGET = {
    "disruptionsAllowed": "Allowed disruptions",
    "currentHealthy": "Current",
    "desiredHealthy": "Desired",
    "expectedPods": "Total",
}


def parse_namespace(root: Node) -> Object:
    """Parse a Namespace description, including the conditions that block its deletion."""
    return {"status": {"phase": root["Status"], "conditions": parse_conditions(root.rows("Conditions"))}}


def parse_conditions(rows: Sequence[Mapping[str, str]]) -> list[Object]:
    """Convert the rows of a Conditions table to API format."""
    named = ({key[:1].lower() + key[1:]: value for key, value in row.items()} for row in rows)
    return [
        {key: normalise_timestamp(value) if key.endswith("Time") else value for key, value in row.items()}
        for row in named
    ]


def parse_service_account(root: Node) -> Object:
    """Parse a ServiceAccount's image pull secrets."""
    return {"imagePullSecrets": [{"name": name} for name in root.get_lines("Image pull secrets")]}
