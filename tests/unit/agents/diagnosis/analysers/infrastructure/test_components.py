"""Components of nodes and of the control plane."""

import pytest

from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._core.ports import Object
from incident_commander._facts.snapshot.evidence import Note
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import (
    ago,
    container,
    crash_looping,
    deployment,
    ended,
    event,
    log,
    meta,
    node,
    pod,
    replica_set,
    running,
    template,
    told,
)
from tests.unit.agents.diagnosis.shop import Shop, shop, tier

SOCKET = (
    'Failed to create pod sandbox: rpc error: code = Unavailable desc = connection error: desc = "transport: Error '
    'while dialing: dial unix /run/containerd/containerd.sock: connect: no such file or directory"'
)


def status(unit: str, state: str, loaded: str = "loaded; enabled; preset: enabled") -> Note:
    lines = (
        f"○ {unit}.service - a service",
        f"     Loaded: loaded (/lib/systemd/system/{unit}.service; {loaded})",
        f"     Active: {state} since Tue 2026-03-03 11:50:00 UTC; 10min ago",
    )
    return Note(f"systemctl.node-b.{unit}", lines)


def waits(made: Shop, who: str) -> None:
    made.pods[who]["status"] |= {
        "phase": "Pending",
        "containerStatuses": [
            {"name": who, "ready": False, "restartCount": 0, "state": {"waiting": {"reason": "ContainerCreating"}}}
        ],
    }
    made.without_endpoints(who)


def test_a_unit_that_stopped_is_the_cause_and_its_node_the_object() -> None:
    for unit, cause in (
        ("kubelet", Cause.KUBELET_DOWN),
        ("containerd", Cause.CONTAINER_RUNTIME_DOWN),
        ("kube-proxy", Cause.KUBE_PROXY_DOWN),
        ("kube-scheduler", Cause.SCHEDULER_DOWN),
        ("etcd", Cause.CONTROL_PLANE_DOWN),
    ):
        found = shop().diagnose(notes=[status(unit, "inactive (dead)")])
        top = found.hypotheses[0]
        assert (top.cause, str(top.object), top.confidence >= 90) == (cause, "Node/node-b", True), told(found)


def test_units_that_run_or_are_not_meant_to_run_are_no_cause() -> None:
    notes = [status("kubelet", "active (running)"), status("docker", "inactive (dead)", "disabled; preset: disabled")]
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in shop().diagnose(notes=notes).hypotheses)


def test_a_kubelet_that_cannot_reach_its_runtime_says_so() -> None:
    made = shop()
    made.nodes = [node("node-a"), node("node-b", ready="False")]
    waits(made, "orders")
    made.more.append(event(made.pods["orders"], "FailedCreatePodSandBox", SOCKET))
    found = made.diagnose()
    top = found.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.CONTAINER_RUNTIME_DOWN, "Node/node-b"), told(found)


def test_a_lost_node_is_lost_whatever_the_reason() -> None:
    made = shop()
    made.nodes = [node("node-a"), node("node-b", ready="Unknown")]
    made.pods["orders"]["status"]["conditions"][1]["status"] = "False"
    made.without_endpoints("orders")
    assert made.diagnose().hypotheses[0].cause is Cause.NODE_NOT_READY


def test_a_lease_that_is_no_longer_renewed_tells_before_the_node_controller_does() -> None:
    made = shop()
    made.more += [lease("node-a", 3), lease("node-b", 90)]
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.KUBELET_DOWN, "Node/node-b")


def lease(name: str, seconds: float) -> Object:
    return {
        "apiVersion": "coordination.k8s.io/v1",
        "kind": "Lease",
        "metadata": {"name": name, "namespace": "kube-node-lease"},
        "spec": {"renewTime": ago(seconds=seconds)},
    }


def ignored(made: Shop) -> None:
    """No node, no condition, no event."""
    made.pods["orders"]["status"] = {"phase": "Pending"}
    made.pods["orders"]["spec"].pop("nodeName")
    made.pods["orders"]["metadata"]["creationTimestamp"] = ago(seconds=120)
    made.without_endpoints("orders")


