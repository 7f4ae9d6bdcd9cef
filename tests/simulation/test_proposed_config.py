"""A proposed ConfigMap patch, followed by a restart of its reader."""

import json

import pytest

from incident_commander._processes.user_requests.errors import StaleRequest
from incident_commander._processes.user_requests.preflight import check_undo
from incident_commander._reporting.formatting.plans import describe_manual_undo
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FixPhase, FixVerdict
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.scenarios.scenario import Service
from tests.simulation.test_fix_previews import preview
from tests.simulation.test_fix_proposals import Shop, set_mode

PATCH = {"target": {"kind": "ConfigMap", "name": "settings"}, "patch": "data: {COLOUR: blue}"}
RESTART = {"target": {"kind": "Deployment", "name": "web"}, "action": "RestartRollout"}


async def test_the_undo_restores_the_data_before_it_replaces_the_pods():
    started = []

    class ObservedShop(Shop):
        def _run(self, context):
            started.append(context.env["COLOUR"])
            return Behaviour()

    shop = await ObservedShop().wait(300)
    status = await shop.apply(PATCH, RESTART)
    assert status.verdict is FixVerdict.NO_HARM, status.message
    shop.withdraw()
    await shop.wait(120)
    assert started == ["red", "red", "blue", "blue", "red", "red"], shop.status().message
    assert shop.world.api.get(kinds.CONFIG_MAP, "shop", "settings")["data"] == {"COLOUR": "red"}
    shop.submit(RESTART, PATCH, name="reversed")
    assert (await shop.finish("reversed")).reason == "StepOrder"


@pytest.mark.parametrize(
    ("fatal", "restarts", "verdict"),
    [("blue", ["web"], "Unverified"), ("blue", ["web", "worker"], "Undone"), ("green", ["web", "worker"], "NoHarm")],
)
async def test_every_reader_must_start_with_the_new_data(fatal, restarts, verdict):
    def run(context):
        return Behaviour(exit_after=1.0) if context.env["COLOUR"] == fatal else Behaviour()

    shop = Shop()
    Service(shop.world, "shop", "worker", run, ("1",), 2, config="settings").deploy()
    steps = [PATCH, *(RESTART | {"target": {"kind": "Deployment", "name": name}} for name in restarts)]
    notes = str((await preview(await shop.wait(300), *steps)).notes)
    status = await shop.apply(*steps)
    assert status.verdict == verdict, status.message
    for text in (notes, status.message):
        assert ("(--restart deployment/worker)" in text) == (verdict == "Unverified"), text


@pytest.mark.parametrize("old", [{"A": "1"}, {"A": "1", "MODE": "fast"}])
async def test_an_overwritten_fix_reports_what_is_still_applied(old):
    def run(context):
        return Behaviour(exit_after=1.0) if context.env.get("MODE") == "broken" else Behaviour()

    shop, env = Shop(), [{"name": "A", "value": "3"}, {"name": "MODE", "value": "broken"}]
    Service(shop.world, "shop", "api", run, ("1",), 2, env=old).deploy()
    patch = json.dumps({"spec": {"template": {"spec": {"containers": [{"name": "api", "env": env}]}}}})
    await (await shop.wait(300)).propose({"target": {"kind": "Deployment", "name": "api"}, "patch": patch})
    shop.decide("Approve")
    await shop.until(lambda: shop.status().phase is FixPhase.VERIFYING)
    spec = json.dumps(shop.world.api.get(kinds.DEPLOYMENT, "shop", "api")["spec"]).replace('"3"', '"other"')
    shop.world.edit(kinds.DEPLOYMENT, "shop", "api", spec=json.loads(spec))
    status = await shop.finish()
    with pytest.raises(StaleRequest, match="env/A/value is") as refusal:
        await check_undo(shop.world.cluster(), shop.incident.status.execution.attempts[-1])
    without_a = {"spec": json.loads(spec)}
    del without_a["spec"]["template"]["spec"]["containers"][0]["env"][0]
    moved = describe_manual_undo([(shop.incident.status.execution.attempts[-1].steps[0], without_a)])
    for text in (status.message, refusal.value.advice, moved):
        remainder = text.partition("kubectl edit deployment/api -n shop")[2]
        assert ("env MODE" in remainder, "env A" in remainder) == (True, False), text
    assert shop.world.api.get(kinds.DEPLOYMENT, "shop", "api")["spec"] == json.loads(spec)


