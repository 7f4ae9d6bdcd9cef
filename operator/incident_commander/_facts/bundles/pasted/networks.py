"""Parsing of ``kubectl describe`` output for Ingresses, NetworkPolicies and endpoints.

The forms are those of ``describeIngressV1``, ``describeNetworkPolicySpec``, ``describeEndpoints`` and
``describeEndpointSliceV1`` in
https://github.com/kubernetes/kubernetes/blob/master/staging/src/k8s.io/kubectl/pkg/describe/describe.go
"""

import re
from collections.abc import Iterator, Sequence

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.pasted.containers import parse_number
from incident_commander._facts.bundles.pasted.tree import Node, flatten

_BACKEND = re.compile(r"(?P<name>[a-z0-9][a-z0-9.-]*):(?P<port>[\w-]+) \((?P<reached>.*)\)")
_PATH = re.compile(rf"(?:(?P<path>[/*]\S*)\s+)?{_BACKEND.pattern}")
_NO_DEFAULT = "default-http-backend"
"""The placeholder that kubectl before 1.24 printed for a missing default backend."""
_NOT_FOUND = re.compile(r'<error: (?:services|endpoints) "[^"]+" not found>')
_TLS = re.compile(r"(?:SNI routes|(?P<secret>\S+) terminates) (?P<hosts>\S*)")
_REQUIREMENT = re.compile(
    r"(?P<key>[\w./-]+)(?:=(?P<value>[^,]*)| (?P<how>in|notin) \((?P<values>[^)]*)\))?|!(?P<absent>[\w./-]+)"
)
_OPERATORS = {"in": "In", "notin": "NotIn"}


def parse_ingress(root: Node) -> Object:
    """Parse an Ingress description, which does not show ``pathType``."""
    spec: Object = {"ingressClassName": root["Ingress Class"]} if root["Ingress Class"] else {}
    default = _BACKEND.fullmatch(root["Default backend"])
    if default is not None and default["name"] != _NO_DEFAULT:
        spec["defaultBackend"] = _parse_backend(default)
    tls = [match for line in root.get_children("TLS") if (match := _TLS.fullmatch(line.line.strip())) is not None]
    if tls:
        spec["tls"] = [
            {"hosts": entry["hosts"].split(","), **({"secretName": entry["secret"]} if entry["secret"] else {})}
            for entry in tls
        ]
    if rules := list(_parse_ingress_rules([line.line.strip() for line in flatten(root.get_children("Rules"))])):
        spec["rules"] = rules
    addresses = [build_ingress_address(entry) for entry in root["Address"].split(",") if entry]
    return {"spec": spec, "status": {"loadBalancer": {"ingress": addresses} if addresses else {}}}


def build_ingress_address(text: str) -> dict[str, str]:
    """Return a load balancer ingress entry for a host name or IP address."""
    return {"hostname" if re.search("[g-z]", text) else "ip": text}


def _parse_backend(match: re.Match[str]) -> Object:
    port: Object = {"number": int(match["port"])} if match["port"].isdecimal() else {"name": match["port"]}
    return {"service": {"name": match["name"], "port": port}}


def _parse_ingress_rules(lines: Sequence[str]) -> Iterator[Object]:
    """Parse the Rules table, in which each host has its own line followed by its paths."""
    paths: list[Object] = []
    for line in lines[2:]:
        if (match := _PATH.fullmatch(line)) is not None:
            paths.append({"path": match["path"] or "", "backend": _parse_backend(match)})
        elif " " not in line:
            paths = []
            yield {"http": {"paths": paths}} | ({"host": line} if line != "*" else {})


def list_backend_services(root: Node) -> list[str]:
    """Return the names of the Ingress's backend Services that exist."""
    lines = [line.line for line in flatten(root.get_children("Rules"))]
    backends = [match for line in (*lines, root["Default backend"]) if (match := _BACKEND.search(line)) is not None]
    existing = (match["name"] for match in backends if not _NOT_FOUND.search(match["reached"]))
    return [name for name in dict.fromkeys(existing) if name != _NO_DEFAULT]


def parse_ingress_class(root: Node) -> Object:
    """Parse an IngressClass description."""
    return {"spec": {"controller": root["Controller"]}}


