"""Kernel, kubelet, container runtime and daemon errors that match ``node_errors.toml``.

The sources are node events and conditions, logs of host-network DaemonSets, saved ``dmesg`` or ``journalctl`` output,
and node metrics.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta

from incident_agents._diagnosis.analysers.infrastructure.host_processes import find_host_memory_use
from incident_agents._diagnosis.analysers.infrastructure.node_metrics import find_metric_faults
from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_object_finding, build_workload_finding
from incident_agents._diagnosis.node_faults.node_notes import HEAD, with_nodes
from incident_agents._diagnosis.node_faults.node_signatures import (
    format_node_remedy,
    get_node_error_patterns,
    load_node_errors,
    match_node_error,
)
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.exit_reason import exit_reason
from incident_agents._diagnosis.symptoms.impact import find_affected_workloads
from incident_agents._diagnosis.symptoms.known_errors import KnownError
from incident_agents._diagnosis.topology.nodes import find_affected_refs, list_nodes, workloads_by_node
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, placement, pods
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.matcher import Phrases, filter_lines_containing
from incident_commander._facts.logs.transcript import RECENCY_RECENT, IndexedLog
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.causes.facts import KNOWN
from incident_commander.api.statement import Citation

_MAX_LINE_AGE = timedelta(days=1)
"""Kernel logs reach back to boot and use the node's local time, so the cut-off is generous."""
_OUT_OF_MEMORY = "NodeOutOfMemory"
_PROBLEM_CONDITIONS = re.compile(
    r"KernelDeadlock|ReadonlyFilesystem|CorruptDockerOverlay2|DockerHung|CPULockup|XfsShutdown|"
    r"Frequent(?:Kubelet|Docker|Containerd)Restart|FrequentUnregisterNetDevice"
)
"""Conditions that are true when something is wrong:
https://github.com/kubernetes/node-problem-detector/tree/master/config"""


_REBOOT_REMEDY = "Drain the node, then reboot it: `kubectl drain {NODE} --ignore-daemonsets`"


@dataclass(frozen=True, slots=True)
class _Occurrence:
    node: Object
    error: KnownError
    citation: Citation
    daemon: Workload | None = None


def find_node_errors(case: Case) -> Iterator[Finding]:
    """Yield a finding for each node and cause with a known node error."""
    nodes = {fields.name(node): node for node in list_nodes(case)}
    by_name = {error.name: error for error in load_node_errors()}
    from_metrics = (_Occurrence(node, by_name[name], cited) for node, name, cited in find_metric_faults(case))
    occurrences = (
        *_scan_node_events(case, nodes),
        *_scan_daemon_logs(case, nodes),
        *_scan_notes(case, nodes),
        *_scan_pod_events(case, nodes),
        *from_metrics,
    )
    errors = group_by(occurrences, lambda item: (fields.name(item.node), item.error.name)).values()
    by_cause = group_by(errors, lambda group: (fields.name(group[0].node), group[0].error.cause or Cause.NODE_FAULTY))
    findings = [_merge_errors(case, groups) for groups in by_cause.values()]
    yield from _attribute_to_daemon_sets(occurrences, findings, case)
    for node in nodes.values():
        yield from _check_conditions(case, node)
    if not case.evidence.list_objects(kinds.NODE) and not any(_scan_notes(case, nodes)):
        yield from _check_notes_without_nodes(case)
    yield from _check_sandbox_churn(case, nodes)
    yield from _check_container_exits(case, nodes)


_DAEMON_CAUSES = (Cause.KUBE_PROXY_DOWN, Cause.NETWORK_PLUGIN_DOWN)
"""Causes for which a daemon logs its own failure rather than relaying a kernel message."""