def test_a_pod_that_nobody_schedules_means_that_the_scheduler_is_down() -> None:
    made = shop()
    ignored(made)
    made.nodes[0]["metadata"]["labels"] = {"node-role.kubernetes.io/control-plane": ""}
    found = made.diagnose()
    top = found.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.SCHEDULER_DOWN, "Node/node-a"), told(found)
    assert top.confidence >= 80


def test_a_scheduler_that_bound_another_pod_since_is_not_down() -> None:
    made = shop()
    ignored(made)
    made.more.append(event(made.pods["web"], "Scheduled", "Successfully assigned", kind="Normal", age=30))
    assert all(h.cause is not Cause.SCHEDULER_DOWN or h.confidence < 50 for h in made.diagnose().hypotheses)


def proxied(made: Shop, *without: str) -> Shop:
    """Five nodes, each with a kube-proxy but for some."""
    made.nodes = [node(f"node-{letter}") for letter in "abcde"]
    owner = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "kube-proxy", "uid": "u-proxy"}}
    for name in (n["metadata"]["name"] for n in made.nodes):
        if name not in without:
            made.more.append(pod({**owner, "spec": {}}, name, nodeName=name))
            made.more[-1]["metadata"] |= {"namespace": "kube-system", "labels": {"k8s-app": "kube-proxy"}}
    return made


def test_a_node_that_alone_has_no_kube_proxy_is_named() -> None:
    found = proxied(shop(), "node-b").diagnose()
    top = found.hypotheses[0]
    assert top.object is not None
    assert (top.cause, top.object.name, top.confidence >= CONFIDENCE_THRESHOLD) == (
        Cause.KUBE_PROXY_DOWN,
        "node-b",
        True,
    ), told(found)


def test_where_several_have_none_that_is_how_the_cluster_is_made() -> None:
    for made in (proxied(shop()), proxied(shop(), "node-b", "node-c")):
        assert all(h.cause is not Cause.KUBE_PROXY_DOWN for h in made.diagnose().hypotheses)


def test_the_node_whose_address_the_pod_networks_of_others_do_not_reach_is_named() -> None:
    made = shop()
    made.nodes = [node("node-a"), node("node-b")]
    made.nodes[0]["metadata"]["annotations"] = {"projectcalico.org/IPv4Address": "172.31.0.13/24"}
    owner = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "calico-node", "uid": "u-calico"}}
    unready = pod({**owner, "spec": {}}, "b", running(ready=False), nodeName="node-b")
    unready["metadata"] |= {"namespace": "kube-system", "labels": {"k8s-app": "calico-node"}}
    said = "Readiness probe failed: calico/node is not ready: BIRD is not ready: BGP not established with 172.31.0.13"
    made.more += [unready, event(unready, "Unhealthy", said)]
    found = next(h for h in made.diagnose().hypotheses if h.cause is Cause.NETWORK_PLUGIN_DOWN)
    assert str(found.object) == "Node/node-a"
    assert "IP_AUTODETECTION_METHOD" in found.facts["remedy"]


def test_the_node_at_one_end_of_every_connection_that_fails_is_named() -> None:
    made = shop()
    made.nodes += [node("node-c"), node("node-d")]
    for n, at in enumerate(("node-c", "node-d")):
        made.add(f"far-{n}", container(f"far-{n}"), 80, on=at)
    for n in range(3):
        made.add(f"lost-{n}", container(f"lost-{n}"), 80, on="node-b")
        line = "ERROR dial tcp: lookup db on 10.96.0.10:53: i/o timeout"
        made.logs.append(log(made.pods[f"lost-{n}"], *[line] * 4, container=f"lost-{n}"))
    found = made.diagnose()
    assert (found.hypotheses[0].cause, str(found.hypotheses[0].object)) == (
        Cause.NETWORK_PLUGIN_DOWN,
        "Node/node-b",
    ), told(found)
    made.logs.append(log(made.pods["far-0"], *[line] * 4, container="far-0"))
    assert all(h.cause is not Cause.NETWORK_PLUGIN_DOWN for h in made.diagnose().hypotheses)


