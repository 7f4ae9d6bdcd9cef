"""Without a declaration, only a write with a proof is automatic."""

import pytest

from incident_commander.api import kinds
from incident_rehearsal._simulator.behaviour import Exit
from tests.simulation.preset_shop import PresetShop

SINGLE = {"strategy": "Recreate", "replicas": 1}
DATABASE = {"DATABASE_URL": "postgres://orders.db.example.com/orders"}
READS_SECRET = {"envFrom": [{"secretRef": {"name": "database"}}]}


def exit_with(line):
    return {"exit_after": 1.0, "exit": Exit(1, (line,))}


def build_shop_without_surge(behave):
    """A rollout stops one of the two old pods before a new one is ready."""
    shop = PresetShop(behave, rollback="")
    strategy = {"strategy": {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1}}}
    shop.world.api.change(kinds.DEPLOYMENT, "shop", "web", lambda old: old | {"spec": old["spec"] | strategy})
    return shop


async def decide(shop):
    autonomy = await shop.decide()
    assert autonomy, shop.status.message
    if autonomy.decision == "Ask":
        await shop.run(420)
        assert (bool(shop.pages), shop.writes) == (True, [])
    return autonomy.decision, autonomy.proof


def list_codes(shop):
    return [concern.code for concern in shop.status.plan.autonomy.concerns]


@pytest.mark.parametrize(("options", "expected"), [({}, ("Apply", "NeverServed")), (SINGLE, ("Ask", "Undeclared"))])
async def test_a_crashing_image_is_rolled_back_only_while_the_old_pods_serve(options, expected):
    shop = PresetShop(lambda c: exit_with("panic: nil map") if c.tag == "2" else {}, rollback="", **options)
    (await shop.settle()).web.roll_out(tag="2")
    assert await decide(shop) == expected


@pytest.mark.parametrize("edit", [{"tag": "3"}, {"pod": {"nodeSelector": {"pool": "gpu"}}}], ids=["image", "node"])
async def test_a_pod_that_cannot_start_is_rolled_back_while_an_old_one_serves(edit):
    shop = await build_shop_without_surge(lambda _: {}).settle()
    shop.web.roll_out(**edit)
    assert await decide(shop) == ("Apply", "NeverStarted")


@pytest.mark.parametrize(
    "container",
    [
        {"readinessProbe": {"httpGet": {"path": "/healthz", "port": 9}}},
        {"resources": {"requests": {"cpu": "500"}}},
    ],
)
async def test_a_field_that_kubernetes_blames_is_restored(container):
    shop = await PresetShop(lambda _: {"port": 8080}, rollback="", **SINGLE).settle()
    shop.web.roll_out(container=container)
    assert await decide(shop) == ("Apply", "RejectedField")


@pytest.mark.parametrize("place", ["ConfigMap", "variable"])
@pytest.mark.parametrize(
    ("error", "expected"),
    [('FATAL unknown option "WROKERS"', ("Apply", "RefusedSetting")), ("panic: nil map", ("Ask", "Undeclared"))],
)
async def test_a_setting_is_restored_only_if_the_error_names_it(place, error, expected):
    shop = await build_shop_without_surge(lambda c: exit_with(error) if "WROKERS" in c.env else {}).settle()
    if place == "ConfigMap":
        shop.upgrade_settings(WROKERS="4")
    else:
        shop.web.roll_out(env={"WROKERS": "4"})
    assert await decide(shop) == expected


@pytest.mark.parametrize(
    "edit",
    [
        {"ports": [{"name": "http", "port": 80, "targetPort": "web"}]},
        {"selector": {"app": "web", "quarantine": "cleared"}},
    ],
)
@pytest.mark.parametrize(("rollback", "expected"), [("safe", ("Apply", "Declared")), ("", ("Ask", "Undeclared"))])
async def test_a_service_is_restored_only_under_a_declaration(edit, rollback, expected):
    shop = await PresetShop(lambda _: {}, rollback=rollback).settle()
    shop.world.api.change(kinds.SERVICE, "shop", "web", lambda old: old | {"spec": old["spec"] | edit}, manager="helm")
    shop.change_running_pods(error_ratio=1.0)  # The simulated network ignores ports.
    assert await decide(shop) == expected


async def test_a_silent_migration_is_not_rolled_back():
    shop = PresetShop(lambda c: {"error_ratio": 0.15 * (c.tag == "3.4.2")}, rollback="", tags=("3.4.1", "3.4.2"))
    (await shop.settle()).web.roll_out(tag="3.4.2")
    assert await decide(shop) == ("Ask", "Undeclared")
    command = "kubectl annotate -n shop deployment/web incidentcommander.io/rollback=safe"
    assert shop.status.plan.autonomy.declare_command == command


async def test_a_switch_with_any_name_stays():
    shop = PresetShop(
        lambda c: {"error_ratio": 0.3 * (c.env["PAYOUTS"] == "hold")}, rollback="", env={"PAYOUTS": "send"}
    )
    (await shop.settle()).web.roll_out(env={"PAYOUTS": "hold"})
    assert await decide(shop) == ("Ask", "Undeclared")


@pytest.mark.parametrize(("modes", "codes"), [(["hold"], []), (["hold", "fast", "hold"], ["RepeatedChange"])])
async def test_an_upgrade_that_was_made_again_after_a_rollback_asks_even_under_a_declaration(modes, codes):
    shop = PresetShop(lambda c: {"error_ratio": 1.0 * (c.env["MODE"] == "hold")})
    shop.upgrade_settings(MODE="fast")
    await shop.settle()
    for mode in modes:
        shop.upgrade_settings(MODE=mode)
        await shop.run(8)
    assert await decide(shop) == ("Ask" if codes else "Apply", "Declared")
    assert list(dict.fromkeys(list_codes(shop))) == codes


@pytest.mark.parametrize(("folder", "decision"), [("/srv/receipts", "Ask"), ("/var/cache/web", "Apply")])
async def test_files_in_a_pod_are_kept_even_under_a_declaration(folder, decision):
    volume = {
        "pod": {"volumes": [{"name": "files", "emptyDir": {}}]},
        "container": {"volumeMounts": [{"name": "files", "mountPath": folder}]},
    }
    shop = PresetShop(lambda c: {"error_ratio": 0.15 * (c.tag == "2")})
    shop.web.roll_out(**volume)
    (await shop.settle()).web.roll_out(tag="2", **volume)
    assert await decide(shop) == (decision, "Declared")
    assert ("LocalData" in list_codes(shop)) is (decision == "Ask")


@pytest.mark.parametrize(("event", "codes"), [("", []), ("edit", ["ChangedSecret"]), ("no metric", ["UnknownSecret"])])
async def test_a_rollback_starts_no_pod_on_a_secret_that_may_have_changed(event, codes):
    shop = build_shop_without_surge(lambda _: {})
    if event == "no metric":
        scrape = shop.world.prometheus.exporters["kube-state-metrics"]
        shop.world.prometheus.exporters["kube-state-metrics"] = lambda: (s for s in scrape() if "secret" not in s[0])
    shop.world.apply(kinds.SECRET, "shop", {"metadata": {"name": "database"}, "data": DATABASE})
    shop.web.roll_out(container=READS_SECRET)
    await shop.settle()
    if event == "edit":
        shop.world.edit(kinds.SECRET, "shop", "database", data={"DATABASE_URL": "postgres://copy.db.example.com/o"})
    await shop.run(120)
    shop.web.roll_out(tag="3", container=READS_SECRET)
    assert await decide(shop) == ("Ask" if codes else "Apply", "NeverStarted")
    assert list_codes(shop) == codes