def _attribute_to_daemon_sets(
    occurrences: Iterable[_Occurrence], findings: list[Finding], case: Case
) -> Iterator[Finding]:
    """Yield the node findings, plus a root-cause finding for each DaemonSet that logs the same error on all nodes."""
    daemon_errors = (item for item in occurrences if item.daemon is not None and item.error.cause in _DAEMON_CAUSES)
    for group in group_by(daemon_errors, lambda item: (item.daemon and item.daemon.ref, item.error.name)).values():
        daemon, error, nodes = group[0].daemon, group[0].error, {reference(item.node) for item in group}
        effects = [finding for finding in findings if finding.cause is error.cause and str(finding.object) in nodes]
        if daemon is None or len(nodes) < max(2, sum(any(case.logs(pod)) for pod in daemon.active_pods)):
            continue
        findings = [
            replace(finding, depends_on=finding.depends_on | {daemon.ref}) if finding in effects else finding
            for finding in findings
        ]
        yield build_workload_finding(
            Cause.APPLICATION_ERROR,
            daemon,
            confidence=max(finding.confidence for finding in effects),
            summary=Summary(
                f"{daemon.name} logs the same error on {len(nodes)} nodes",
                extract_message(group[-1].citation.value, 2 * _MAX_QUOTE_LENGTH),
            ),
            evidence=[item.citation for item in group[-4:]],
            facts={"remedy": format_node_remedy(error, "", otherwise="each node"), "avoid": error.avoid},
        )
    yield from findings


def _merge_errors(case: Case, groups: list[list[_Occurrence]]) -> Finding:
    """Report the two most confident errors together, such as a disk failure and the resulting file system error."""

    def build(group: list[_Occurrence], subject: str = "") -> Finding:
        return _build_finding(case, group[0].node, group[0].error, [item.citation for item in group], subject)

    if len(groups) == 1:
        return build(groups[0])
    ranked = sorted(groups, key=lambda group: -build(group).confidence)
    first, second = build(ranked[0]), build(ranked[1], "it also")
    return replace(first, summary=f"{first.summary}; {second.summary}", evidence=(*first.evidence, *second.evidence))


def _check_container_exits(case: Case, nodes: Mapping[str, Object]) -> Iterator[Finding]:
    """Yield a finding if containers of several workloads, all on one node, exit on the same node-wide limit."""
    exits: dict[str, dict[tuple[str, str], Citation]] = {}
    errors: dict[str, KnownError] = {}
    for workload, pod in case.unhealthy_pods:
        for container in pods.containers(pod):
            reason = exit_reason(case, pod, container.name, _MAX_QUOTE_LENGTH) if not container.running else None
            if reason is not None and reason.error is not None and reason.error.of_node:
                errors[reason.error.name] = reason.error
                key = workload.ref, fields.text(pod, "spec", "nodeName")
                exits.setdefault(reason.error.name, {})[key] = reason.citation
    for name, citations in exits.items():
        node_names = {node for _, node in citations}
        if len(citations) > 1 and len(node_names) == 1 and node_names <= nodes.keys():
            error = replace(errors[name], words=f"has exhausted a node-wide resource: {_quote_first(citations)}")
            yield _build_finding(case, nodes[next(iter(node_names))], error, [*citations.values()])


_MAX_QUOTE_LENGTH = 200


def _quote_first(citations: Mapping[tuple[str, str], Citation]) -> str:
    return extract_message(next(iter(citations.values())).value, _MAX_QUOTE_LENGTH)


