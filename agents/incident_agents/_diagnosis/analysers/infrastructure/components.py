"""Failing node and control plane components: kubelet, container runtime, kube-proxy, CNI, scheduler and etcd.

The evidence is systemd status output, the component's pod, the node's Ready condition, and kubelet errors about the
runtime or the network plugin.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from incident_agents._diagnosis.absence import is_fully_listed
from incident_agents._diagnosis.analysers.infrastructure.controllers import find_failing_controllers
from incident_agents._diagnosis.analysers.infrastructure.systemd_units import find_stopped_units
from incident_agents._diagnosis.case import Case, cached_per_case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.known_errors import advise_on_message
from incident_agents._diagnosis.symptoms.restarts import is_restarting_with_node
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_agents._diagnosis.topology.nodes import find_affected_refs, list_node_pods, list_nodes
from incident_agents._diagnosis.topology.sandbox_failures import classify_sandbox_failure
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs import Level
from incident_commander._facts.logs.addresses import LoggedConnectionError
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.heads import get_level
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.logs.transcript import RECENCY_RECENT
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.redaction.structured import truncate_middle
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="nodes and their components",
    causes={
        Cause.APPLICATION_ERROR,
        Cause.CONTAINER_RUNTIME_DOWN,
        Cause.CONTROL_PLANE_DOWN,
        Cause.KUBELET_DOWN,
        Cause.KUBE_PROXY_DOWN,
        Cause.NETWORK_PLUGIN_DOWN,
        Cause.NODE_CLOCK_SKEWED,
        Cause.SCALED_TO_ZERO,
        Cause.SCHEDULER_DOWN,
    },
    needs=Needs(kinds=(kinds.NODE,), events=True),
)

_COMPONENTS = {
    Cause.KUBELET_DOWN: ("kubelet", "k3s-agent", "rke2-agent"),
    Cause.CONTAINER_RUNTIME_DOWN: ("containerd", "crio", "cri-o", "cri-docker", "docker"),
    Cause.KUBE_PROXY_DOWN: ("kube-proxy",),
    Cause.SCHEDULER_DOWN: ("kube-scheduler",),
    Cause.CONTROL_PLANE_DOWN: ("kube-apiserver", "kube-controller-manager", "etcd"),
    Cause.NETWORK_PLUGIN_DOWN: ("flanneld", "calico-node"),
}
_CAUSE_BY_UNIT = {name: cause for cause, names in _COMPONENTS.items() for name in names}
_LABELS = ("component", "k8s-app", "app.kubernetes.io/name", "app")
_POD_ONLY_PLUGINS = ("flannel", "kube-flannel", "cilium", "kube-router", "weave-net")
_CAUSE_BY_POD = _CAUSE_BY_UNIT | dict.fromkeys(_POD_ONLY_PLUGINS, Cause.NETWORK_PLUGIN_DOWN)
_DISPLAY_NAMES = {
    Cause.KUBELET_DOWN: "the kubelet",
    Cause.CONTAINER_RUNTIME_DOWN: "the container runtime",
    Cause.KUBE_PROXY_DOWN: "kube-proxy",
    Cause.NETWORK_PLUGIN_DOWN: "the network plugin",
    Cause.SCHEDULER_DOWN: "the scheduler",
    Cause.CONTROL_PLANE_DOWN: "a control plane component",
    Cause.NODE_CLOCK_SKEWED: "the clock",
}
_RUNTIME, _CNI = get_phrases("RuntimeDown"), get_phrases("PodNetworkDown")
_CLOCK_CONDITIONS = ("NTPProblem", "ClockSkew", "ClockUnsynchronised", "ClockNotSynchronised")
_MAX_LEASE_LAG = timedelta(seconds=40)
"""Node leases are renewed every 10 s. A node is marked unreachable after 40 s (50 s since Kubernetes 1.32)."""
_MIN_PEER_NODES = 3
"""A component must run on this many nodes before its absence from another node is significant."""
_NODE_STARTUP_PERIOD = timedelta(minutes=10)


@dataclass(frozen=True, slots=True)
class _Signal:
    node: Object
    cause: Cause
    confidence: int
    detail: str
    evidence: tuple[Citation, ...]
    remedy: str = ""
    component: str = ""
    """The name of the failing systemd unit or pod."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each failing component on each node, and for each controller that blocks other objects."""
    signals = (
        *_check_systemd_units(case),
        *_check_component_pods(case),
        *_check_missing_pods(case),
        *_check_kubelet_messages(case),
        *_check_leases(case),
        *_check_connectivity(case),
    )
    for group in group_by(signals, lambda signal: (fields.name(signal.node), signal.cause)).values():
        yield _build_finding(case, sorted(group, key=lambda signal: -signal.confidence))
    yield from find_failing_controllers(case)


