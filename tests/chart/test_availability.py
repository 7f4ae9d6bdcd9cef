"""The chart on several nodes: lost nodes, drains, attached disks, priority quotas and service meshes."""

import json

import pytest
import yaml

from charts.helm import CHART, template
from incident_commander.api.names import ROLES

PRODUCTION = CHART / "examples" / "production.yaml"
NODE_TAINTS = ("node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable")
ON_THE_PATH_OF_A_FIX = ("gateway", "coordinator", "executor", *(f"agent-{role}" for role in ROLES))
EVERY_POD = {
    "prometheus": {"url": "http://prometheus:9090"},
    "console": {"enabled": True},
    "mcp": {"enabled": True, "tls": {"secretName": "tls"}},
    "investigator": {"enabled": True},
    "languageModels": {"models": {"local": {"type": "openai", "model": "m"}}},
    "gitOps": {
        "repositories": [
            {
                "url": "https://github.com/example/apps",
                "provider": "GitHub",
                "namespaces": ["shop"],
                "credentials": "git",
            }
        ]
    },
}
CLAIMS = [
    {"audit": {"volumeClaim": "disk", "sinks": {"log": {"type": "file", "path": "/var/lib/events.jsonl"}}}},
    {"memory": {"volumeClaim": "disk"}},
]


def render(values, *files):
    arguments = [f"--set-json={name}={json.dumps(value)}" for name, value in values.items()]
    return [m for m in yaml.load_all(template(*arguments, values=files), yaml.CSafeLoader) if m]


def index(manifests, kind):
    return {m["metadata"]["name"]: m for m in manifests if m["kind"] == kind}


def list_pods(manifests):
    """Return each manifest that describes a pod, with that pod."""
    owners = [m for m in manifests if m["kind"] in ("Deployment", "Job", "Pod")]
    return [(owner, owner["spec"].get("template", owner)) for owner in owners]


def is_hook(manifest):
    return "helm.sh/hook" in manifest["metadata"].get("annotations", {})


def selects(selector, pod):
    return selector["matchLabels"].items() <= pod["metadata"]["labels"].items()


def find_eviction_delay(pod, taint):
    """Return the seconds of the first toleration that matches a NoExecute taint, which is the one Kubernetes uses."""
    for toleration in pod["spec"].get("tolerations", []):
        if toleration.get("key", taint) == taint and toleration.get("effect", "NoExecute") == "NoExecute":
            return toleration.get("tolerationSeconds")
    return 300


@pytest.fixture(scope="module")
def production():
    return render(EVERY_POD | {"prometheus": {"url": "https://prometheus"}}, PRODUCTION)