def _build_finding(case: Case, node: Object, error: KnownError, cited: list[Citation], subject: str = "") -> Finding:
    """Build the finding for a known kernel, kubelet or runtime error on a node."""
    name, cause = fields.name(node), error.cause or Cause.NODE_FAULTY
    workloads = [case.by_ref[ref] for ref in sorted(workloads_by_node(case).get(reference(node), ()))]
    affected = {w.ref for workload in workloads for w in find_affected_workloads(case, workload)}
    if cause is Cause.NODE_CLOCK_SKEWED and placement.is_control_plane(node):
        affected |= {
            w.ref
            for w, _ in case.unhealthy_pods
            if any(_has_unauthorized_error(transcript) for transcript in case.listen_to(w))
        }
    down = fields.condition(node, "Ready").get("status") in ("False", "Unknown")
    has_impact = affected or down or not case.evidence.list_objects(kinds.POD)
    facts = _build_facts(error, name)
    detail = error.words
    if error.name == _OUT_OF_MEMORY and (host_use := find_host_memory_use(case, node)) is not None:
        detail, cited = f"{detail}: most of its memory is used by {host_use.description}", [*cited, host_use.citation]
        facts |= {
            "remedy": host_use.remedy,
            "avoid": "changing pod requests or limits: the pods use little of the node's memory",
        }
    return build_object_finding(
        cause,
        node,
        confidence=estimate(Basis.OBSERVED, "node component", has_impact)
        if has_impact
        else estimate(Basis.INTERPRETED, alternatives=1, impact=len(cited) > 1),
        summary=f"{subject or f'node {name}'} {detail}",
        evidence=list(dict.fromkeys(cited[-4:])),
        facts={fact: value for fact, value in facts.items() if value and fact in KNOWN[cause]},
        affected=find_affected_refs(case, node) | affected,
    )


def _build_facts(error: KnownError, node: str) -> dict[str, str]:
    """Return the facts for a node error. ``node`` is empty if the node is unknown."""
    facts = {"node": node, "reason": error.name, "remedy": format_node_remedy(error, node)}
    return facts | {"resource": error.resource, "avoid": error.avoid, "condition": error.condition}


def _has_unauthorized_error(transcript: IndexedLog) -> bool:
    """Return True if the log contains "unauthorized". Clock skew on the control plane invalidates its tokens."""
    return any(transcript.iter_containing(("unauthorized",)))


def _scan_node_events(case: Case, nodes: Mapping[str, Object]) -> Iterator[_Occurrence]:
    for node in nodes.values():
        for event in case.events(node):
            if (error := match_node_error(fields.text(event, "message"))) is not None:
                yield _Occurrence(node, error, citing.cite_event(event))


def _scan_pod_events(case: Case, nodes: Mapping[str, Object]) -> Iterator[_Occurrence]:
    """Yield known errors from pod events about creating or stopping a sandbox or unpacking an image."""
    for _, pod in case.unhealthy_pods:
        node = nodes.get(fields.text(pod, "spec", "nodeName"))
        for event in case.events(pod, "FailedCreatePodSandBox", "FailedKillPod", "Failed") if node is not None else ():
            if node is not None and (error := match_node_error(fields.text(event, "message"))) is not None:
                yield _Occurrence(node, error, citing.cite_event(event))


_SANDBOX_CHURN = KnownError(
    "SandboxesRemade",
    "Use the systemd cgroup driver on {node}: set SystemdCgroup = true for runc in containerd and cgroupDriver: "
    "systemd in the kubelet, and restart both. Until then: `kubectl cordon {NODE}`",
    Phrases(()),
    example="",
    unlike="",
    words=(
        "keeps recreating pod sandboxes, which suggests a cgroup driver mismatch between the kubelet and the "
        "container runtime (SystemdCgroup)"
    ),
    avoid="changing the applications: they run normally on other nodes",
)
"""https://kubernetes.io/docs/setup/production-environment/container-runtimes/#cgroup-drivers"""
_MIN_WORKLOADS, _MIN_SANDBOX_CHANGES = 3, 3
"""Thresholds for affected workloads and sandbox changes per pod. A reboot causes only one change per pod."""


def _check_sandbox_churn(case: Case, nodes: Mapping[str, Object]) -> Iterator[Finding]:
    """Yield a finding if the sandboxes of several workloads are repeatedly recreated on a single node."""
    by_node: dict[str, dict[str, Citation]] = {}
    for workload in case.workloads:
        for pod in workload.active_pods:
            for event in case.events(pod, "SandboxChanged"):
                if (fields.integer(event, "count") or 1) >= _MIN_SANDBOX_CHANGES:
                    by_workload = by_node.setdefault(fields.text(pod, "spec", "nodeName"), {})
                    by_workload.setdefault(workload.ref, citing.cite_event(event))
    (name, citations), *others = by_node.items() or [("", {})]
    if not others and len(citations) >= _MIN_WORKLOADS and name in nodes:
        yield _build_finding(case, nodes[name], _SANDBOX_CHURN, [*citations.values()])