def _build_finding(case: Case, signals: list[_Signal]) -> Finding:
    """Build the finding for a failing node component. The first signal is the strongest."""
    strongest = signals[0]
    node, name = strongest.node, fields.name(strongest.node)
    facts = {"node": name, "reason": strongest.detail}
    kernel_note = _describe_old_kernel(case, node) if strongest.cause is Cause.NETWORK_PLUGIN_DOWN else ""
    if kernel_note:
        facts["remedy"] = (
            f"Upgrade {name} to the other nodes' OS image: old kernels lack features that network plugins need."
        )
    if _CNI_UNINITIALISED.search(strongest.detail):
        facts["remedy"] = Remedy(
            explanation=f"No network plugin is configured on {name}.",
            action=(
                "Install one (Calico, Cilium, Flannel), or check why its pod, which writes /etc/cni/net.d, is not "
                "running on the node."
            ),
        )
    if strongest.remedy:
        facts["remedy"] = strongest.remedy
    if strongest.cause is Cause.CONTROL_PLANE_DOWN:
        facts["component"] = strongest.component
    finding = build_object_finding(
        strongest.cause,
        node,
        confidence=estimate(strongest.confidence, len(signals) > 1),
        summary=Summary(
            f"{_DISPLAY_NAMES[strongest.cause]} on node {name} is failing", f"{strongest.detail}{kernel_note}"
        ),
        evidence=dict.fromkeys(c for s in signals for c in s.evidence),
        facts=facts,
        affected=find_affected_refs(case, node) if strongest.cause is not Cause.SCHEDULER_DOWN else (),
    )
    return replace(finding, depends_on=_find_dependencies(case, strongest.cause))


_CNI_UNINITIALISED = re.compile(r"NetworkPluginNotReady|cni (?:plugin not|config un)initialized", re.IGNORECASE)
"""Reported by containerd and CRI-O when there is no CNI configuration:
https://github.com/containerd/go-cni/blob/main/errors.go
"""


@cached_per_case
def _find_dependencies(case: Case, cause: Cause) -> frozenset[str]:
    """Return references to the workloads that the component calls, such as Typha for calico-node."""
    workloads = (
        w for w in case.workloads if any(_CAUSE_BY_POD.get(_get_component_name(pod)) is cause for pod in w.active_pods)
    )
    return frozenset(ref for workload in workloads for ref in build_call_graph(case)[workload.ref])


def _describe_old_kernel(case: Case, node: Object) -> str:
    """Return a summary suffix if the node's kernel has a lower major version than all other nodes, otherwise ""."""
    kernels = {
        fields.name(n): fields.text(n, "status", "nodeInfo", "kernelVersion")
        for n in case.evidence.list_objects(kinds.NODE)
    }
    node_kernel = kernels.pop(fields.name(node), "")
    others = [kernel for kernel in kernels.values() if kernel]
    if (
        not node_kernel
        or not others
        or not all(_parse_major_version(node_kernel) < _parse_major_version(other) for other in others)
    ):
        return ""
    os_image = fields.text(node, "status", "nodeInfo", "osImage")
    return f"; only this node runs {os_image} with kernel {node_kernel}, while the others run {others[0]}"


def _parse_major_version(kernel: str) -> int:
    number = kernel.partition(".")[0]
    return int(number) if number.isdecimal() else 0


def _check_systemd_units(case: Case) -> Iterator[_Signal]:
    for unit in find_stopped_units(case):
        cause = _CAUSE_BY_UNIT.get(unit.name)
        if cause is not None:
            service = f"{unit.name}.service"
            yield _Signal(
                unit.node,
                cause,
                estimate(Basis.REPORTED, "unit state", "unit log"),
                f"{service} is {unit.state}",
                unit.citations,
                component=service,
            )


