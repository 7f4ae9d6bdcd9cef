"""One deployment is one suspect and one request, whichever of its application's workloads fail."""

import pytest

from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import DEFAULT_ACTIONS
from incident_rehearsal._simulator.behaviour import Exit
from tests.simulation.chart_shop import APPLY, ARGO_CD, HELM, ChartShop, set_tag, stamp

GOOD, BAD = {"MODE": "session"}, {"MODE": "statement"}
CRASH = {"exit_after": 1.0, "exit": Exit(1, ("panic: nil map",))}
ERRORS = {"error_ratio": 1.0}
HANG = {"ready_after": 1e9, "start_lines": ("ERROR cannot parse the configuration",)}
BROKEN = ("cart", "search", "stock")
WITHOUT_HELM = {"actions": [action for action in DEFAULT_ACTIONS if action != ActionName.ROLLBACK_HELM_RELEASE]}


async def break_pooler(*applications, release="shop"):
    """The applications reach the pooler through an address that no setting shows, and lose readiness without it."""
    shop, modes = ChartShop(), []
    shop.put_config(kinds.CONFIG_MAP, "pooler", GOOD, release)
    shop.add("pooler", lambda c: modes.append(c.env["MODE"]) or {}, config="pooler", release=release)
    for name in applications:
        shop.add(name, lambda _: {"accepts_probes": lambda: modes[-1:] != [BAD["MODE"]]})
    await shop.settle()
    shop.put_config(kinds.CONFIG_MAP, "pooler", BAD)
    shop.upgrade("pooler", stamp("checksum/config", BAD))
    assert await shop.run(400, lambda: shop.pages)
    return shop


async def test_a_siblings_failure_makes_the_change_a_suspect_and_asks_once():
    shop = await break_pooler("web", "admin", "api")
    await shop.run(60)
    (request,) = shop.requests
    assert {step.target.name for step in request.status.plan.steps} == {"pooler"}
    assert "Helm release shop" in request.status.plan.approval_reason
    shop.approve_requests()
    await shop.run(300)
    assert len(shop.writes) == len(shop.paged) == 1
    assert sorted(i.status.phase for i in shop.system.incidents()) == [Phase.CLOSED, Phase.CLOSED, Phase.VERIFYING]


async def test_another_releases_change_is_not_suspected():
    shop = await break_pooler("web", release="database")
    assert all(hypothesis.cause is not Cause.HARMFUL_CHANGE for hypothesis in shop.status.hypotheses)


async def break_workloads(manager, fault, *, detects=True, lasting=()):
    """Upgrade every workload. Those in ``lasting`` keep failing after a rollback."""
    shop, upgraded = ChartShop(manager, detects=detects), set()

    def behave(context):
        upgraded.update([context.container] if context.tag == "2" else [])
        return fault if context.tag == "2" or context.container in upgraded.intersection(lasting) else {}

    for name in BROKEN:
        shop.add(name, behave)
    shop.add_users(*BROKEN)
    await shop.settle()
    for name in BROKEN:
        shop.upgrade(name, set_tag)
    assert await shop.run(600, lambda: shop.pages)
    await shop.run(90)
    return shop


@pytest.mark.parametrize(
    ("manager", "fault", "detects"),
    [(HELM, ERRORS, True), (HELM, CRASH, True), (APPLY, ERRORS, False), (APPLY, CRASH, True)],
    ids=["helm-errors", "helm-crashes", "apply-errors-alerts", "apply-crashes"],
)
async def test_a_deployment_that_breaks_several_workloads_asks_and_pages_once(manager, fault, detects):
    shop = await break_workloads(manager, fault, detects=detects)
    (request,) = shop.requests
    assert {step.target.name for step in request.status.plan.steps} == set(BROKEN)
    shop.approve_requests()
    await shop.run(360)
    assert len(shop.writes) == len(shop.paged) == 1
    followers = [incident for incident in shop.system.incidents() if incident.key != request.key]
    assert {(i.status.outcome, i.status.cascade.incident) for i in followers} == {(Outcome.SELF_HEALED, request.key)}


@pytest.mark.parametrize("manager", [HELM, ARGO_CD])
async def test_the_teams_later_alerts_do_not_page_for_an_unanswered_deployment_again(manager):
    shop = await break_workloads(manager, ERRORS)
    await shop.run(300)
    assert all("CallsFailing" in {alert.name for alert in i.spec.alerts} for i in shop.system.incidents())
    assert len(shop.paged) == 1


async def test_another_part_of_a_sync_is_no_rival_but_prevents_a_proof():
    shop = ChartShop(ARGO_CD)
    shop.add("web", lambda context: ERRORS if context.tag == "2" else {}, strategy="RollingUpdate")
    shop.add("worker", lambda _: {}, strategy="RollingUpdate")
    shop.add_users("web")
    await shop.settle()
    for name in ("web", "worker"):
        shop.upgrade(name, set_tag)
    assert await shop.run(600, lambda: shop.pages)
    facts = shop.status.hypotheses[0].facts
    assert facts["changeSet"].startswith("Argo CD application shop")
    assert facts["releasedWorkloads"] == "Deployment/web/1"
    assert "changeFit" in facts
    assert "measuredHarm" not in facts


async def test_workloads_that_keep_failing_after_the_fix_page_again():
    shop = await break_workloads(HELM, ERRORS, lasting=BROKEN[1:])
    shop.approve_requests()
    assert await shop.run(120, lambda: shop.writes)
    sent = len(shop.pages)
    assert await shop.run(540, lambda: len(shop.pages) > sent)