LOOKUP_FAILED = "ERROR GET http://{}:8080/ failed: <urlopen error [Errno -3] Temporary failure in name resolution>"
TIMED_OUT = "ERROR dial tcp {}:8080: i/o timeout"


def diagnose_replicas(line, *clients):
    """Each client is the nodes of its failing pods, and those of its working pods."""
    made = Shop(nodes=[node(f"node-{letter}") for letter in "abc"])
    for name in ("prices", "stock"):
        made.add(name, tier(name, f"registry.example.com/{name}:1", 8080), 8080)
    for number, (failing, working) in enumerate(clients):
        name, replicas = f"client-{number}", len(failing + working)
        spec = tier(name, "registry.example.com/client:1", 80, PRICES="http://prices:8080", STOCK="http://stock:8080")
        client = deployment(name, replicas=replicas, ready=len(working), template=template(name, spec))
        owner = replica_set(client, "6d4b75cb6d", replicas=replicas, ready=len(working))
        made.more += [client, owner]
        for index, letter in enumerate(failing + working):
            is_ready = index >= len(failing)
            made.more.append(pod(owner, f"pod{index}", running(name, ready=is_ready), nodeName=f"node-{letter}"))
            errors = [] if is_ready else [line.format("prices"), line.format("stock")]
            made.logs.append(log(made.more[-1], "INFO listening", *errors * 2, container=name))
    return made.diagnose()


@pytest.mark.parametrize("line", [LOOKUP_FAILED, TIMED_OUT])
def test_the_node_is_named_if_only_its_replicas_cannot_reach_services(line) -> None:
    found = diagnose_replicas(line, ("b", "a"), ("b", "ac"))
    top = found.hypotheses[0]
    assert (str(top.object), top.confidence >= CONFIDENCE_THRESHOLD) == ("Node/node-b", True), told(found)
    assert "network plugin" in top.facts["remedy"]


@pytest.mark.parametrize("line", [LOOKUP_FAILED, TIMED_OUT])
@pytest.mark.parametrize(
    "clients",
    [[("b", "a")], [("b", "a"), ("c", "a")], [("b", "ab"), ("b", "a")], [("ab", ""), ("ab", "")]],
    ids=["one client", "two nodes", "a replica works there", "all replicas"],
)
def test_no_node_is_named_without_that_contrast(line, clients) -> None:
    found = diagnose_replicas(line, *clients)
    assert all(h.cause is not Cause.KUBE_PROXY_DOWN for h in found.hypotheses), told(found)


def test_of_a_node_that_nobody_hears_of_its_network_plugin_says_nothing() -> None:
    made = shop()
    made.nodes[1] = node("node-b", ready="Unknown")
    owner = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "cilium", "uid": "u-cilium"}}
    unready = pod({**owner, "spec": {}}, "b", running(ready=False), nodeName="node-b")
    unready["metadata"] |= {"namespace": "kube-system", "labels": {"k8s-app": "cilium"}}
    made.more.append(unready)
    assert all(h.cause is not Cause.NETWORK_PLUGIN_DOWN for h in made.diagnose().hypotheses)


def test_a_node_with_a_much_older_kernel_than_all_others_is_told() -> None:
    made = shop()
    for one, kernel in zip(made.nodes, ("6.1.0-31-amd64", "3.10.0-1160.el7"), strict=True):
        one["status"]["nodeInfo"] = {"kernelVersion": kernel, "osImage": "CentOS Linux 7"}
    ready = next(c for c in made.nodes[1]["status"]["conditions"] if c["type"] == "Ready")
    ready |= {"status": "False", "reason": "KubeletNotReady", "message": "cni plugin not initialized"}
    found = next(h for h in made.diagnose().hypotheses if h.cause is Cause.NETWORK_PLUGIN_DOWN)
    assert "CentOS Linux 7 with kernel 3.10.0" in found.summary


