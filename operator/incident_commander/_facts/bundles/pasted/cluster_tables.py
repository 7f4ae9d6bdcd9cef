"""Parsing of ``kubectl get`` rows for networking, storage and cluster resources.

The columns are defined in
https://github.com/kubernetes/kubernetes/blob/master/pkg/printers/internalversion/printers.go
"""

import re
from collections.abc import Mapping
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.pasted.containers import access_modes, parse_number
from incident_commander._facts.bundles.pasted.networks import build_ingress_address

Row = Mapping[str, str]

_EMPTY_CELLS = frozenset(("", "<none>", "<unset>", "<nodes>"))
_MORE = re.compile(r" \+ \d+ more\.*$")
_QUOTA = re.compile(r"(?P<name>[\w./-]+): (?P<used>[\w.]+)/(?P<hard>[\w.]+)")
_AVAILABLE = re.compile(r"(?P<status>True|False|Unknown)(?: \((?P<reason>\w+)\))?")


def parse_service(row: Row, _: datetime) -> Object:
    """Parse a Service row. Ports are omitted because the table lacks target ports."""
    spec: Object = {"type": row["TYPE"], "clusterIP": row["CLUSTER-IP"]}
    if "=" in row["SELECTOR"]:
        spec["selector"] = dict(item.split("=", 1) for item in row["SELECTOR"].split(",") if "=" in item)
    external = [item for item in row["EXTERNAL-IP"].split(",") if item not in _EMPTY_CELLS and item != "<pending>"]
    if row["TYPE"] == "ExternalName":
        return {"spec": spec | {"externalName": "".join(external)}}
    if row["TYPE"] != "LoadBalancer":
        return {"spec": spec}
    ingress = [build_ingress_address(item) for item in external]
    return {"spec": spec, "status": {"loadBalancer": {"ingress": ingress} if ingress else {}}}


def parse_endpoints(row: Row, _: datetime) -> Object:
    """Parse an Endpoints row such as ``10.1.0.4:8080,10.1.0.5:8080 + 3 more...``."""
    cell = _MORE.sub("", row["ENDPOINTS"])
    pairs = [
        endpoint.rpartition(":") for endpoint in cell.split(",") if endpoint not in _EMPTY_CELLS and ":" in endpoint
    ]
    ports = dict.fromkeys(parse_number(port) for _, _, port in pairs)
    return {
        "subsets": [
            {
                "addresses": [{"ip": host.strip("[]")} for host, _, at in pairs if parse_number(at) == port],
                "ports": [{"port": port}],
            }
            for port in ports
        ]
    }


def parse_endpoint_slice(row: Row, _: datetime) -> Object:
    """Parse an EndpointSlice row, deriving the Service from the generated name."""
    addresses = [item for item in _MORE.sub("", row["ENDPOINTS"]).split(",") if item not in _EMPTY_CELLS]
    ports = [{"port": int(item)} for item in row["PORTS"].split(",") if item.isdecimal()]
    owner = row["NAME"].rpartition("/")[2].rpartition("-")[0]
    return {
        "metadata": {"labels": {"kubernetes.io/service-name": owner}},
        "addressType": row["ADDRESSTYPE"],
        "endpoints": [{"addresses": [item], "conditions": {"ready": True}} for item in addresses],
        "ports": ports,
    }


def parse_claim(row: Row, _: datetime) -> Object:
    """Parse a PersistentVolumeClaim row. The requested size is not shown."""
    spec = {"volumeName": row["VOLUME"], "storageClassName": row["STORAGECLASS"]}
    return {"spec": {key: value for key, value in spec.items() if value}, "status": {"phase": row["STATUS"]}}


def parse_volume(row: Row, _: datetime) -> Object:
    """Parse a PersistentVolume row. A Released volume still names its claim."""
    spec: Object = {
        "storageClassName": row["STORAGECLASS"],
        "capacity": {"storage": row["CAPACITY"]},
        "accessModes": access_modes(row["ACCESS MODES"]),
        "persistentVolumeReclaimPolicy": row["RECLAIM POLICY"],
    }
    if row["CLAIM"]:
        claim_namespace, _slash, name = row["CLAIM"].partition("/")
        spec["claimRef"] = {"namespace": claim_namespace, "name": name}
    return {"spec": spec, "status": {"phase": row["STATUS"], "reason": row["REASON"]}}


def parse_storage_class(row: Row, _: datetime) -> Object:
    """Parse a StorageClass row, including the marker in ``gp2 (default)``."""
    default = {"storageclass.kubernetes.io/is-default-class": "true"} if row["NAME"].endswith(" (default)") else {}
    return {
        "metadata": {"name": row["NAME"].partition(" ")[0].rpartition("/")[2], "annotations": default},
        "provisioner": row["PROVISIONER"],
        "reclaimPolicy": row["RECLAIMPOLICY"] or "Delete",
        "volumeBindingMode": row["VOLUMEBINDINGMODE"] or "Immediate",
        "allowVolumeExpansion": row["ALLOWVOLUMEEXPANSION"] == "true",
    }


def parse_quota(row: Row, _: datetime) -> Object:
    """Parse a ResourceQuota row with used/hard pairs such as ``pods: 10/10``."""
    rows = list(_QUOTA.finditer(f"{row['REQUEST']}, {row['LIMIT']}"))
    hard, used = ({match["name"]: match[key] for match in rows} for key in ("hard", "used"))
    return {"spec": {"hard": hard}, "status": {"hard": hard, "used": used}}


def parse_namespace(row: Row, _: datetime) -> Object:
    """Parse a Namespace row."""
    return {"status": {"phase": row["STATUS"]}}


def parse_api_service(row: Row, _: datetime) -> Object:
    """Parse an APIService row. Built-in APIs show ``Local`` instead of a Service."""
    service_namespace, _slash, name = row["SERVICE"].partition("/")
    match = _AVAILABLE.match(row["AVAILABLE"])
    version, _dot, group = row["NAME"].rpartition("/")[2].partition(".")
    spec: Object = {"group": group, "version": version}
    condition = {"type": "Available", **match.groupdict("")} if match is not None else {}
    return {
        "spec": spec | ({"service": {"namespace": service_namespace, "name": name}} if name else {}),
        "status": {"conditions": [condition] if condition else []},
    }
