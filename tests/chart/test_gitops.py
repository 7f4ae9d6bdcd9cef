"""Forge credentials reach only the executor, and a real API server limits its writes to GitOps resources."""

import contextlib
import json

import pytest
import yaml

from charts.helm import HelmError, template
from incident_commander.api.kinds import Kind
from incident_commander.api.names import ANNOTATION_PAUSES
from tests.controlplane import ApiError, ControlPlane
from tests.functional.installed import MERGE_PATCH, Installed, wait

REPOSITORY = {
    "url": "https://git.example:3000/a/b",
    "provider": "Gitea",
    "namespaces": ["shop"],
    "credentials": "forge",
}
APPLICATION = Kind("argoproj.io", "v1alpha1", "applications", "Application")
RELEASE = Kind("helm.toolkit.fluxcd.io", "v2", "helmreleases", "HelmRelease")
RECORD, NO_RECORD = ({"metadata": {"annotations": {ANNOTATION_PAUSES: value}}} for value in ("[{}]", None))
RUNNING, PAUSE, RESUME, PRUNE = (
    {"spec": {"syncPolicy": {"automated": automated}}}
    for automated in ({}, {"enabled": False}, {"enabled": None}, {"prune": True})
)
SUSPEND = {"spec": {"suspend": True}}
WRITES = [
    (APPLICATION, RUNNING, PAUSE | RECORD, True),
    (APPLICATION, PAUSE | RECORD, RESUME | NO_RECORD, True),
    (APPLICATION, PAUSE, {"metadata": {"annotations": {"argocd.argoproj.io/refresh": "normal"}}}, True),
    (RELEASE, {"spec": {}}, SUSPEND | RECORD, True),
    (APPLICATION, RUNNING, PAUSE, False),
    (APPLICATION, PAUSE, RESUME, False),
    (APPLICATION, PAUSE, RECORD, False),
    (APPLICATION, RUNNING, PRUNE, False),
    (APPLICATION, {"spec": {}} | RECORD, RUNNING, False),
    (APPLICATION, RUNNING, {"spec": {"source": {"path": "other"}}}, False),
    (APPLICATION, RUNNING, {"operation": {"sync": {}}}, False),
    (APPLICATION, RUNNING, {"metadata": {"finalizers": ["example.com/x"]}}, False),
    (RELEASE, SUSPEND, {"spec": {"suspend": None}}, False),
]


def render(*, pause):
    values = json.dumps({"repositories": [REPOSITORY], "pause": pause})
    return [manifest for manifest in yaml.safe_load_all(template("--set-json", f"gitOps={values}")) if manifest]


PAUSE_KINDS = {"ClusterRole", "ClusterRoleBinding", "ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"}


@pytest.fixture(scope="module")
def manifests():
    return render(pause=True)


def test_only_the_executor_gets_credentials_and_egress(manifests):
    assert [m["metadata"]["name"] for m in manifests if "'secretName': 'forge'" in str(m)] == ["executor"]
    (policy,) = (m["spec"] for m in manifests if m["metadata"]["name"] == "forges")
    assert policy["podSelector"]["matchLabels"]["app.kubernetes.io/component"] == "executor"
    assert policy["egress"] == [{"ports": [{"port": 3000, "protocol": "TCP"}]}]


@pytest.mark.parametrize(
    ("flag", "kinds"),
    [
        ("--set=gitOps.pause=false", set()),
        ("--set=preset=observe", set()),
        ("--set=preset=auto", PAUSE_KINDS),
        ("--api-versions=argoproj.io/v1alpha1/Application", PAUSE_KINDS | {"Job"}),
    ],
)
def test_pausing_needs_no_repository_and_only_a_gitops_cluster_gets_the_uninstall_check(flag, kinds):
    objects = filter(None, yaml.load_all(template(flag), yaml.CSafeLoader))
    assert {m["kind"] for m in objects if "gitops" in m["metadata"]["name"]} - {"Runbook"} == kinds


@pytest.mark.apiserver
def test_executor_may_only_refresh_and_manage_its_own_pause(manifests, control_plane_assets):
    with ControlPlane(control_plane_assets) as plane, contextlib.closing(Installed(plane)) as cluster:
        executor = cluster.user("system:serviceaccount:incident-commander:executor")

        def apply(objects):
            assert cluster.kubectl("apply", "-f", "-", stdin=yaml.safe_dump_all(objects)).returncode == 0

        def is_allowed(kind, stored, patch):
            body = kind.body(**stored) | {"metadata": {"generateName": "a-", **stored.get("metadata", {})}}
            try:
                name = plane.request("POST", kind.path("default"), body)["metadata"]["name"]
                executor.request("PATCH", kind.path("default", name), patch, MERGE_PATCH)
            except ApiError as error:
                return False if "denied request" in str(error) and error.status == 403 else str(error)
            return True

        own = [m for m in manifests if "gitops" in m["metadata"]["name"] and m["kind"] not in ("Job", "Runbook")]
        apply([*map(build_crd, (APPLICATION, RELEASE)), *own])
        wait("the policy is not enforced", lambda: is_allowed(RELEASE, {"spec": {}}, SUSPEND) is False, 30)
        assert [is_allowed(*write[:3]) for write in WRITES] == [write[3] for write in WRITES]
        apply([m for m in render(pause=False) if m["metadata"]["name"].startswith("executor-gitops")])
        wait("pausing is still allowed", lambda: is_allowed(*WRITES[0][:3]) is False, 30)
        assert is_allowed(*WRITES[1][:3]) is True


def build_crd(kind):
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": kind.resource},
        "spec": {
            "group": kind.group,
            "scope": "Namespaced",
            "names": {"plural": kind.plural, "kind": kind.kind},
            "versions": [{"name": kind.version, "served": True, "storage": True, "schema": schema}],
        },
    }


@pytest.mark.parametrize(("key", "value"), [("branchPrefix", "refs/heads/"), ("commitMessage", "{ticket}: {title}")])
def test_push_settings_that_the_executor_rejects_fail_the_installation(key, value):
    with pytest.raises(HelmError, match=rf"repositories\[0\].{key}"):
        template("--set-json", f"gitOps.repositories={json.dumps([REPOSITORY | {key: value}])}")