def _check_conditions(case: Case, node: Object) -> Iterator[Finding]:
    """Yield a finding for each node-problem-detector condition, with generic advice for unrecognised messages."""
    for n, condition in enumerate(fields.items(node, "status", "conditions")):
        type_, message = fields.text(condition, "type"), clean_line(fields.text(condition, "message"))
        if condition.get("status") != "True" or not _PROBLEM_CONDITIONS.fullmatch(type_):
            continue
        detail = f"reports {type_}: {message}"
        error = match_node_error(message) or KnownError(
            type_, _REBOOT_REMEDY, Phrases(()), example="", unlike="", words=detail
        )
        yield _build_finding(case, node, error, [citing.cite_object(node, f"status.conditions[{n}].message")] * 2)


def _scan_daemon_logs(case: Case, nodes: Mapping[str, Object]) -> Iterator[_Occurrence]:
    """Yield the known node errors in the logs of host-network DaemonSets."""
    for workload in case.workloads:
        if workload.kind != "DaemonSet":
            continue
        for transcript in case.listen_to(workload):
            pod = case.find(kinds.POD, transcript.log.namespace, transcript.log.pod)
            node = nodes.get(fields.text(pod, "spec", "nodeName"))
            if node is None or not fields.flag(pod, "spec", "hostNetwork"):
                continue
            for entry in transcript.iter_containing(get_node_error_patterns().texts):
                error = match_node_error(entry.line)
                if error is not None and (error.for_good or transcript.recency(entry.last) >= RECENCY_RECENT):
                    yield from [_Occurrence(node, error, citing.cite_log(transcript.log, entry.line), workload)] * min(
                        entry.count, 2
                    )


def _scan_notes(case: Case, nodes: Mapping[str, Object]) -> Iterator[_Occurrence]:
    for note in case.evidence.notes:
        if not any(
            match_node_error(line) for line in filter_lines_containing(note.lines, get_node_error_patterns().texts)
        ):
            continue
        for node, line in with_nodes(note, nodes):
            error = match_node_error(line)
            if error is not None and _is_recent(line, case.now):
                yield _Occurrence(node, error, citing.cite_note(note, line))


def _check_notes_without_nodes(case: Case) -> Iterator[Finding]:
    """Yield findings from saved node output that cannot be attributed to a known node."""
    for note in case.evidence.notes:
        matches = [
            (error, line)
            for line in filter_lines_containing(note.lines, get_node_error_patterns().texts)
            if (error := match_node_error(line)) is not None
        ]
        for error, line in matches[-1:]:
            cause = error.cause or Cause.NODE_FAULTY
            yield Finding(
                cause,
                None,
                estimate(Basis.OBSERVED, "node component", "failure"),
                f"the node {error.words}",
                (citing.cite_note(note, line),),
                {fact: value for fact, value in _build_facts(error, "").items() if value and fact in KNOWN[cause]},
                frozenset(reference(pod) for _, pod in case.unhealthy_pods) | {w.ref for w, _ in case.unhealthy_pods},
            )


_TIMESTAMP = re.compile(
    r"\b(?P<month>[A-Z][a-z]{2}) +(?P<day>\d{1,2}) (?P<time>\d{2}:\d{2}:\d{2})(?: (?P<year>\d{4})\b)?"
)
"""A timestamp from ``dmesg -T`` or syslog. Syslog omits the year."""


def _is_recent(line: str, now: datetime) -> bool:
    """Return True if the line was logged within a day of ``now`` or has no valid timestamp."""
    stamp = _TIMESTAMP.search(line[:HEAD])
    if stamp is None:
        return True
    try:
        text = f"{stamp['month']} {stamp['day']} {stamp['time']} {stamp['year'] or now.year}"
        logged_at = datetime.strptime(text, "%b %d %H:%M:%S %Y").replace(tzinfo=UTC)
    except ValueError:
        return True
    return abs(now - logged_at) <= _MAX_LINE_AGE
