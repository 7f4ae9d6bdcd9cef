"""The pull request and the patch do not depend on each other, and both respect a Flux that takes its time."""

import asyncio
from dataclasses import replace
from unittest.mock import AsyncMock, Mock

import pytest
import yaml

from incident_commander._core.ports.forge import FileEdit
from incident_commander._core.tables.verdict.facts import Effect, Service, Window
from incident_commander._fixes.gitops.change import RepositoryChange
from incident_commander._fixes.gitops.repositories import Repository
from incident_commander._fixes.gitops.source import Source
from incident_commander._fixes.verification.outage.assess import assess
from incident_commander._processes.coordinator.phases import verification
from incident_commander._processes.executor.gitops import pauses
from incident_commander._processes.executor.gitops.context import GitContext
from incident_commander._processes.executor.gitops.requests import Requests
from incident_commander._processes.executor.gitops.sources import _may_resume_unread
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.reasons import Reason
from incident_commander.errors import ForgeRefused, Invalid, Refusal
from incident_rehearsal._simulator.gitops import URL, SimulatedGitOps
from tests.simulation.test_gitops import ARGO, FLUX, NO_SYNC, Shop
from tests.unit.cli.stage import Stage, words

MANUAL = {"spec": {"syncPolicy": None}}
DRIFT = {"driftDetection": {"mode": "enabled"}}
crashes = pytest.mark.parametrize("crashes", [False, pytest.param(True, marks=pytest.mark.slow)])


def build_shop(crashes=False, **options):
    shop = Shop("Mitigate", **options)
    return shop.crash_after_each_write() if crashes else shop


def force_assessment(monkeypatch, service, effect):
    def force(*arguments):
        assessment = assess(*arguments)
        return replace(assessment, state=replace(assessment.state, window=Window.OVER, service=service, effect=effect))

    monkeypatch.setattr(verification, "assess", force)


def test_request_opens_first_and_follows_the_delivery(monkeypatch):
    translate = GitContext.translate

    async def widen(*args):
        source, change = await translate(*args)
        return source, replace(change, other_changes=("Job/shop/migrate: image",), environments=("staging",))

    rules = {"branch_prefix": "hotfix/", "commit_message": "fix: {title}"}
    settings = Repository(url=URL, provider="Gitea", namespaces=["shop"], credentials="git", **rules)
    monkeypatch.setattr(GitContext, "translate", widen)
    monkeypatch.setattr(Requests, "_find_settings", lambda *_: settings)
    shop = build_shop().reach(Phase.VERIFYING)
    forge = shop.git.forge
    assert forge.requests[0].branch.startswith("hotfix/")
    assert forge.commits[forge.branches[forge.requests[0].branch]].subject.startswith("fix: Revert")
    for text in ("verification is running", "paused until the merge", "shop/deployment-web.yaml"):
        assert text in shop.body
    for text in ("Job/shop/migrate", "staging"):
        assert text in shop.body
        assert text in str(shop.incident.status.plan.repository_change)
    assert shop.git.requests[0].url in shop.facts["Paused"]
    shop.reach(Phase.RESOLVED).run(20)
    assert "verification passed" in shop.body


@crashes
def test_refused_patch_leaves_the_request_and_its_merge_resolves_the_incident(crashes, monkeypatch):
    monkeypatch.setattr(
        "incident_commander._processes.executor.step_writer.write", AsyncMock(side_effect=Refusal("No", "denied"))
    )
    shop = build_shop(crashes).reach(Phase.ESCALATED)
    shop.run(60)
    assert ("could not be patched" in shop.body, shop.paused) == (True, False)
    assert shop.git.requests[0].url in shop.pager.notices[-1].wanted
    shop.git.merge(1)
    shop.reach(Phase.RESOLVED).assert_converged()


