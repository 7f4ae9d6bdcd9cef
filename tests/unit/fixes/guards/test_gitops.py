"""What would be reverted is proposed, not patched."""

from dataclasses import replace

from incident_commander._fixes.guards.gitops import check_gitops
from incident_commander.api.gitops import Delivery
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import GitOps
from tests.unit.fixes.actions.workloads import owned_by, workload
from tests.unit.fixes.guards.scene import pod_scene, policy, scene

ARGO = {"argocd.argoproj.io/tracking-id": "shop:apps/Deployment:shop/web"}
PATCH = policy(gitOps="Patch")


def build_rollback(**plan):
    given = scene(target=workload(annotations=ARGO))
    step = given.step.model_copy(update={"action": ActionName.ROLLBACK_ROLLOUT})
    return replace(given, step=step, plan=given.plan.model_copy(update=plan))


def test_a_restart_causes_no_drift() -> None:
    assert check_gitops(scene(target=workload(annotations=ARGO))).reason == "NoDrift"


def test_each_delivery_needs_a_policy_that_allows_it() -> None:
    allowed = {
        (delivery, mode)
        for delivery in Delivery
        for mode in GitOps
        if check_gitops(replace(build_rollback(delivery=delivery), policy=policy(gitOps=mode))).allowed
    }
    assert allowed == {("PullRequest", "PullRequest"), ("PullRequest", "Mitigate"), ("Mitigate", "Mitigate")}


def test_a_gitops_target_is_not_patched_unless_the_policy_says_so() -> None:
    given = build_rollback()
    verdict = check_gitops(given)
    assert (verdict.allowed, verdict.reason) == (False, "OwnedByGitOps")
    assert "Argo CD application shop" in verdict.message
    assert check_gitops(replace(given, policy=PATCH)).allowed
    assert not check_gitops(replace(given, policy=None)).allowed


def test_a_target_that_a_controller_made_is_not_patched() -> None:
    maker = {"apiVersion": "argoproj.io/v1alpha1", "kind": "Rollout", "metadata": {"name": "web", "uid": "u"}}
    assert check_gitops(scene(target=workload(ownerReferences=owned_by(maker)))).reason == "OwnedByGitOps"


def test_helm_and_pods_are_patched() -> None:
    assert check_gitops(scene(target=workload(annotations={"meta.helm.sh/release-name": "web"}))).allowed
    assert check_gitops(pod_scene()).allowed


def test_a_proposal_is_never_carried_out() -> None:
    given = scene(policy=PATCH)
    proposal = given.plan.model_copy(update={"proposal_only": True, "proposal_reason": "kept by Flux"})
    verdict = check_gitops(replace(given, plan=proposal))
    assert verdict.reason == "ProposalOnly"
    assert "kept by Flux" in verdict.message