def _check_component_pods(case: Case) -> Iterator[_Signal]:
    """Yield a signal for each unhealthy component pod. A bundle may contain little beyond its name and node."""
    for pod in case.evidence.list_objects(kinds.POD):
        cause = _CAUSE_BY_POD.get(_get_component_name(pod))
        if cause is None or pods.is_terminating(pod) or not (problems := pods.find_container_problems(pod)):
            continue
        node = case.find(kinds.NODE, "", fields.text(pod, "spec", "nodeName"))
        if node is not None and not _is_status_unknown(node, problems) and not is_restarting_with_node(case, pod):
            state = citing.cite_object(pod, "status.containerStatuses")
            error, remedy = _find_known_error(case, pod)
            node = _find_bgp_peer(case, error.value) or node if error is not None else node
            detail = f"{fields.name(pod)}: {extract_message(error.value) if error is not None else problems[0].reason}"
            yield _Signal(
                node,
                cause,
                estimate(Basis.REPORTED),
                detail,
                (state, error) if error is not None else (state,),
                remedy,
                fields.name(pod),
            )


def _is_status_unknown(node: Object, problems: Sequence[pods.ContainerProblem]) -> bool:
    """Return True if a pod is NotReady only because its node stopped reporting, so its real state is unknown."""
    unreachable = fields.text(fields.condition(node, "Ready"), "status") == "Unknown"
    return unreachable and all(problem.reason == "NotReady" for problem in problems)


_PEER = re.compile(r"BGP not established with (?P<address>[\d.]{7,15})(?![\d.,])")


def _find_bgp_peer(case: Case, message: str) -> Object | None:
    """Return the node that a Calico error names as its only unreachable BGP peer, or None."""
    match = _PEER.search(message)
    if match is None:
        return None
    for node in case.evidence.list_objects(kinds.NODE):
        annotations = fields.strings(node, "metadata", "annotations")
        if annotations.get("projectcalico.org/IPv4Address", "").partition("/")[0] == match["address"]:
            return node
    return None


def _find_known_error(case: Case, pod: Object) -> tuple[Citation | None, str]:
    """Return the citation and remedy of the first known error in the pod's Warning events or logs."""
    citations = [citing.cite_event(event) for event in case.events(pod) if event.get("type") == "Warning"]
    for log in case.logs(pod):
        transcript = case.listen(log)
        citations += [
            citing.cite_log(log, entry.line)
            for entry in reversed(transcript.remarks)
            if _is_warning_or_worse(entry.line)
        ]
    candidates = ((citation, advise_on_message(citation.value).get("remedy", "")) for citation in citations)
    return next(((citation, remedy) for citation, remedy in candidates if remedy), (None, ""))


def _is_warning_or_worse(line: str) -> bool:
    return get_level(line) >= Level.WARN


def _get_component_name(pod: Object) -> str:
    """Return the name of the cluster component that the pod runs, or ""."""
    if fields.namespace(pod) not in ("kube-system", "kube-flannel", "calico-system"):
        return ""
    labels = fields.strings(pod, "metadata", "labels")
    return next((labels[key] for key in _LABELS if labels.get(key) in _CAUSE_BY_POD), "")


_PER_NODE_CAUSES = (Cause.KUBE_PROXY_DOWN, Cause.NETWORK_PLUGIN_DOWN)


def _check_missing_pods(case: Case) -> Iterator[_Signal]:
    """Yield a signal for each node that lacks a kube-proxy or CNI pod that the other nodes have."""
    nodes = case.evidence.list_objects(kinds.NODE)
    systems = {fields.name(n): fields.text(n, "metadata", "labels", "kubernetes.io/os") for n in nodes}
    nodes_by_component: dict[str, set[str]] = {}
    evicted: dict[tuple[str, str], Object] = {}
    for pod in case.evidence.list_objects(kinds.POD):
        if (name := _get_component_name(pod)) and _CAUSE_BY_POD[name] in _PER_NODE_CAUSES:
            if fields.text(pod, "status", "reason") == "Evicted":
                evicted[name, fields.text(pod, "spec", "nodeName")] = pod
            else:
                nodes_by_component.setdefault(name, set()).add(fields.text(pod, "spec", "nodeName"))
    for (name, node_name), pod in evicted.items():
        node = case.find(kinds.NODE, "", node_name) if node_name not in nodes_by_component.get(name, ()) else None
        if node is not None and len(nodes_by_component.get(name, ())) >= _MIN_PEER_NODES:
            detail = f"its pod {fields.name(pod)} was evicted and not recreated, so its network rules are stale"
            remedy = (
                f"Delete the evicted pod so that it is recreated: `kubectl delete pod {fields.name(pod)} -n "
                f"{fields.namespace(pod)}`. Set priorityClassName: system-node-critical to prevent eviction."
            )
            yield _Signal(
                node,
                _CAUSE_BY_POD[name],
                estimate(Basis.REPORTED),
                detail,
                (citing.cite_object(pod, "status.reason"),),
                remedy,
            )
            nodes_by_component[name].add(node_name)
    for name, node_names in nodes_by_component.items():
        covered = node_names & systems.keys()
        covered_systems = {systems[node] for node in covered}
        uncovered = [
            n for n in nodes if fields.name(n) not in node_names and systems[fields.name(n)] in covered_systems
        ]
        if len(covered) >= _MIN_PEER_NODES and len(uncovered) == 1 and _is_established(case, uncovered[0]):
            detail = f"the node has no {name} pod, unlike the {len(covered)} other nodes"
            yield _Signal(
                uncovered[0],
                _CAUSE_BY_POD[name],
                estimate(Basis.REPORTED, gaps=1),
                detail,
                (citing.cite_object(uncovered[0], "metadata.labels"),),
            )


