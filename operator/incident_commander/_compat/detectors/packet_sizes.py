"""MTU mismatches, detected from saved ``ping -M do -s SIZE`` output in which only large packets are lost."""

from __future__ import annotations

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.node_faults.node_notes import with_nodes
from incident_agents._diagnosis.symptoms.impact import find_affected_workloads
from incident_agents._diagnosis.topology.nodes import workloads_by_node
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

_PING = re.compile(r"\bping\b.*\s-M do\b.*?-s (?P<size>\d{2,5})|\bping\b.*?-s (?P<first>\d{2,5}).*\s-M do\b")
_LOST = re.compile(r"(?P<share>\d{1,3})(?:\.\d+)?% packet loss")
_HEADER_BYTES, _VXLAN_BYTES = 28, 50
"""The size of the IP and ICMP headers, and the overhead of VXLAN."""


def find_mtu_mismatches(case: Case) -> Iterator[Finding]:
    """Yield a finding for each node whose small pings succeed while its large ones are lost."""
    nodes = {fields.name(node): node for node in case.evidence.list_objects(kinds.NODE)}
    for note in case.evidence.notes:
        if not any("ping" in line for line in note.lines):
            continue
        by_node: dict[str, tuple[Object, dict[int, tuple[bool, Citation]]]] = {}
        size = 0
        for node, line in with_nodes(note, nodes):
            if (command := _PING.search(line)) is not None:
                size = int(command["size"] or command["first"])
            elif size and (lost := _LOST.search(line)) is not None:
                passed = int(lost["share"]) < 100
                by_node.setdefault(fields.name(node), (node, {}))[1][size] = passed, citing.cite_note(note, line)
                size = 0
        for node, results in by_node.values():
            passing, failing = ({s: c for s, (ok, c) in results.items() if ok is outcome} for outcome in (True, False))
            if passing and failing and max(passing) < min(failing):
                yield _build_finding(case, node, max(passing), [*passing.values(), failing[min(failing)]])


def _build_finding(case: Case, node: Object, max_payload: int, evidence: list[Citation]) -> Finding:
    """Build the finding for a node whose MTU exceeds the path MTU to other nodes."""
    name, path_mtu = fields.name(node), max_payload + _HEADER_BYTES
    workloads = [case.by_ref[ref] for ref in sorted(workloads_by_node(case).get(reference(node), ()))]
    affected = {w.ref for workload in workloads for w in find_affected_workloads(case, workload)}
    return build_object_finding(
        Cause.PACKET_LOSS,
        node,
        confidence=92 if affected else 66,
        summary=(
            f"packets of more than {path_mtu} bytes from node {name} are dropped: its MTU exceeds the path MTU to "
            "other nodes, so large responses hang"
        ),
        evidence=evidence[-4:],
        facts={
            "node": name,
            "remedy": (
                f"Set the MTU of the cluster-facing interface of {name} to {path_mtu} and the pod network MTU to "
                f"{path_mtu - _VXLAN_BYTES} (VXLAN). Then restart the network plugin pod on the node."
            ),
            "avoid": "raising timeouts: oversized packets never arrive",
        },
        affected=affected,
    )