def parse_selector(text: str) -> Object:
    """Parse a selector as ``FormatLabelSelector`` writes it: ``app=web,tier in (a,b),!old``."""
    labels: dict[str, str] = {}
    expressions: list[Object] = []
    for match in _REQUIREMENT.finditer("" if text.startswith("<") else text):
        if match["value"] is not None:
            labels[match["key"]] = match["value"]
        elif match["how"]:
            values = [value.strip() for value in match["values"].split(",")]
            expressions.append({"key": match["key"], "operator": _OPERATORS[match["how"]], "values": values})
        else:
            operator = "DoesNotExist" if match["absent"] else "Exists"
            expressions.append({"key": match["absent"] or match["key"], "operator": operator})
    return ({"matchLabels": labels} if labels else {}) | ({"matchExpressions": expressions} if expressions else {})


def parse_network_policy(root: Node) -> Object:
    """Parse a NetworkPolicy description."""
    node = root.at("Spec") or root
    spec: Object = {"podSelector": parse_selector(node["PodSelector"])}
    spec["policyTypes"] = [name.strip() for name in node["Policy Types"].split(",") if name.strip()]
    for key, peers in (("ingress", "from"), ("egress", "to")):
        if (allowed := node.at(f"Allowing {key} traffic")) is not None:
            spec[key] = [_parse_policy_rule(part, peers) for part in _split_rules(allowed.children)]
    return {"spec": spec}


def _split_rules(nodes: Sequence[Node]) -> list[list[Node]]:
    """Split policy rules at lines of dashes, ignoring ``<none>``."""
    parts: list[list[Node]] = [[]]
    for node in nodes:
        if node.line.strip(" -"):
            parts[-1].append(node)
        else:
            parts.append([])
    return [part for part in parts if any(node.key for node in part)]


def _parse_policy_rule(nodes: Sequence[Node], peers: str) -> Object:
    ports = [_port(node.value) for node in nodes if node.key.startswith("To Port") and node.value[:1] != "<"]
    named = [_parse_peer(node) for node in nodes if node.key == peers.capitalize() and not node.value]
    return ({"ports": ports} if ports else {}) | ({peers: named} if named else {})


def _port(text: str) -> Object:
    """Parse a NetworkPolicy port such as ``80/TCP``, ``http/TCP`` or ``8000-9000/UDP``."""
    port, _, protocol = text.partition("/")
    first, _, last = port.partition("-") if re.fullmatch(r"\d+-\d+", port) else (port, "", "")
    entry: Object = {"port": int(first) if first.isdecimal() else first, "protocol": protocol or "TCP"}
    return entry | ({"endPort": int(last)} if last else {})


def _parse_peer(node: Node) -> Object:
    block = node.at("IPBlock")
    if block is not None:
        excluded = [cidr.strip() for cidr in block["Except"].split(",") if cidr.strip()]
        return {"ipBlock": {"cidr": block["CIDR"], **({"except": excluded} if excluded else {})}}
    titles = (("namespaceSelector", "NamespaceSelector"), ("podSelector", "PodSelector"))
    return {key: parse_selector(child.value) for key, title in titles if (child := node.at(title)) is not None}


def parse_endpoints(root: Node) -> Object:
    """Parse an Endpoints description. Each subset starts with Addresses."""
    subsets: list[Object] = []
    for node in root.get_children("Subsets"):
        addresses = [{"ip": ip} for ip in node.value.split(",") if ip and ip != "<none>"]
        if node.key == "Addresses":
            subsets.append({"addresses": addresses})
        elif subsets and node.key == "NotReadyAddresses":
            subsets[-1]["notReadyAddresses"] = addresses
        elif subsets and node.key == "Ports":
            subsets[-1]["ports"] = _ports(node)
    return {"subsets": subsets}


def parse_endpoint_slice(root: Node) -> Object:
    """Parse an EndpointSlice description."""
    entries = []
    for node in root.get_children("Endpoints"):
        match = re.fullmatch(r"- Addresses:\s+(.*)", node.line.strip())
        conditions = node.at("Conditions")
        if match is not None and conditions is not None:
            ready = conditions["Ready"] != "false"
            entries.append({"addresses": match[1].split(", "), "conditions": {"ready": ready}})
    ports = root.at("Ports")
    return {
        "addressType": root["AddressType"],
        "endpoints": entries,
        "ports": _ports(ports) if ports is not None else [],
    }


def _ports(node: Node) -> list[Object]:
    """Parse a table with Name, Port and Protocol columns."""
    rows = [line.line.split() for line in node.children[2:]]
    return [
        {"port": parse_number(row[1]), "protocol": row[2], **({"name": row[0]} if row[0] != "<unset>" else {})}
        for row in rows
        if len(row) == 3
    ]