async def test_the_escalation_names_the_steps_that_a_colleague_did_not_overwrite():
    shop = await Shop().wait(300)
    await shop.propose(PATCH, set_mode("broken"))
    shop.decide("Approve")
    await shop.until(lambda: shop.status().phase is FixPhase.VERIFYING)
    shop.world.set_config("shop", "settings", {"COLOUR": "green"})
    await shop.finish()
    assert shop.pager.open
    assert (
        "run `kubectl edit deployment/web -n shop` (the undo: env MODE broken → fast)" in shop.incident.status.message
    )


@pytest.mark.parametrize(
    ("bounds", "adds_pods"),
    [("minReplicas: 3", True), ("maxReplicas: 5", True), ("minReplicas: 2", False), ("maxReplicas: 3", False)],
)
async def test_a_higher_hpa_bound_needs_approval_to_load_a_pending_edit(bounds, adds_pods):
    shop, kind = await Shop().wait(300), kinds.HORIZONTAL_POD_AUTOSCALER
    shop.world.set_config("shop", "settings", {"COLOUR": "green"})
    spec = {"maxReplicas": 4, "scaleTargetRef": kinds.DEPLOYMENT.body(name="web")}
    shop.world.apply(kind, "shop", {"metadata": {"name": "web"}, "spec": spec})
    await shop.propose({"target": kind.body(name="web"), "patch": f"spec: {{{bounds}}}"})
    assert ("would load an edit of ConfigMap/settings" in shop.incident.status.plan.approval_reason) == adds_pods


async def test_several_edits_of_one_file_are_previewed_applied_and_undone():
    text = "port: 80\npassword: quince-jam\nworkers: 2\n"
    lines = [("port: 80", "port: 81"), ("workers: 2", "workers: 3")]
    edits = json.dumps([{"key": "app.yml", "old": old, "new": new} for old, new in lines])
    steps = PATCH | {"patch": edits, "patchType": "text"}, RESTART
    shop = Shop()
    shop.world.set_config("shop", "settings", {"COLOUR": "red", "app.yml": text})
    shown = (await preview(await shop.wait(600), *steps)).steps[0].diff
    assert "port: 81" in shown
    assert "workers: 3" in shown
    assert "quince" not in shown
    status = await shop.apply(*steps)
    assert status.verdict is FixVerdict.NO_HARM, status.message
    data = shop.world.api.get(kinds.CONFIG_MAP, "shop", "settings")["data"]
    assert data["app.yml"] == "port: 81\npassword: quince-jam\nworkers: 3\n"
    shop.withdraw()
    await shop.wait(120)
    assert shop.world.api.get(kinds.CONFIG_MAP, "shop", "settings")["data"]["app.yml"] == text


@pytest.mark.parametrize("ending", ["\n", "\r\n"])
async def test_edits_around_a_credential_are_applied_and_undone_without_storing_it(ending):
    text = "port: 80\npassword: swordfish\nlog: info\n".replace("\n", ending)
    edits = [
        {"key": "app", "old": "port: 80", "new": "port: 81"},
        {"key": "app", "old": "log: info", "new": "log: off"},
    ]
    step, shop = PATCH | {"patch": json.dumps(edits), "patchType": "text"}, Shop()
    shop.world.set_config("shop", "settings", {"COLOUR": "red", "app": text})
    shown = repr(await preview(await shop.wait(1200), step, RESTART))
    status = await shop.apply(step, RESTART)
    assert status.verdict is FixVerdict.NO_HARM, status.message
    edited = shop.world.api.get(kinds.CONFIG_MAP, "shop", "settings")["data"]["app"]
    assert edited == text.replace("80", "81").replace("info", "off")
    shop.withdraw()
    await shop.wait(120)
    assert shop.world.api.get(kinds.CONFIG_MAP, "shop", "settings")["data"]["app"] == text
    assert "port: 81" in shown
    assert "swordfish" not in shown + shop.incident.model_dump_json() + shop.status().model_dump_json()
