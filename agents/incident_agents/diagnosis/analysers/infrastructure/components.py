"""A component of a node or of the control plane does not work: kubelet, runtime, kube-proxy, CNI, scheduler, etcd.

Told by what systemd or the component's own pod says, by the reason and the message of the node's Ready condition,
and by the words of the kubelet when it cannot talk to the runtime or the network plugin.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from incident_agents.diagnosis.absence import all_read
from incident_agents.diagnosis.analysers.infrastructure.controllers import awaited_in_vain
from incident_agents.diagnosis.analysers.infrastructure.systemd_units import stopped
from incident_agents.diagnosis.case import Case, grouped, once
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.known_errors import advice_about
from incident_agents.diagnosis.topology.calls import calls
from incident_agents.diagnosis.topology.nodes import known, on_node, touched
from incident_agents.diagnosis.topology.sandbox_failures import sandbox_failure
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.addresses import Complaint
from incident_commander.evidence.lines import clean_line
from incident_commander.evidence.logs import Level
from incident_commander.evidence.logs.gist import gist
from incident_commander.evidence.logs.heads import level_in
from incident_commander.evidence.logs.lexicon import phrases
from incident_commander.evidence.logs.transcript import LATELY
from incident_commander.ports import Object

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
_UNITS = {name: cause for cause, names in _COMPONENTS.items() for name in names}
_LABELS = ("component", "k8s-app", "app.kubernetes.io/name", "app")
_ONLY_PODS = ("flannel", "kube-flannel", "cilium", "kube-router", "weave-net")
_PODS = _UNITS | dict.fromkeys(_ONLY_PODS, Cause.NETWORK_PLUGIN_DOWN)
_SAY = {
    Cause.KUBELET_DOWN: "the kubelet",
    Cause.CONTAINER_RUNTIME_DOWN: "the container runtime",
    Cause.KUBE_PROXY_DOWN: "kube-proxy",
    Cause.NETWORK_PLUGIN_DOWN: "the network plugin",
    Cause.SCHEDULER_DOWN: "the scheduler",
    Cause.CONTROL_PLANE_DOWN: "a part of the control plane",
    Cause.NODE_CLOCK_SKEWED: "the clock",
}
_RUNTIME, _CNI = phrases("RuntimeDown"), phrases("PodNetworkDown")
_CLOCKS = ("NTPProblem", "ClockSkew", "ClockUnsynchronised", "ClockNotSynchronised")
_STALE = timedelta(seconds=40)
"""Node leases are renewed every 10 s; the node controller gives a node up after 40 s (50 s since 1.32)."""
_FEW = 3
"""Nodes with a component, below which one without it says nothing."""
_NEW = timedelta(minutes=10)


@dataclass(frozen=True, slots=True)
class _Sign:
    node: Object
    cause: Cause
    confidence: int
    words: str
    evidence: tuple[Citation, ...]
    remedy: str = ""
    component: str = ""
    """The name of the failing systemd unit or pod."""


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each node and component, of the surest sign, and for each controller that others wait for."""
    found = (*_by_unit(case), *_by_pod(case), *_by_absence(case), *_by_words(case), *_by_lease(case), *_by_reach(case))
    for signs in grouped(found, lambda sign: (fields.name(sign.node), sign.cause)).values():
        yield _finding(case, sorted(signs, key=lambda sign: -sign.confidence))
    yield from awaited_in_vain(case)


def _finding(case: Case, signs: list[_Sign]) -> Finding:
    top = signs[0]
    node, name = top.node, fields.name(top.node)
    facts = {"node": name, "reason": top.words}
    odd = _differs(case, node) if top.cause is Cause.NETWORK_PLUGIN_DOWN else ""
    if odd:
        facts["remedy"] = (
            f"Give {name} the operating system of the others: an old kernel lacks what network plugins need."
        )
    if _UNSET.search(top.words):
        facts["remedy"] = Remedy(
            explanation=f"No network plugin has set itself up on {name}:",
            action="install one (Calico, Cilium, Flannel), or see why its pod there does not run: it "
            "writes /etc/cni/net.d.",
        )
    if top.remedy:
        facts["remedy"] = top.remedy
    if top.cause is Cause.CONTROL_PLANE_DOWN:
        facts["component"] = top.component
    finding = of_object(
        top.cause,
        node,
        confidence=min(97, top.confidence + (2 if len(signs) > 1 else 0)),
        summary=f"{_SAY[top.cause]} on node {name} does not work: {top.words}{odd}",
        evidence=dict.fromkeys(c for s in signs for c in s.evidence),
        facts=facts,
        about=touched(case, node) if top.cause is not Cause.SCHEDULER_DOWN else (),
    )
    return replace(finding, depends_on=_asked(case, top.cause))


