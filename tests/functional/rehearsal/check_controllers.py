"""The simulator's controllers and kube-controller-manager stop the same pods (`make test-controllers`).

Each seed draws a workload and a series of releases, scale changes, evictions and pod failures. The test is the kubelet
of both clusters. It changes one thing per workload and round, so that the outcome does not depend on timing.
"""

import os
import random
import time
from collections import Counter, defaultdict

from incident_commander import errors
from incident_commander.api import kinds
from incident_rehearsal._simulator.apiserver import ApiServer
from incident_rehearsal._simulator.clock import VirtualClock
from incident_rehearsal._simulator.controllers.deployments import DeploymentController
from incident_rehearsal._simulator.controllers.disruption import DisruptionController
from incident_rehearsal._simulator.controllers.manager import ControllerManager
from incident_rehearsal._simulator.controllers.replicas import ReplicaSetController
from incident_rehearsal._simulator.controllers.stateful_sets import StatefulSetController
from incident_rehearsal._simulator.eviction import evict
from incident_rehearsal._simulator.objects import copy_json, is_ready, labels_of, name_of
from incident_rehearsal._simulator.patching import merge
from tests.controlplane.server import ApiError, ControlPlane

FIRST_SEED = int(os.environ.get("SEED") or 0)
WORKLOADS, ROUNDS, ROUNDS_PER_CHANGE = 24, 48, 4
QUIET_SECONDS = 0.3
"""Keeps releases over a second apart, which is the resolution of the timestamps that order ReplicaSets."""
MAX_POLLS = 30
CONTROLLERS = "--controllers=deployment,replicaset,statefulset,disruption,serviceaccount"
MERGE = "application/merge-patch+json"


class Simulated:
    def __init__(self):
        self.api = ApiServer(VirtualClock(), random.Random(0))
        self.api.create(kinds.NAMESPACE, None, {"metadata": {"name": "default"}})
        manager = ControllerManager(self.api)
        for controller in (DeploymentController, ReplicaSetController, StatefulSetController, DisruptionController):
            manager.add(controller(self.api))

    def list_objects(self, kind):
        return list(self.api.store.scan(kind))

    def create(self, kind, body):
        self.api.create(kind, "default", copy_json(body))

    def patch(self, kind, name, spec):
        self.api.change(kind, "default", name, lambda old: merge(copy_json(old), {"spec": spec}))

    def set_status(self, pod, status):
        self.api.change_status(kinds.POD, pod, status)

    def remove(self, pod):
        self.api.finish_deletion(kinds.POD, pod)

    def evict(self, pod):
        try:
            evict(self.api, "default", name_of(pod))
        except errors.DisruptionRefused:
            return "refused"
        return "evicted"


class Real:
    def __init__(self, plane):
        self.plane = plane

    def request(self, method, kind, path="", body=None):
        root = "api" if kind.api_version == "v1" else "apis"
        url = f"/{root}/{kind.api_version}/namespaces/default/{kind.resource.partition('.')[0]}/{path}".rstrip("/")
        return self.plane.request(method, url, body, MERGE if method == "PATCH" else "application/json")

    def list_objects(self, kind):
        return self.request("GET", kind)["items"]

    def create(self, kind, body):
        self.request("POST", kind, body=body)

    def patch(self, kind, name, spec):
        self.request("PATCH", kind, name, {"spec": spec})

    def set_status(self, pod, status):
        self.request("PATCH", kinds.POD, f"{name_of(pod)}/status", {"status": status})

    def remove(self, pod):
        self.request("DELETE", kinds.POD, name_of(pod), {"gracePeriodSeconds": 0})

    def evict(self, pod):
        body = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name_of(pod)}}
        try:
            self.request("POST", kinds.POD, f"{name_of(pod)}/eviction", body)
        except ApiError as error:
            if error.status != 429:
                raise
            return "refused"
        return "evicted"


def describe_pod(pod):
    """Return the ordinal, tag and state. Pods of a Deployment with the same tag and state are interchangeable."""
    state = "ready" if is_ready(pod) else "pending" if pod["status"]["phase"] == "Pending" else "failing"
    tag = pod["spec"]["containers"][0]["image"].partition(":")[2]
    ordinal = pod["spec"].get("hostname", "").rpartition("-")[2]
    return ordinal, tag, f"stopping-{state}" if "deletionTimestamp" in pod["metadata"] else state


class Snapshot:
    def __init__(self, cluster):
        self.cluster, self.pods = cluster, defaultdict(list)
        for pod in sorted(cluster.list_objects(kinds.POD), key=describe_pod):
            self.pods[labels_of(pod)["app"]].append(pod)
        self.states = {
            name_of(budget): (
                list(map(describe_pod, self.pods[name_of(budget)])),
                budget["status"]["disruptionsAllowed"],
            )
            for budget in cluster.list_objects(kinds.POD_DISRUPTION_BUDGET)
        }