def test_why_a_network_plugin_does_not_work_its_own_pod_says() -> None:
    made = shop()
    ready = next(c for c in made.nodes[1]["status"]["conditions"] if c["type"] == "Ready")
    ready |= {"status": "False", "reason": "KubeletNotReady", "message": "cni plugin not initialized"}
    made.add("flannel", container("flannel"), 80, on="node-b")
    made.pods["flannel"]["status"]["containerStatuses"] = [crash_looping("flannel")]
    line = (
        "E0303 main.go:286] Failed to check br_netfilter: stat /proc/sys/net/bridge/bridge-nf-call-iptables: no such"
        " file"
    )
    made.logs.append(log(made.pods["flannel"], line, container="flannel", previous=True))
    found = next(h for h in made.diagnose().hypotheses if h.cause is Cause.NETWORK_PLUGIN_DOWN)
    assert "modprobe br_netfilter" in found.facts["remedy"]


def test_a_network_plugin_waits_for_whom_its_agents_ask() -> None:
    made = shop()
    made.add("typha", tier("typha", "registry.example.com/calico/typha:v3", 5473), 5473)
    ready = next(c for c in made.nodes[1]["status"]["conditions"] if c["type"] == "Ready")
    ready |= {"status": "False", "reason": "KubeletNotReady", "message": "cni plugin not initialized"}
    made.pods["typha"]["status"]["containerStatuses"] = [crash_looping("typha", last=ended(137, "OOMKilled", lived=45))]
    made.pods["typha"]["spec"]["containers"][0]["resources"] = {"limits": {"memory": "150Mi"}}
    made.endpoints["typha"] = ()
    own = tier("calico-node", "registry.example.com/calico/node:v3", 9099, TYPHA_ADDR="typha.shop:5473")
    spec = {"template": template("calico-node", own)}
    owner = {"apiVersion": "apps/v1", "kind": "DaemonSet", "spec": spec}
    owner["metadata"] = meta("calico-node") | {"namespace": "kube-system"}
    agent = pod(owner, "b", running("calico-node", ready=False), nodeName="node-b")
    agent["metadata"] |= {"namespace": "kube-system", "labels": {"k8s-app": "calico-node"}}
    said = event(agent, "Unhealthy", "Readiness probe failed: calico/node is not ready: felix is not ready")
    made.more += [owner, agent, said]
    made.logs.append(
        log(agent, *["ERROR dial tcp: connect to typha.shop:5473: connection refused"] * 5, container="calico-node")
    )
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.MEMORY_LIMIT_TOO_LOW, "Deployment/shop/typha")


def test_the_component_fact_is_the_name_of_the_failing_pod() -> None:
    made = shop()
    made.add("etcd", container("etcd"), 2379, on="node-b")
    etcd = made.pods["etcd"]
    etcd["metadata"] |= {"namespace": "kube-system", "labels": {"component": "etcd"}}
    etcd["status"]["containerStatuses"] = [crash_looping("etcd")]
    finding = next(h for h in made.diagnose().hypotheses if h.cause is Cause.CONTROL_PLANE_DOWN)
    assert finding.facts["component"] == etcd["metadata"]["name"]


@pytest.mark.parametrize(
    ("reason", "seconds_ago", "is_down"), [("Unknown", 14, False), ("Unknown", 120, True), ("Error", 14, True)]
)
def test_a_component_that_a_reboot_has_just_stopped_is_not_failing(reason, seconds_ago, is_down):
    made = proxied(shop())
    made.more[-1]["status"]["containerStatuses"] = [
        running("kube-proxy", ready=False) | {"state": ended(255, reason, lived=500, since=seconds_ago)}
    ]
    assert any(h.cause is Cause.KUBE_PROXY_DOWN for h in made.diagnose().hypotheses) is is_down
