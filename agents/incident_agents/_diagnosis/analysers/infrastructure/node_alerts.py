"""Node faults that conditions and pods do not show: full kernel tables, interface errors and clock skew.

The usual alerts come from node_exporter: https://github.com/prometheus/node_exporter/tree/master/docs/node-mixin/alerts
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents._diagnosis.analysers.infrastructure.node_errors import find_node_errors
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Question, build_object_finding
from incident_agents._diagnosis.metrics.subjects import get_subject_resolver
from incident_agents._diagnosis.node_faults import node_signatures
from incident_agents._diagnosis.symptoms.alerts import is_firing
from incident_agents._diagnosis.topology.nodes import find_affected_refs
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Alert

QUESTION = Question(
    topic="nodes and their components",
    causes={Cause.APPLICATION_ERROR, Cause.NODE_CLOCK_SKEWED, Cause.PACKET_LOSS, Cause.RESOURCE_LIMIT_REACHED}
    | {error.cause for error in node_signatures.load_node_errors() if error.cause is not None},
)

_EXHAUSTED_PERCENT = 95.0
"""The usage at which a resource is treated as exhausted."""
_PERCENT = re.compile(r"(\d{1,3}(?:\.\d+)?) ?%")


@dataclass(frozen=True, slots=True)
class _Fault:
    """A node fault. ``pattern`` matches an alert's name or summary; ``detail`` follows the node's name."""

    pattern: re.Pattern[str]
    cause: Cause
    detail: str
    remedy: str
    resource: str = ""


_FAULTS = (
    _Fault(
        re.compile(r"conn?track", re.IGNORECASE),
        Cause.RESOURCE_LIMIT_REACHED,
        "has a full conntrack table and drops new connections for all its pods",
        "Find the pod that opens the most connections (conntrack -L on {node}; keep-alive is often off), and stop "
        "or limit it. Then raise net.netfilter.nf_conntrack_max.",
        "connections",
    ),
    _Fault(
        re.compile(r"file.?descriptors?", re.IGNORECASE),
        Cause.RESOURCE_LIMIT_REACHED,
        "has no file descriptors left",
        "Find and restart the process that leaks file descriptors on {node} (ls /proc/*/fd). Then raise fs.file-max.",
        "openFiles",
    ),
    _Fault(
        re.compile(r"clock.?(?:skew|(?:is )?not.?sync)", re.IGNORECASE),
        Cause.NODE_CLOCK_SKEWED,
        "has clock skew",
        "",
    ),
    _Fault(
        re.compile(r"(?:receive|transmit).?err|bonding", re.IGNORECASE),
        Cause.PACKET_LOSS,
        "has errors on a network interface",
        "",
    ),
)


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each node fault reported by an alert or by the node itself."""
    yield from find_node_errors(case)
    seen: set[tuple[str, str]] = set()
    subjects = get_subject_resolver(case)
    for alert in case.alerts:
        fault = _match_fault(alert) if is_firing(case, alert) else None
        kind, _, name = subjects.resolve(alert.labels).partition("/")
        node = case.find(kinds.NODE, "", name) if fault is not None and kind == "Node" else None
        if fault is not None and node is not None and (name, fault.detail) not in seen:
            seen.add((name, fault.detail))
            yield _build_finding(case, node, fault, alert)


def _match_fault(alert: Alert) -> _Fault | None:
    text = f"{alert.name} {alert.annotations.get('summary', '')}"
    return next((fault for fault in _FAULTS if fault.pattern.search(text)), None)


def _build_finding(case: Case, node: Object, fault: _Fault, alert: Alert) -> Finding:
    """Build the finding for an alert about a node. Early warnings get a lower confidence."""
    name = fields.name(node)
    used = _PERCENT.search(" ".join(alert.annotations.values())) if fault.resource else None
    is_early_warning = used is not None and float(used[1]) < _EXHAUSTED_PERCENT
    facts = {
        "resource": fault.resource,
        "remedy": fault.remedy.format(node=name),
        "node": name,
        "reason": alert.name,
    }
    allowed_facts = fault.cause.record.facts.split()
    return build_object_finding(
        fault.cause,
        node,
        confidence=estimate(Basis.OBSERVED, impact=not is_early_warning),
        summary=f"node {name} {'is close to the point where it ' if is_early_warning else ''}{fault.detail}",
        evidence=(citing.cite_alert(alert),),
        facts={fact: value for fact, value in facts.items() if value and fact in allowed_facts},
        affected=find_affected_refs(case, node),
    )