class Workload:
    def __init__(self, seed, clusters):
        self.name, self.rng = f"seed{seed}", random.Random(seed)
        choose, selector = self.rng.choice, {"matchLabels": {"app": self.name}}
        self.kind = (kinds.DEPLOYMENT, kinds.STATEFUL_SET)[seed % 2]
        if self.kind is kinds.DEPLOYMENT:
            bounds = ((1, 0), (0, 1), ("25%", "25%"), (2, "50%"))
            rolling = [{"rollingUpdate": {"maxSurge": surge, "maxUnavailable": down}} for surge, down in bounds]
            spec = {"strategy": choose([{"type": "Recreate"}, *rolling])}
        else:
            strategy = choose([{"type": "OnDelete"}, *({"rollingUpdate": {"partition": n}} for n in (0, 0, 0, 1))])
            spec = {
                "serviceName": self.name,
                "podManagementPolicy": choose(["Parallel", "OrderedReady"]),
                "updateStrategy": strategy,
            }
        spec["replicas"] = self.rng.randint(1, 4)
        budget = {choose(["minAvailable", "maxUnavailable"]): choose([1, 2, "50%"])}
        self.history = [f"{self.name}: {spec} {budget}"]
        for cluster in clusters:
            for kind, fields in ((self.kind, spec | self.build_release("a")), (kinds.POD_DISRUPTION_BUDGET, budget)):
                cluster.create(kind, {"metadata": {"name": self.name}, "spec": {**fields, "selector": selector}})

    def build_release(self, tag):
        pod = {"nodeName": "node", "containers": [{"name": "app", "image": f"app:{tag}"}]}
        return {"template": {"metadata": {"name": "ignored", "labels": {"app": self.name}}, "spec": pod}}

    def draw_action(self, pods, *, is_change):
        """Return a verb, and a tag, a replica count or the index of a pod."""
        if is_change:
            live = [index for index, (_, _, state) in enumerate(pods) if not state.startswith("stopping")]
            verb = self.rng.choice(
                ["release", "release", "release", "scale", *(["evict", "evict", "fail"] if live else [])]
            )
            return verb, self.rng.choice({"release": ["a", "b", "c", "bad"], "scale": range(6)}.get(verb, live))
        duties = [
            ("remove" if state.startswith("stopping") else "fail" if tag == "bad" else "start", index)
            for index, (_, tag, state) in enumerate(pods)
            if state not in ("ready", "failing")
        ]
        return self.rng.choice(duties or [("wait", 0)])

    def apply(self, snapshot, verb, value):
        cluster, pods = snapshot.cluster, snapshot.pods[self.name]
        if verb == "evict":
            return cluster.evict(pods[value])
        if verb in ("release", "scale"):
            cluster.patch(self.kind, self.name, self.build_release(value) if verb == "release" else {"replicas": value})
        elif verb in ("start", "fail"):
            ready = {"type": "Ready", "status": str(verb == "start"), "lastTransitionTime": "2020-01-01T00:00:00Z"}
            cluster.set_status(pods[value], {"phase": "Running", "conditions": [ready]})
        elif verb == "remove":
            cluster.remove(pods[value])
        return verb


def await_agreement(real, expected, workloads):
    """Return the real cluster's state once it has matched twice in a row, or after the last poll."""
    matches = 0
    for _ in range(MAX_POLLS):
        time.sleep(QUIET_SECONDS)
        actual = Snapshot(real)
        matches = matches + 1 if all(actual.states[w.name] == expected.states[w.name] for w in workloads) else 0
        if matches == 2:
            break
    return actual


def test_the_same_changes_stop_the_same_pods(control_plane_assets):
    flags = [CONTROLLERS, "--kube-api-qps=500", "--kube-api-burst=500"]
    with ControlPlane(control_plane_assets, controller_manager_flags=flags) as plane:
        assert plane.has_controller_manager, f"{control_plane_assets}"
        simulated, real, differences, actions = Simulated(), Real(plane), [], Counter()
        workloads = [Workload(FIRST_SEED + number, (simulated, real)) for number in range(WORKLOADS)]
        for number in range(ROUNDS + 1):
            simulated.api.clock.advance(5)
            expected = Snapshot(simulated)
            actual = await_agreement(real, expected, workloads)
            for workload in list(workloads):
                state, history = expected.states[workload.name], workload.history
                if state != actual.states[workload.name]:
                    differences += [
                        history[0],
                        *history[1:][-4:],
                        f"  simulated {state}",
                        f"  real {actual.states[workload.name]}",
                    ]
                    workloads.remove(workload)
                elif number < ROUNDS:
                    action = workload.draw_action(state[0], is_change=number > 0 and number % ROUNDS_PER_CHANGE == 0)
                    history.append(f"  {state} -> {action}")
                    workload.apply(expected, *action)
                    actions[workload.apply(actual, *action)] += 1
        print(plane.request("GET", "/version")["gitVersion"], dict(actions), *differences, sep="\n")
    assert len(workloads) == WORKLOADS
    assert all(actions[verb] for verb in ("release", "scale", "evicted", "refused", "remove"))
