"""What waits for a controller has its cause in the controller."""

from typing import Any

import pytest

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.topology.controllers import (
    AUTOSCALER,
    CLOUD,
    advise_on_missing_metrics,
    find_controllers,
    find_startup_taint,
)
from incident_commander._core.ports import Object
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import (
    NOW,
    container,
    deployment,
    event,
    evidence,
    log,
    merged,
    node,
    pending,
    pod,
    replica_set,
    template,
)
from tests.unit.agents.diagnosis.shop import shop

UNOPENED = "node.cloudprovider.kubernetes.io/uninitialized"
NO_ROOM = "0/2 nodes are available: 1 Insufficient cpu, 1 node(s) had untolerated taint {" + UNOPENED + ": true}."
UNSIGNED = 'E0303 11:59:00.1       1 node_controller.go:240] error syncing "node-b": api: unable to authenticate (401)'


def tainted(key: str) -> Object:
    return merged(node("node-b"), {"spec": {"taints": [{"key": key, "value": "true", "effect": "NoSchedule"}]}})


def platform(name: str, image: str, *lines: str, replicas: int = 1) -> tuple[list[Object], list[Any]]:
    """A controller with its pod, and what it says."""
    reads = [{"name": "TOKEN", "valueFrom": {"secretKeyRef": {"name": "cloud-account", "key": "token"}}}]
    made = deployment(name, replicas=replicas, template=template(name, container(name, image, env=reads)))
    own = replica_set(made, "5d8f", replicas=replicas, ready=replicas)
    if not replicas:
        return [made, own], []
    runs = pod(own, "aaaaa")
    return [made, own, runs], [log(runs, *lines, container=name)]


def first(*controller: Object, logs: list[Any], nodes: tuple[Object, ...], said: str = NO_ROOM) -> Hypothesis:
    web = deployment(ready=0, replicas=1)
    made = replica_set(web, "6d4b75cb6d", replicas=1, ready=0)
    waits = pending(made, "abcde", said)
    held = evidence(None, web, made, waits, event(waits, "FailedScheduling", said), *nodes, *controller, logs=logs)
    return diagnose(held, None, NOW).hypotheses[0]


def test_new_nodes_stay_empty_because_who_opens_them_cannot_sign_in() -> None:
    objects, logs = platform("acme-cloud-controller-manager", "acme/ccm:1", *[UNSIGNED] * 4)
    top = first(*objects, logs=logs, nodes=(node(), tainted(UNOPENED)))
    assert (top.cause, top.object and top.object.name) == (Cause.APPLICATION_ERROR, "acme-cloud-controller-manager")
    assert "Secret cloud-account" in top.facts["remedy"]


def test_who_opens_them_is_switched_off() -> None:
    objects, logs = platform("acme-cloud-controller-manager", "acme/ccm:1", replicas=0)
    top = first(*objects, logs=logs, nodes=(node(), tainted(UNOPENED)))
    assert (top.cause, top.object and top.object.name) == (Cause.SCALED_TO_ZERO, "acme-cloud-controller-manager")


def test_no_node_is_added_because_the_autoscaler_may_not() -> None:
    said = (
        "E0303 11:59:00.1       1 aws_manager.go:265] AccessDenied: not authorized to perform: autoscaling:DescribeTags"
    )
    objects, logs = platform(
        "cluster-autoscaler", "registry.k8s.io/autoscaling/cluster-autoscaler:v1.33.0", *[said] * 3
    )
    top = first(*objects, logs=logs, nodes=(node(),), said="0/1 nodes are available: 1 Insufficient cpu.")
    assert (top.cause, top.object and top.object.name) == (Cause.APPLICATION_ERROR, "cluster-autoscaler")
    assert "Grant autoscaling:DescribeTags" in top.facts["remedy"]


@pytest.mark.parametrize("said", ["I0303 11:59:00.1       1 main.go:1] up", UNSIGNED.replace("E0", "I0")])
def test_one_that_complains_of_nothing_is_left_alone(said: str) -> None:
    objects, logs = platform("acme-cloud-controller-manager", "acme/ccm:1", *[said] * 4)
    assert first(*objects, logs=logs, nodes=(node(), tainted(UNOPENED))).cause is Cause.UNSCHEDULABLE_TAINT


@pytest.mark.parametrize(
    ("servers", "advice"),
    [([], "Install a metrics API provider"), (platform("metrics-server", "metrics-server:1")[0], "cannot reach")],
)
def test_an_autoscaler_without_figures_is_told_who_should_serve_them(servers: list[Object], advice: str) -> None:
    made = shop()
    made.more += servers
    said = (
        "failed to get cpu utilization: unable to get metrics for resource cpu: unable to fetch metrics from resource "
        "metrics API: the server could not find the requested resource (get pods.metrics.k8s.io)"
    )
    assert advice in advise_on_missing_metrics(Case(made.evidence(), None, NOW), said)[0]


def test_nobody_waits_for_one_that_complains() -> None:
    made = shop()
    objects, made.logs = platform("acme-cloud-controller-manager", "acme/ccm:1", *[UNSIGNED] * 4)
    made.more += objects
    assert all(one.cause is not Cause.APPLICATION_ERROR for one in made.diagnose().hypotheses)


@pytest.mark.parametrize(
    ("key", "name", "image"),
    [
        ("ebs.csi.aws.com", "ebs-csi-controller", "public.ecr.aws/ebs-csi-driver/aws-ebs-csi-driver:v1.40"),
        ("csi.hetzner.cloud", "hcloud-csi-controller", "docker.io/hetznercloud/hcloud-csi-driver:v2.9"),
        ("rancher.io/local-path", "local-path-provisioner", "rancher/local-path-provisioner:v0.0.31"),
        ("node.cilium.io/agent-not-ready", "cilium", "quay.io/cilium/cilium:v1.17"),
        (CLOUD, "openstack-cloud-controller-manager", "registry.k8s.io/provider-os/occm:v1"),
        (AUTOSCALER, "karpenter", "public.ecr.aws/karpenter/controller:1.3"),
    ],
)
def test_who_is_responsible_has_the_name_of_what_is_waited_for(key: str, name: str, image: str) -> None:
    made = shop()
    made.more += [*platform(name, image)[0], *platform("hcloud-tools", "hetznercloud/cli:1")[0]]
    assert [one.name for one in find_controllers(Case(made.evidence(), None, NOW), key)] == [name]


def test_taints_that_stay_are_no_wait() -> None:
    assert (
        find_startup_taint(tainted("node-role.kubernetes.io/control-plane"))
        == find_startup_taint(tainted("dedicated"))
        == ""
    )
    assert find_startup_taint(tainted("node.kubernetes.io/not-ready")) == ""
    assert find_startup_taint(tainted(UNOPENED)) == UNOPENED
    assert find_startup_taint(tainted("ebs.csi.aws.com/agent-not-ready")) == "ebs.csi.aws.com/agent-not-ready"


def test_a_controller_that_only_refuses_what_somebody_asks_for_is_not_the_one_to_mend() -> None:
    made = shop()
    asked = made.services["web"]
    asked["spec"]["type"] = "LoadBalancer"
    made.add("controller", container("controller", "quay.io/metallb/controller:v0.15"), 7472)
    said = 'ERROR "IP allocation failed": can\'t change sharing key for "shop/web", address also in use by lab/demo'
    made.logs.append(log(made.pods["controller"], *[said] * 5, container="controller"))
    top = made.diagnose().hypotheses[0]
    assert str(top.object) == "Service/shop/web"