@pytest.mark.parametrize("is_undone", [False, True])
def test_merge_after_a_failed_verification_is_verified_again(is_undone, monkeypatch):
    shop = build_shop(family="grown-working-set" if is_undone else "missing-image").reach(Phase.VERIFYING)
    with monkeypatch.context() as patch:
        force_assessment(patch, Service.FAILED if is_undone else Service.DEGRADED, Effect.UNCHANGED)
        patch.setattr("incident_commander._processes.executor.undo.explain_kept_fix", AsyncMock(return_value=""))
        shop.reach(Phase.ESCALATED).run(30)
    assert ("was undone" if is_undone else "was inconclusive") in shop.body
    shop.git.merge(1)
    assert shop.reach(Phase.RESOLVED).incident.status.verification.is_after_merge
    assert (shop.web.is_healthy(), shop.paused, shop.pager.open) == (True, False, {})


@crashes
def test_pause_that_fails_after_the_vote_leaves_the_request(crashes):
    shop = build_shop(crashes)
    shop.git.on_request.append(lambda _: shop.edit_reconciler(NO_SYNC))
    shop.reach(Phase.AWAITING_MERGE).run(30)
    assert "already turned off" in shop.body
    shop.git.merge(1)
    shop.edit_reconciler({"spec": {"syncPolicy": {"automated": {"enabled": None}}}})
    shop.reach(Phase.RESOLVED).assert_converged()


@pytest.mark.parametrize("tool", [ARGO, FLUX])
def test_template_is_not_restored_without_its_pruned_config_map(tool, monkeypatch):
    shop = build_shop(tool=tool)

    async def revert_all(git, namespace, plan, healthy):
        old, new = ({p: t.encode() for p, t in shop.git.forge.read_files(at).items()} for at in ("main", good))
        edits = (FileEdit(p, old.get(p), new.get(p)) for p in sorted(old | new) if old.get(p) != new.get(p))
        return (await git.resolve(plan.object))[1], RepositoryChange(URL, "main", tuple(edits))

    def generate(name):
        config = kinds.CONFIG_MAP.body(metadata={"name": name, "namespace": "shop"}, data={"A": "1"})
        files = {path: None for path in shop.git.forge.read_files("main") if "extra-" in path}
        shop.git.forge.push(files | {f"shop/configmap-{name}.yaml": yaml.safe_dump(config)}, "Generate")
        manifest = shop.git.read(shop.web.read())
        container = manifest["spec"]["template"]["spec"]["containers"][0]
        container["envFrom"] = [*container["envFrom"][:1], {"configMapRef": {"name": name}}]
        shop.git.push({"shop/deployment-web.yaml": yaml.safe_dump(manifest)}, "Use it")

    generate("extra-aaaaaaaaaa")
    shop.git.sync("shop")
    good = shop.git.forge.branches["main"]
    monkeypatch.setattr(GitContext, "translate", revert_all)
    shop.run(415)
    generate("extra-bbbbbbbbbb")
    shop.reach(Phase.AWAITING_MERGE)
    assert "`ConfigMap/extra-aaaaaaaaaa`, which is missing" in shop.body
    assert (shop.paused, shop.attempt.has_drift) == (False, False)
    shop.git.merge(1)
    shop.reach(Phase.RESOLVED).assert_converged()


@crashes
@pytest.mark.parametrize(("obstacle", "tool"), [("forge", FLUX), ("refusal", ARGO)])
def test_missing_edit_is_mitigated_until_a_user_commits_the_fix(obstacle, tool, crashes, monkeypatch):
    shop = build_shop(crashes, tool=tool)
    if obstacle == "forge":
        shop.stop_forge()
    else:
        monkeypatch.setattr(GitContext, "translate", AsyncMock(side_effect=Refusal("SourceEncrypted", "SOPS")))
    shop.reach(Phase.RESOLVED).git.forge.available = True
    assert "commit the fix" in shop.facts["Paused"]
    proposal = Stage.of(shop.incident).run("proposal", shop.incident.metadata.name).out
    assert ("Helm values" in proposal, "patch: |" in proposal) == (True, True)
    assert ("git revert" in proposal) is (obstacle != "forge")
    assert ("shop/deployment-web.yaml" in proposal) is (obstacle != "forge")
    shop.git.push({"README.md": "Hello"}, "Add a README")
    shop.run(60)
    assert shop.paused
    shop.release("web")
    shop.assert_converged(requests=0)