_UNSET = re.compile(r"NetworkPluginNotReady|cni (?:plugin not|config un)initialized", re.IGNORECASE)
"""What containerd and CRI-O say while there is no configuration: https://github.com/containerd/go-cni/blob/main/errors.go"""


@once
def _asked(case: Case, cause: Cause) -> frozenset[str]:
    """Whom a component of that kind asks: Calico's agents get all they know from Typha."""
    own = (w for w in case.workloads if any(_PODS.get(_component(pod)) is cause for pod in w.living))
    return frozenset(ref for workload in own for ref in calls(case)[workload.ref])


def _differs(case: Case, node: Object) -> str:
    """Its kernel, where that is older by a major version than those of all others."""
    kernels = {
        fields.name(n): fields.text(n, "status", "nodeInfo", "kernelVersion") for n in case.evidence.of(kinds.NODE)
    }
    own = kernels.pop(fields.name(node), "")
    others = [kernel for kernel in kernels.values() if kernel]
    if not own or not others or not all(_major(own) < _major(other) for other in others):
        return ""
    system = fields.text(node, "status", "nodeInfo", "osImage")
    return f"; it alone runs {system} with kernel {own}, the others have {others[0]}"


def _major(kernel: str) -> int:
    number = kernel.partition(".")[0]
    return int(number) if number.isdecimal() else 0


def _by_unit(case: Case) -> Iterator[_Sign]:
    for unit in stopped(case):
        cause = _UNITS.get(unit.name)
        if cause is not None:
            service = f"{unit.name}.service"
            yield _Sign(unit.node, cause, 95, f"{service} is {unit.state}", unit.cited, component=service)


def _by_pod(case: Case) -> Iterator[_Sign]:
    """Components that run as pods. A recording may know of them no more than name and node."""
    for pod in case.evidence.of(kinds.POD):
        cause = _PODS.get(_component(pod))
        if cause is None or pods.terminating(pod) or not (troubles := pods.troubles(pod)):
            continue
        node = case.find(kinds.NODE, "", fields.text(pod, "spec", "nodeName"))
        if node is not None and not _silent(node, troubles):
            state = citing.of_object(pod, "status.containerStatuses")
            said, remedy = _own_words(case, pod)
            node = _with_address(case, said.value) or node if said is not None else node
            words = f"{fields.name(pod)}: {gist(said.value) if said is not None else troubles[0].reason}"
            yield _Sign(
                node, cause, 88, words, (state, said) if said is not None else (state,), remedy, fields.name(pod)
            )


def _silent(node: Object, troubles: Sequence[pods.Trouble]) -> bool:
    """Whether nobody has heard of a node: then its pods are called not ready, however they are."""
    unheard = fields.text(fields.condition(node, "Ready"), "status") == "Unknown"
    return unheard and all(trouble.reason == "NotReady" for trouble in troubles)


_PEER = re.compile(r"BGP not established with (?P<address>[\d.]{7,15})(?![\d.,])")


def _with_address(case: Case, said: str) -> Object | None:
    """The node that the network plugins of others do not reach, where they name one alone."""
    found = _PEER.search(said)
    if found is None:
        return None
    for node in case.evidence.of(kinds.NODE):
        marks = fields.strings(node, "metadata", "annotations")
        if marks.get("projectcalico.org/IPv4Address", "").partition("/")[0] == found["address"]:
            return node
    return None


def _own_words(case: Case, pod: Object) -> tuple[Citation | None, str]:
    """What its probes or its log say that is known to have a remedy; and that."""
    cited = [citing.of_event(event) for event in case.events(pod) if event.get("type") == "Warning"]
    for log in case.logs(pod):
        listened = case.listen(log)
        cited += [citing.of_log(log, remark.line) for remark in reversed(listened.remarks) if _complains(remark.line)]
    told = ((one, advice_about(one.value).get("remedy", "")) for one in cited)
    return next(((one, remedy) for one, remedy in told if remedy), (None, ""))


def _complains(line: str) -> bool:
    return level_in(line) >= Level.WARN


def _component(pod: Object) -> str:
    """Which component a pod is, or empty."""
    if fields.namespace(pod) not in ("kube-system", "kube-flannel", "calico-system"):
        return ""
    labels = fields.strings(pod, "metadata", "labels")
    return next((labels[key] for key in _LABELS if labels.get(key) in _PODS), "")


