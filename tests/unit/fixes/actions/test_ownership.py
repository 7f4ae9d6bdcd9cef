"""Who else keeps an object as it is."""

import pytest

from incident_commander._fixes.actions.ownership import OwnershipKind, get_ownership
from tests.unit.fixes.actions.workloads import owned_by, pod, workload


@pytest.mark.parametrize(
    ("labels", "annotations", "kind", "owner"),
    [
        ({}, {}, OwnershipKind.NONE, ""),
        ({}, {"configmanagement.gke.io/managed": "enabled"}, OwnershipKind.GITOPS, "Config Sync"),
        ({}, {"configmanagement.gke.io/managed": "disabled"}, OwnershipKind.NONE, ""),
        ({"addonmanager.kubernetes.io/mode": "Reconcile"}, {}, OwnershipKind.CONTROLLER, "kube-addon-manager"),
        ({"addonmanager.kubernetes.io/mode": "EnsureExists"}, {}, OwnershipKind.NONE, ""),
        ({"app.kubernetes.io/instance": "shop"}, {}, OwnershipKind.NONE, ""),
        (
            {"app.kubernetes.io/instance": "shop"},
            {"argocd.argoproj.io/sync-wave": "1"},
            OwnershipKind.GITOPS,
            "Argo CD application shop",
        ),
        (
            {},
            {"argocd.argoproj.io/tracking-id": "shop:apps/Deployment:shop/web"},
            OwnershipKind.GITOPS,
            "Argo CD application shop",
        ),
        ({"argocd.argoproj.io/instance": "shop"}, {}, OwnershipKind.GITOPS, "Argo CD application shop"),
        (
            {"kustomize.toolkit.fluxcd.io/name": "apps", "kustomize.toolkit.fluxcd.io/namespace": "flux-system"},
            {},
            OwnershipKind.GITOPS,
            "Flux Kustomization flux-system/apps",
        ),
        (
            {"kustomize.toolkit.fluxcd.io/name": "apps"},
            {"kustomize.toolkit.fluxcd.io/reconcile": "disabled"},
            OwnershipKind.NONE,
            "",
        ),
        (
            {"helm.toolkit.fluxcd.io/name": "web"},
            {"meta.helm.sh/release-name": "web"},
            OwnershipKind.GITOPS,
            "Flux HelmRelease web",
        ),
        ({}, {"meta.helm.sh/release-name": "web"}, OwnershipKind.HELM, "Helm release web"),
    ],
)
def test_labels_and_annotations_tell(
    labels: dict[str, str], annotations: dict[str, str], kind: OwnershipKind, owner: str
) -> None:
    found = get_ownership(workload(labels=labels, annotations=annotations))
    assert (found.kind, str(found)) == (kind, owner)
    assert found.reverts is (kind in (OwnershipKind.GITOPS, OwnershipKind.CONTROLLER))


def test_a_workload_that_another_controller_made_would_be_reverted() -> None:
    maker = {"apiVersion": "argoproj.io/v1alpha1", "kind": "Rollout", "metadata": {"name": "web", "uid": "u"}}
    found = get_ownership(workload(ownerReferences=owned_by(maker)))
    assert (found.kind, str(found), found.reverts) == (OwnershipKind.CONTROLLER, "Rollout web", True)


def test_a_pod_is_its_controllers_business() -> None:
    target = pod("web-0", workload("StatefulSet"))
    target["metadata"]["annotations"] = {"argocd.argoproj.io/tracking-id": "shop:/Pod:shop/web-0"}
    assert get_ownership(target).kind is OwnershipKind.NONE


@pytest.mark.parametrize(
    ("kind", "api_version", "owner", "reverts"),
    [
        ("Deployment", "kafka.strimzi.io/v1beta2", "Kafka", True),
        ("ConfigMap", "operators.coreos.com/v1alpha1", "ClusterServiceVersion", True),
        ("Pod", "kafka.strimzi.io/v1beta2", "Kafka", False),
        ("ConfigMap", "apps/v1", "Deployment", False),
    ],
)
def test_a_custom_resource_reconciles_without_a_controller_reference(kind, api_version, owner, reverts):
    reference = {"apiVersion": api_version, "kind": owner, "name": "main", "controller": False}
    assert get_ownership({"kind": kind, "metadata": {"ownerReferences": [reference]}}).reverts is reverts