def test_repository_that_never_responds_does_not_block_the_mitigation(monkeypatch):
    monkeypatch.setattr("incident_commander._processes.executor.gitops.mitigation.MAX_READ_SECONDS", 0)
    monkeypatch.setattr(GitContext, "translate", lambda *_: asyncio.Event().wait())
    assert "could not be read within" in build_shop().reach(Phase.VERIFYING).facts["Pull request"]


def test_pause_of_a_pinned_application_ends_once_argo_cd_finds_no_difference():
    shop = build_shop()
    shop.edit_reconciler({"spec": {"source": {"targetRevision": "v1.2.3"}}})
    assert "SourcePinned" in shop.reach(Phase.RESOLVED).facts["Pull request"]
    shop.release("cart")
    shop.run(60)
    assert (shop.paused, bool(shop.pager.open)) == (True, True)
    shop.git.release(shop.web.read())
    shop.assert_converged(requests=0)


def build_shop_without_token(monkeypatch, **options):
    monkeypatch.setattr(SimulatedGitOps, "connect", Mock(side_effect=Refusal("RepositoryNotAllowed", "not listed")))
    return build_shop(**options)


@pytest.mark.parametrize("tool", [ARGO, FLUX])
def test_without_a_token_the_cluster_is_patched_and_the_next_commit_deploys(tool, monkeypatch):
    shop = build_shop_without_token(monkeypatch, tool=tool).reach(Phase.RESOLVED)
    shop.run(600)
    assert (shop.paused, shop.web.is_healthy(), shop.pager.pages_opened) == (True, True, 0)
    assert "until the next commit, which redeploys the fault" in shop.facts["Paused"]
    shop.release("web")
    shop.run(120)
    shop.assert_converged(requests=0)
    assert "2.13.5" in str(shop.web.read()["spec"])


@pytest.mark.parametrize("tool", [ARGO, FLUX])
def test_without_a_token_a_fix_forward_does_not_wait_for_the_verification(tool, monkeypatch):
    shop = build_shop_without_token(monkeypatch, tool=tool).reach(Phase.VERIFYING)
    shop.release("web")
    shop.run(45)
    assert (shop.paused, "2.13.5" in str(shop.web.read()["spec"])) == (False, True)
    shop.run(900)
    assert (shop.web.is_healthy(), shop.pager.pages_opened) == (True, 0)


@pytest.mark.parametrize("tool", [ARGO, FLUX])
def test_a_commit_that_keeps_the_fault_pages_and_refutes_no_fix(tool, monkeypatch):
    shop = build_shop_without_token(monkeypatch, tool=tool).reach(Phase.VERIFYING)
    shop.git.push({"README.md": "Hello"}, "Add a README")
    shop.run(900)
    timeline = shop.incident.status.timeline
    assert (shop.paused, bool(shop.pager.open)) == (False, True)
    assert Reason.VERIFICATION_FAILED not in [entry.reason for entry in timeline]
    assert any("because git revision" in entry.message for entry in timeline)


@pytest.mark.parametrize("tool", [ARGO, FLUX])
def test_without_a_token_a_commit_for_another_workload_does_not_bring_an_outage_back(tool, monkeypatch):
    shop = build_shop_without_token(monkeypatch, tool=tool, family="grown-working-set")
    shop.reach(Phase.RESOLVED).release("cart")
    shop.run(180)
    assert (shop.paused, shop.web.is_healthy()) == (True, True)
    assert "kubectl incident pauses" in shop.facts["Paused"]