def _is_established(case: Case, node: Object) -> bool:
    """Return True if the node is ready and old enough for its DaemonSet pods to have started."""
    joined = fields.created(node)
    ready = fields.condition(node, "Ready").get("status") == "True"
    return ready and (joined is None or case.now - joined > _NODE_STARTUP_PERIOD)


def _check_kubelet_messages(case: Case) -> Iterator[_Signal]:
    """Yield signals for runtime, network plugin and clock errors in node conditions and kubelet events."""
    for node in list_nodes(case):
        conditions = fields.items(node, "status", "conditions")
        for n, condition in enumerate(conditions):
            if condition.get("type") in _CLOCK_CONDITIONS and condition.get("status") == "True":
                cited = (citing.cite_object(node, f"status.conditions[{n}].status"),)
                yield _Signal(
                    node, Cause.NODE_CLOCK_SKEWED, estimate(Basis.REPORTED, gaps=1), str(condition.get("type")), cited
                )
        ready = fields.condition(node, "Ready")
        not_ready = bool(ready) and ready.get("status") != "True"
        messages = [(fields.text(e, "message"), citing.cite_event(e)) for e in _iter_kubelet_warnings(case, node)]
        if not_ready and fields.text(ready, "message"):
            index = conditions.index(ready)
            messages.insert(
                0, (fields.text(ready, "message"), citing.cite_object(node, f"status.conditions[{index}].message"))
            )
        for cause, pattern in ((Cause.CONTAINER_RUNTIME_DOWN, _RUNTIME), (Cause.NETWORK_PLUGIN_DOWN, _CNI)):
            matches = [(text, cited) for text, cited in messages if pattern.search(text)]
            no_status = not ready and not conditions
            if matches and (not_ready or no_status or len(matches) > 1):
                failure = next(
                    filter(None, (classify_sandbox_failure(text, fields.name(node)) for text, _ in matches)), None
                )
                detail = failure.description if failure is not None else truncate_middle(clean_line(matches[0][0]), 200)
                remedy = failure.remedy if failure is not None else ""
                plugin_error, plugin_remedy = (
                    _find_plugin_error(case, node) if cause is Cause.NETWORK_PLUGIN_DOWN else (None, "")
                )
                if cause is Cause.NETWORK_PLUGIN_DOWN and _CNI_UNINITIALISED.search(detail) and _has_no_plugin(case):
                    detail, remedy = f"{detail}; no network plugin runs in this cluster", _INSTALL_PLUGIN_REMEDY
                if plugin_error is not None:
                    detail, remedy = (
                        f"{detail}; the plugin's pod reports: {extract_message(plugin_error.value, 200)}",
                        plugin_remedy,
                    )
                confidence = (
                    estimate(Basis.REPORTED, not_ready)
                    if not_ready
                    else estimate(Basis.OBSERVED, no_status, gaps=not no_status)
                )
                yield _Signal(node, cause, confidence, detail, tuple(c for _, c in matches[:4]), remedy)


_MIN_FAILING_PODS = 3
"""The minimum number of pods with failing connections. The cluster must also have more nodes than this."""