async def change_secret(fault, edit=lambda _: None, manager=HELM, policy=WITHOUT_HELM):
    """The deployment also has a harmless new image for another workload."""
    shop, secret = ChartShop(manager, policy=policy), dict(GOOD)

    def read_secret(template):
        template["spec"]["containers"][0]["envFrom"] = [{"secretRef": {"name": "web"}}]
        stamp("checksum/secret", secret)(template)

    shop.put_config(kinds.SECRET, "web", secret)
    shop.add("web", lambda _: fault if secret == BAD else {}, edit=read_secret)
    shop.add("worker", lambda _: {})
    shop.add_users("web")
    await shop.settle()
    secret |= BAD
    shop.put_config(kinds.SECRET, "web", secret)
    shop.upgrade("web", lambda template: (read_secret(template), edit(template)))
    shop.upgrade("worker", set_tag)
    assert await shop.run(600, lambda: shop.pages)
    return shop


def bump_chart(template):
    template["metadata"]["labels"]["helm.sh/chart"] = "shop-1.1.0"


@pytest.mark.parametrize("edit", [lambda _: None, bump_chart], ids=["checksum", "chart version"])
@pytest.mark.parametrize("fault", [HANG, CRASH, ERRORS], ids=["never listens", "crashes", "fails requests"])
async def test_a_changed_secret_is_blamed_and_only_helm_rollback_is_advised(fault, edit):
    shop = await change_secret(fault, edit)
    top, (page,) = shop.status.hypotheses[0], shop.pages
    assert (shop.status.phase, top.cause) == (Phase.ESCALATED, Cause.HARMFUL_CHANGE)
    assert "Secret/web was edited" in page.message
    assert "helm rollback shop -n shop" in page.message
    assert "kubectl incident revert" not in repr(page)
    assert "rollout undo" not in repr(page)


@pytest.mark.parametrize("fault", [HANG, CRASH, ERRORS], ids=["never listens", "crashes", "fails requests"])
async def test_the_preset_asks_for_the_helm_rollback_of_a_changed_secret(fault):
    plan = (await change_secret(fault, policy=None)).requests[0].status.plan
    assert {step.action for step in plan.steps} == {ActionName.ROLLBACK_HELM_RELEASE}
    assert "failed when it last ran" not in plan.approval_reason


async def test_a_secret_outside_helm_must_be_restored_manually():
    shop = await change_secret(CRASH, manager=APPLY)
    assert "Restore Secret/web manually" in shop.pages[0].message
    assert "helm" not in repr(shop.pages[0])


async def test_a_reference_to_a_missing_secret_is_still_rolled_back():
    shop = await change_secret(
        {}, lambda t: t["spec"]["containers"][0]["envFrom"].append({"secretRef": {"name": "new"}})
    )
    assert [step.action for step in shop.status.plan.steps] == [ActionName.ROLLBACK_ROLLOUT]
    assert shop.status.phase is Phase.AWAITING_APPROVAL


async def upgrade_configured(checksum, edit_config):
    """Roll out a new checksum for a workload that reads a ConfigMap and a Secret, after which its requests fail."""
    shop, upgraded = ChartShop(policy=WITHOUT_HELM), []

    def read_secret(template):
        template["spec"]["containers"][0]["envFrom"].append({"secretRef": {"name": "web"}})

    for kind in (kinds.SECRET, kinds.CONFIG_MAP):
        shop.put_config(kind, "web", GOOD)
    shop.add("web", lambda _: ERRORS if upgraded else {}, config="web", edit=read_secret)
    shop.add_users("web")
    await shop.settle()
    upgraded.append(True)
    shop.world.api.change(kinds.CONFIG_MAP, "shop", "web", edit_config, manager=HELM)
    shop.upgrade("web", stamp(checksum, BAD))
    assert await shop.run(600, lambda: shop.pages)
    return shop


async def test_a_config_map_that_changed_with_a_secret_is_offered_and_the_secret_is_named():
    shop = await upgrade_configured("checksum/secret", lambda old: {**old, "data": BAD})
    (request,) = shop.requests
    assert request.status.plan.steps[0].target.short_ref == "ConfigMap/web"
    assert "Secret/web" in request.status.plan.approval_reason


async def test_a_checksum_that_a_config_maps_labels_explain_blames_no_secret():
    def relabel(old):
        return {**old, "metadata": {**old["metadata"], "labels": {"helm.sh/chart": "shop-1.1.0"}}}

    shop = await upgrade_configured("checksum/config", relabel)
    assert "Secret/web" not in repr(shop.pages)


async def test_reloaders_variable_names_the_secret_and_is_no_release():
    shop, secret = ChartShop(APPLY), dict(GOOD)

    def edit(template, checksum=""):
        container = template["spec"]["containers"][0]
        container["envFrom"] = [{"secretRef": {"name": name}} for name in ("web", "db-login")]
        container |= {"env": [{"name": "STAKATER_DB_LOGIN_SECRET", "value": checksum}]} if checksum else {}

    for name in ("web", "db-login"):
        shop.put_config(kinds.SECRET, name, GOOD)
    shop.add("web", lambda _: CRASH if secret == BAD else {}, edit=edit)
    shop.add_users("web")
    await shop.settle()
    secret |= BAD
    shop.put_config(kinds.SECRET, "db-login", BAD)
    shop.upgrade("web", lambda template: edit(template, "0c5d1a8a9f5e3b7c4d2e6f708192a3b4c5d6e7f8"))
    assert await shop.run(600, lambda: shop.pages or shop.writes)
    assert "Secret/db-login was edited" in shop.pages[0].message
    assert [step.action for step in shop.status.plan.steps] == [ActionName.ESCALATE]