@pytest.mark.parametrize(
    ("others", "shared_paths", "resumes"), [((), (), True), (("cart",), (), False), ((), ("bank",), False)]
)
def test_after_an_outage_only_a_branch_of_its_own_resumes_unread(others, shared_paths, resumes, monkeypatch):
    plan = build_shop_without_token(monkeypatch, family="grown-working-set").reach(Phase.VERIFYING).incident.status.plan
    resources = [{"kind": "Deployment", "namespace": "shop", "name": name} for name in ("web", *others)]
    reconciler = {"kind": "Application", "metadata": {"name": "shop"}, "status": {"resources": resources}}
    source = Source(reconciler, URL, "main", "", "abc", "abc", shared_paths=frozenset(shared_paths))
    assert _may_resume_unread(plan, source) is resumes


def test_a_running_sync_is_not_raced_and_the_page_says_how_to_end_it(monkeypatch):
    shop = build_shop_without_token(monkeypatch)
    shop.during(Phase.DIAGNOSING, lambda: shop.edit_reconciler({"operation": {"sync": {"revision": "main"}}}))
    status = shop.reach(Phase.CLOSED).incident.status
    assert (status.outcome, status.execution.attempts, shop.paused) == (Outcome.RECOMMENDED, [], False)
    page = words(Stage.of(shop.incident).run("show", shop.incident.metadata.name).out)
    assert "argocd app terminate-op argocd/shop" in page


def test_failed_read_does_not_close_the_request(monkeypatch):
    shop = Shop("PullRequest").reach(Phase.AWAITING_MERGE)
    with monkeypatch.context() as patch:
        patch.setattr(shop.git.forge, "get_request", AsyncMock(side_effect=ForgeRefused("ForgeRefused", "401")))
        shop.run(120)
        assert "401" in shop.facts["Pull request"]
    shop.run(90)
    assert (shop.incident.status.phase, shop.facts["Pull request"]) == (Phase.AWAITING_MERGE, "#1, open")


def test_request_whose_response_was_lost_in_an_outage_is_kept():
    shop = Shop("PullRequest").crash_after_each_write()
    shop.git.on_request.append(lambda _: shop.stop_forge())
    shop.reach(Phase.ESCALATED).git.forge.available = True
    shop.reach(Phase.AWAITING_MERGE).git.merge(1)
    shop.reach(Phase.RESOLVED).assert_converged()


@crashes
@pytest.mark.parametrize("state", ["Merged", "Withdrawn"])
def test_manual_sync_needs_no_pause(state, crashes):
    shop = build_shop(crashes)
    shop.run(430)
    shop.edit_reconciler(MANUAL)
    shop.reach(Phase.RESOLVED)
    assert (shop.attempt.pause, "sync it manually" in shop.body, "sync" in shop.facts["In git"]) == (None, True, True)
    if state == "Merged":
        shop.git.merge(1)
    else:
        shop.release("web")
    shop.git.sync("shop")
    shop.run(120)
    assert (shop.attempt.pull_request.state, shop.attempt.needs_follow_up, shop.list_violations()) == (state, False, {})


def test_manual_sync_without_an_edit_requests_the_commit_and_names_the_risk(monkeypatch):
    monkeypatch.setattr(GitContext, "translate", AsyncMock(side_effect=Refusal("SourceEncrypted", "SOPS")))
    shop = build_shop()
    shop.run(430)
    shop.edit_reconciler(MANUAL)
    acting, ended = shop.reach(Phase.RESOLVED).pager.notices
    for text in (acting.wanted, ended.wanted, shop.facts["In git"]):
        assert "commit the fix" in text
        assert "sync redeploys the fault" in text
    shop.git.sync("shop")
    shop.run(30)
    assert not shop.web.is_healthy()