class TestLostNode:
    def test_every_pod_leaves_it_after_twenty_seconds(self, production):
        assert {find_eviction_delay(pod, taint) for _, pod in list_pods(production) for taint in NODE_TAINTS} == {20}

    @pytest.mark.parametrize(
        ("toleration", "delays"),
        [
            ({"key": "dedicated", "operator": "Exists"}, [20, 20]),
            ({"operator": "Exists"}, [20, 20]),
            ({"key": NODE_TAINTS[1], "operator": "Exists", "effect": "NoSchedule"}, [20, 20]),
            ({"key": NODE_TAINTS[1], "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 90}, [20, 90]),
            ({"key": NODE_TAINTS[0], "operator": "Exists"}, [None, 20]),
            ({"operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 0}, [0, 0]),
        ],
    )
    def test_only_a_deliberate_toleration_changes_the_delay(self, toleration, delays):
        for _, pod in list_pods(render({"tolerations": [toleration]})):
            assert toleration in pod["spec"]["tolerations"]
            assert [find_eviction_delay(pod, taint) for taint in NODE_TAINTS] == delays

    @pytest.mark.parametrize("name", ON_THE_PATH_OF_A_FIX)
    def test_production_has_a_standby_on_another_node(self, production, name):
        deployments = index(production, "Deployment")
        assert deployments[name]["spec"]["replicas"] == 2
        constraints = deployments[name]["spec"]["template"]["spec"]["topologySpreadConstraints"]
        # Preferences have no effect on nodes without a zone label.
        (required,) = [c for c in constraints if c["whenUnsatisfiable"] == "DoNotSchedule"]
        assert (required["topologyKey"], required["maxSkew"]) == ("kubernetes.io/hostname", 1)
        assert required["nodeTaintsPolicy"] == "Honor", "a cordoned or lost node would leave the replacement Pending"
        for constraint in constraints:
            counted = [n for n, d in deployments.items() if selects(constraint["labelSelector"], d["spec"]["template"])]
            assert counted == [name]
            assert constraint["matchLabelKeys"] == ["pod-template-hash"], "old pods would skew a rollout"

    def test_the_defaults_never_leave_a_pod_pending(self, rendered):
        constraints = [c for _, pod in list_pods(rendered) for c in pod["spec"].get("topologySpreadConstraints", [])]
        assert {c["whenUnsatisfiable"] for c in constraints} == {"ScheduleAnyway"}


class TestDrain:
    def test_each_replicated_component_has_one_budget_of_its_own(self):
        gitops = EVERY_POD["gitOps"] | {"renderer": {"replicas": 2}}
        manifests = render({"gitOps": gitops}, PRODUCTION)
        budgets = index(manifests, "PodDisruptionBudget")
        for name, deployment in index(manifests, "Deployment").items():
            matching = [n for n, b in budgets.items() if selects(b["spec"]["selector"], deployment["spec"]["template"])]
            if name in ("detector", "scanner"):  # One pod each.
                assert matching == []
                continue
            assert matching == [name]
            assert budgets[name]["spec"]["maxUnavailable"] == 1
            assert budgets[name]["spec"]["unhealthyPodEvictionPolicy"] == "AlwaysAllow"


@pytest.mark.parametrize("claim", CLAIMS, ids=["audit", "memory"])
@pytest.mark.parametrize("layout", [{}, {"allInOne": {"enabled": True}}, {"coordinator": {"replicas": 2}}], ids=str)
def test_nothing_waits_for_a_second_pod_to_attach_a_disk(claim, layout):
    manifests = render(claim | layout | {"requireSeparateNodes": True})
    assert "claimName" in str(manifests)
    for deployment in index(manifests, "Deployment").values():
        pod, update = deployment["spec"]["template"], deployment["spec"]["strategy"]["rollingUpdate"]
        if not any("persistentVolumeClaim" in volume for volume in pod["spec"]["volumes"]):
            assert update == {"maxSurge": 1, "maxUnavailable": 0}
            continue
        assert update == {"maxSurge": 0, "maxUnavailable": 1}
        assert not any(selects(b["spec"]["selector"], pod) for b in index(manifests, "PodDisruptionBudget").values())
        assert "DoNotSchedule" not in str(pod)


class TestPriority:
    @pytest.mark.parametrize("name", ["system-cluster-critical", "system-node-critical"])
    def test_a_critical_class_is_used_only_once_its_quota_exists(self, name):
        manifests = render(EVERY_POD | {"priorityClassName": name})
        (quota,) = index(manifests, "ResourceQuota").values()
        scope = {"scopeName": "PriorityClass", "operator": "In", "values": [name]}
        assert quota["spec"]["scopeSelector"] == {"matchExpressions": [scope]}
        for owner, pod in list_pods(manifests):
            assert pod["spec"].get("priorityClassName") == (None if is_hook(owner) else name)

    def test_an_ordinary_class_needs_no_quota_and_covers_hooks(self):
        manifests = render({"priorityClassName": "platform"})
        assert not index(manifests, "ResourceQuota")
        assert {pod["spec"]["priorityClassName"] for _, pod in list_pods(manifests)} == {"platform"}


class TestServiceMesh:
    def test_hooks_and_the_renderer_opt_out_by_default(self, production):
        for owner, pod in list_pods(production):
            opts_out = is_hook(owner) or owner["metadata"]["name"] == "renderer"
            assert (pod["metadata"]["labels"].get("sidecar.istio.io/inject") == "false") is opts_out
            assert (pod["metadata"].get("annotations", {}).get("linkerd.io/inject") == "disabled") is opts_out

    def test_every_pod_gets_labels_and_annotations_but_no_hook_gets_a_sidecar(self):
        labels = {"team": "sre", "sidecar.istio.io/inject": "true"}
        annotations = {"owner": "sre", "linkerd.io/inject": "enabled"}
        for owner, pod in list_pods(render(EVERY_POD | {"podLabels": labels, "podAnnotations": annotations})):
            metadata, opts_out = pod["metadata"], is_hook(owner) or owner["metadata"]["name"] == "renderer"
            assert (metadata["labels"]["team"], metadata["annotations"]["owner"]) == ("sre", "sre")
            injection = metadata["labels"]["sidecar.istio.io/inject"], metadata["annotations"]["linkerd.io/inject"]
            assert injection == (("false", "disabled") if opts_out else ("true", "enabled"))