_OF_EVERY_NODE = (Cause.KUBE_PROXY_DOWN, Cause.NETWORK_PLUGIN_DOWN)


def _by_absence(case: Case) -> Iterator[_Sign]:
    """A component that has a pod on every node but one: that node is left out, and no pod fails."""
    nodes = case.evidence.of(kinds.NODE)
    systems = {fields.name(n): fields.text(n, "metadata", "labels", "kubernetes.io/os") for n in nodes}
    found: dict[str, set[str]] = {}
    gone: dict[tuple[str, str], Object] = {}
    for pod in case.evidence.of(kinds.POD):
        if (name := _component(pod)) and _PODS[name] in _OF_EVERY_NODE:
            if fields.text(pod, "status", "reason") == "Evicted":
                gone[name, fields.text(pod, "spec", "nodeName")] = pod
            else:
                found.setdefault(name, set()).add(fields.text(pod, "spec", "nodeName"))
    for (name, place), pod in gone.items():
        node = case.find(kinds.NODE, "", place) if place not in found.get(name, ()) else None
        if node is not None and len(found.get(name, ())) >= _FEW:
            words = f"its pod {fields.name(pod)} was evicted and not made again, so its rules are as old as that"
            remedy = (
                f"Delete it, and it is made anew: kubectl delete pod {fields.name(pod)} -n {fields.namespace(pod)}. "
                "priorityClassName: system-node-critical keeps it there."
            )
            yield _Sign(node, _PODS[name], 88, words, (citing.of_object(pod, "status.reason"),), remedy)
            found[name].add(place)
    for name, places in found.items():
        having = places & systems.keys()
        alike = {systems[node] for node in having}
        without = [n for n in nodes if fields.name(n) not in places and systems[fields.name(n)] in alike]
        if len(having) >= _FEW and len(without) == 1 and _settled(case, without[0]):
            words = f"no pod of {name} is there, as on the {len(having)} other nodes"
            yield _Sign(without[0], _PODS[name], 84, words, (citing.of_object(without[0], "metadata.labels"),))


def _settled(case: Case, node: Object) -> bool:
    """Whether a node is ready, and not so new that its pods are still to come."""
    joined = fields.created(node)
    ready = fields.condition(node, "Ready").get("status") == "True"
    return ready and (joined is None or case.now - joined > _NEW)


def _by_words(case: Case) -> Iterator[_Sign]:
    """What the kubelet says about runtime, network plugin and clock, on nodes that are not well now."""
    for node in known(case):
        conditions = fields.items(node, "status", "conditions")
        for n, condition in enumerate(conditions):
            if condition.get("type") in _CLOCKS and condition.get("status") == "True":
                cited = (citing.of_object(node, f"status.conditions[{n}].status"),)
                yield _Sign(node, Cause.NODE_CLOCK_SKEWED, 84, str(condition.get("type")), cited)
        ready = fields.condition(node, "Ready")
        broken = bool(ready) and ready.get("status") != "True"
        said = [(fields.text(e, "message"), citing.of_event(e)) for e in _words(case, node)]
        if broken and fields.text(ready, "message"):
            at = conditions.index(ready)
            said.insert(0, (fields.text(ready, "message"), citing.of_object(node, f"status.conditions[{at}].message")))
        for cause, pattern in ((Cause.CONTAINER_RUNTIME_DOWN, _RUNTIME), (Cause.NETWORK_PLUGIN_DOWN, _CNI)):
            found = [(text, cited) for text, cited in said if pattern.search(text)]
            unread = not ready and not conditions
            if found and (broken or unread or len(found) > 1):
                failure = next(filter(None, (sandbox_failure(text, fields.name(node)) for text, _ in found)), None)
                words = failure.words if failure is not None else clean_line(found[0][0])[:200]
                remedy = failure.remedy if failure is not None else ""
                own, helps = _of_plugin(case, node) if cause is Cause.NETWORK_PLUGIN_DOWN else (None, "")
                if cause is Cause.NETWORK_PLUGIN_DOWN and _UNSET.search(words) and _without_plugin(case):
                    words, remedy = f"{words}; no network plugin runs in this cluster", _INSTALL
                if own is not None:
                    words, remedy = f"{words}; its own pod says: {gist(own.value, 200)}", helps
                sure = 92 if broken else 82 if unread else 70
                yield _Sign(node, cause, sure, words, tuple(c for _, c in found[:4]), remedy)


_SEVERAL = 3
"""Pods that have to do with one node when they reach nobody, or are not reached; or nodes in all."""