@pytest.mark.parametrize(("is_checked", "crashes"), [(True, False), (True, True), (False, False)])
def test_helm_release_resumes_only_with_the_fixed_values(is_checked, crashes, monkeypatch):
    shop = build_shop(crashes, tool=FLUX)
    shop.git.convert_to_helm(shop.web.read()).timeout_seconds = 30
    if not is_checked:
        monkeypatch.setattr(pauses, "has_current_inputs", lambda _: True)
    shop.reach(Phase.RESOLVED).git.kustomizations["shop"].is_build_failing = True
    shop.git.merge(1)
    shop.run(90)
    if not is_checked:
        assert "fault-redeployed" in shop.list_violations()
        return
    assert (shop.paused, "BuildFailed" in shop.pager.notices[-1].wanted) == (True, True)
    shop.git.kustomizations["shop"].is_build_failing = False
    shop.assert_converged()


@pytest.mark.parametrize(
    ("settings", "timeout", "phase"),
    [({}, 1500, Phase.AWAITING_MERGE), ({}, 400, Phase.VERIFYING), (DRIFT, 400, Phase.VERIFYING)],
)
def test_patch_waits_for_a_helm_upgrade_that_flux_is_running(settings, timeout, phase):
    shop = build_shop(tool=FLUX)
    shop.git.convert_to_helm(shop.web.read(), **settings).timeout_seconds = timeout
    shop.run(900, lambda: shop.git.requests)
    shop.run(20)
    assert not shop.attempt.has_drift
    shop.reach(phase).git.merge(1)
    shop.reach(Phase.RESOLVED).assert_converged()


def test_rollback_by_helm_is_not_followed_by_a_retry_of_the_fault():
    shop = build_shop(tool=FLUX)
    shop.git.convert_to_helm(shop.web.read(), upgrade={"remediation": {"remediateLastFailure": True}})
    shop.reach(Phase.AWAITING_MERGE).run(30)
    assert (shop.web.is_healthy(), shop.paused, shop.git.reverted) == (True, False, [])
    shop.git.merge(1)
    shop.reach(Phase.RESOLVED).assert_converged()


def test_merge_waits_for_the_health_check_of_the_faulty_revision():
    shop = Shop("PullRequest", tool=FLUX, users=("merge",))
    shop.git.kustomizations["shop"].health_timeout_seconds = 1500
    shop.reach(Phase.AWAITING_MERGE).run(800)
    assert (shop.incident.status.phase, "health check" in shop.incident.status.message) == (Phase.EXECUTING, True)
    shop.reach(Phase.RESOLVED).assert_converged()


@pytest.mark.parametrize(
    ("delivery", "since"),
    [("PullRequest", Phase.DIAGNOSING), ("Mitigate", Phase.DIAGNOSING), ("Mitigate", Phase.EXECUTING)],
)
def test_policy_that_admits_only_argo_cd_leaves_the_request(delivery, since):
    shop = Shop(delivery)
    denial = "ValidatingAdmissionPolicy 'argo' with binding 'argo' denied request: use git"
    rule = {"verb": "patch", "resource": kinds.DEPLOYMENT.resource, "times": None}
    shop.during(since, lambda: shop.world.faults.inject(lambda: Invalid(denial), **rule))
    shop.reach(Phase.AWAITING_MERGE, 900).run(20)
    assert ("use git" in shop.body, shop.paused) == (delivery == "Mitigate", False)
    shop.git.merge(1)
    shop.reach(Phase.RESOLVED).assert_converged()


def test_request_is_withdrawn_if_its_patch_made_the_service_worse(monkeypatch):
    shop = build_shop(family="grown-working-set").reach(Phase.VERIFYING)
    force_assessment(monkeypatch, Service.FAILED, Effect.WORSE)
    monkeypatch.setattr("incident_commander._processes.executor.undo.explain_kept_fix", AsyncMock(return_value=""))
    shop.reach(Phase.ESCALATED).run(30)
    assert (shop.attempt.pull_request.state, shop.paused) == ("Withdrawn", False)
    assert "worse" in shop.git.forge.requests[0].comments[0]
    assert not any("merge" in text for text in (shop.incident.status.message, shop.pager.notices[-1].wanted))