def _check_connectivity(case: Case) -> Iterator[_Signal]:
    """Yield a signal if a single node is at one end of every failing connection."""
    node_by_pod = {
        fields.name(pod): fields.text(pod, "spec", "nodeName") for pod in case.evidence.list_objects(kinds.POD)
    }
    node_by_ip = {
        fields.text(pod, "status", "podIP"): node_by_pod[fields.name(pod)]
        for pod in case.evidence.list_objects(kinds.POD)
    }
    failed: dict[tuple[str, str], tuple[set[str], LoggedConnectionError]] = {}
    for workload in case.workloads:
        for error in case.connection_errors[workload.ref]:
            host = error.address.host
            is_internal = host in node_by_ip or case.service_at(error.address, workload.namespace) is not None
            if error.at >= RECENCY_RECENT and is_internal:
                ends = {node_by_pod.get(error.log.pod, ""), node_by_ip.get(host, "")} - {""}
                failed.setdefault((error.log.pod, host), (ends, error))
    shared = set.intersection(*(ends for ends, _ in failed.values())) if len(failed) >= _MIN_FAILING_PODS else set()
    node = case.find(kinds.NODE, "", next(iter(shared))) if len(shared) == 1 else None
    if (
        node is None
        or len({pod for pod, _ in failed}) < _MIN_FAILING_PODS
        or len({*node_by_pod.values()}) <= _MIN_FAILING_PODS
    ):
        return
    name = fields.name(node)
    citations = tuple(citing.cite_log(error.log, error.line) for _, error in [*failed.values()][:4])
    detail = "pod traffic fails between this node and the others, but not among the others"
    remedy = f"Take {name} out of service (kubectl cordon {name}, then delete its pods), and reboot or replace it."
    yield _Signal(node, Cause.NETWORK_PLUGIN_DOWN, estimate(Basis.REPORTED, gaps=1), detail, citations, remedy)


_PLUGINS = re.compile(r"flannel|calico|cilium|weave|canal|antrea|kube-router|kindnet|aws-node|ovn", re.IGNORECASE)


_INSTALL_PLUGIN_REMEDY = (
    "Install a network plugin (Flannel, Calico, Cilium) configured for the cluster's --pod-network-cidr. Nodes "
    "become ready once it runs."
)


def _has_no_plugin(case: Case) -> bool:
    """Return True if all pods, including kube-system, were collected and none is a network plugin.

    https://kubernetes.io/docs/setup/production-environment/tools/kubeadm/create-cluster-kubeadm/#pod-network
    """
    system = [w for w in case.workloads if w.namespace == "kube-system"]
    has_plugin = any(_PLUGINS.search(f"{w.namespace} {w.name} {w.image}") for w in case.workloads)
    return is_fully_listed(case.evidence, kinds.POD) and bool(system) and not has_plugin


def _find_plugin_error(case: Case, node: Object) -> tuple[Citation | None, str]:
    """Return the citation and remedy of a known error in an unhealthy network plugin pod.

    The pod on this node is preferred. Pods on other nodes usually fail for the same reason.
    """
    unhealthy = [
        pod for workload, pod in case.unhealthy_pods if _PLUGINS.search(f"{workload.namespace} {workload.name}")
    ]
    unhealthy.sort(key=lambda pod: fields.text(pod, "spec", "nodeName") != fields.name(node))
    return next((error for pod in unhealthy if (error := _find_known_error(case, pod))[1]), (None, ""))


def _iter_kubelet_warnings(case: Case, node: Object) -> Iterator[Object]:
    """Yield kubelet warnings about the node and its pending pods."""
    if fields.condition(node, "Ready").get("status") != "True":
        yield from case.events(node, "ContainerGCFailed", "ImageGCFailed", "KubeletNotReady")
    for pod in list_node_pods(case, node):
        if pods.phase(pod) == "Pending" and not pods.is_terminating(pod):
            yield from case.events(pod, "FailedCreatePodSandBox", "FailedKillPod")[:1]


def _check_leases(case: Case) -> Iterator[_Signal]:
    """Yield a signal for each kubelet that stopped renewing its lease while its node is still marked Ready."""
    renewed: dict[str, tuple[datetime, Object]] = {}
    for lease in case.evidence.list_objects(kinds.LEASE):
        renewed_at = fields.moment(lease, "spec", "renewTime")
        if fields.namespace(lease) == "kube-node-lease" and renewed_at is not None:
            renewed[fields.name(lease)] = (renewed_at, lease)
    newest = max((renewed_at for renewed_at, _ in renewed.values()), default=None)
    for node in case.evidence.list_objects(kinds.NODE):
        renewal = renewed.get(fields.name(node))
        if renewal is None or newest is None or newest - renewal[0] < _MAX_LEASE_LAG:
            continue
        # For a node that is not ready, a stale lease does not distinguish kubelet, machine and network failures.
        if fields.condition(node, "Ready").get("status") == "True":
            detail = (
                f"its lease was last renewed {int((newest - renewal[0]).total_seconds())} s before those of other nodes"
            )
            yield _Signal(
                node,
                Cause.KUBELET_DOWN,
                estimate(Basis.OBSERVED, gaps=1),
                detail,
                (citing.cite_object(renewal[1], "spec.renewTime"),),
            )