def _by_reach(case: Case) -> Iterator[_Sign]:
    """A node that is at one end of every connection that fails, while the others reach each other."""
    places = {fields.name(pod): fields.text(pod, "spec", "nodeName") for pod in case.evidence.of(kinds.POD)}
    at = {fields.text(pod, "status", "podIP"): places[fields.name(pod)] for pod in case.evidence.of(kinds.POD)}
    failed: dict[tuple[str, str], tuple[set[str], Complaint]] = {}
    for workload in case.workloads:
        for said in case.complaints[workload.ref]:
            host = said.address.host
            known = host in at or case.service_at(said.address, workload.namespace) is not None
            if said.at >= LATELY and known:
                ends = {places.get(said.log.pod, ""), at.get(host, "")} - {""}
                failed.setdefault((said.log.pod, host), (ends, said))
    shared = set.intersection(*(ends for ends, _ in failed.values())) if len(failed) >= _SEVERAL else set()
    node = case.find(kinds.NODE, "", next(iter(shared))) if len(shared) == 1 else None
    if node is None or len({pod for pod, _ in failed}) < _SEVERAL or len({*places.values()}) <= _SEVERAL:
        return
    name = fields.name(node)
    told = tuple(citing.of_log(said.log, said.line) for _, said in [*failed.values()][:4])
    words = "its pods and those of other nodes do not reach each other, while all other nodes do"
    remedy = f"Take {name} out of use (kubectl cordon {name}, then delete its pods), and have it replaced or rebooted."
    yield _Sign(node, Cause.NETWORK_PLUGIN_DOWN, 84, words, told, remedy)


_PLUGINS = re.compile(r"flannel|calico|cilium|weave|canal|antrea|kube-router|kindnet|aws-node|ovn", re.IGNORECASE)


_INSTALL = (
    "Install a network plugin (Flannel, Calico, Cilium) for the range that the cluster was made with "
    "(--pod-network-cidr); nodes are ready once it runs."
)


def _without_plugin(case: Case) -> bool:
    """Whether all of the system's pods were read, and none is one's.

    https://kubernetes.io/docs/setup/production-environment/tools/kubeadm/create-cluster-kubeadm/#pod-network
    """
    system = [w for w in case.workloads if w.namespace == "kube-system"]
    there = any(_PLUGINS.search(f"{w.namespace} {w.name} {w.image}") for w in case.workloads)
    return all_read(case.evidence, kinds.POD) and bool(system) and not there


def _of_plugin(case: Case, node: Object) -> tuple[Citation | None, str]:
    """Why the plugin's pod on the node is not well, else one of another node: the cause is mostly the same."""
    sick = [pod for workload, pod in case.sick if _PLUGINS.search(f"{workload.namespace} {workload.name}")]
    sick.sort(key=lambda pod: fields.text(pod, "spec", "nodeName") != fields.name(node))
    return next((own for pod in sick if (own := _own_words(case, pod))[1]), (None, ""))


def _words(case: Case, node: Object) -> Iterator[Object]:
    """Warnings about the node, and about those of its pods that are still waiting to start."""
    if fields.condition(node, "Ready").get("status") != "True":
        yield from case.events(node, "ContainerGCFailed", "ImageGCFailed", "KubeletNotReady")
    for pod in on_node(case, node):
        if pods.phase(pod) == "Pending" and not pods.terminating(pod):
            yield from case.events(pod, "FailedCreatePodSandBox", "FailedKillPod")[:1]


def _by_lease(case: Case) -> Iterator[_Sign]:
    """A kubelet that stopped to renew its lease, before the node controller has noticed."""
    renewed: dict[str, tuple[datetime, Object]] = {}
    for lease in case.evidence.of(kinds.LEASE):
        at = fields.moment(lease, "spec", "renewTime")
        if fields.namespace(lease) == "kube-node-lease" and at is not None:
            renewed[fields.name(lease)] = (at, lease)
    newest = max((at for at, _ in renewed.values()), default=None)
    for node in case.evidence.of(kinds.NODE):
        own = renewed.get(fields.name(node))
        if own is None or newest is None or newest - own[0] < _STALE:
            continue
        # Of a lost node it is not told whether its kubelet, machine or network is gone.
        if fields.condition(node, "Ready").get("status") == "True":
            words = f"its lease was last renewed {int((newest - own[0]).total_seconds())} s before those of other nodes"
            yield _Sign(node, Cause.KUBELET_DOWN, 70, words, (citing.of_object(own[1], "spec.renewTime"),))
