"""The owner's declaration decides a rollback that has no proof."""

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Outcome
from incident_commander.api.names import ANNOTATION_ROLLBACK
from tests.simulation.preset_shop import SETTINGS, PresetShop

TEN_SETTINGS = {f"OPTION_{number}": "on" for number in range(10)}


def fail_if(is_bad):
    return lambda context: {"error_ratio": 0.5 * is_bad(context)}


def declare(shop, value):
    def change(old):
        annotations = old["metadata"].get("annotations", {}) | {ANNOTATION_ROLLBACK: value}
        return old | {"metadata": old["metadata"] | {"annotations": annotations}}

    shop.world.api.change(kinds.DEPLOYMENT, "shop", "web", change, manager="helm")


@pytest.mark.parametrize("release", [{"tag": "2"}, {"env": TEN_SETTINGS}, {"tag": "2", "env": TEN_SETTINGS}])
async def test_a_safe_deployment_is_rolled_back_whole_without_a_page(release):
    shop = await PresetShop(fail_if(lambda c: c.tag == "2" or "OPTION_1" in c.env), rollback="").settle()
    declare(shop, "safe")
    shop.web.roll_out(**release)
    assert (await shop.decide()).rule == "DeclaredFix"
    assert await shop.run(900, lambda: shop.status.outcome is Outcome.REMEDIATED), shop.status.message
    assert not shop.pages


@pytest.mark.parametrize("value", ["ask", "false"])
async def test_ask_and_invalid_values_override_a_proof_and_the_namespace(value):
    shop = await PresetShop(lambda _: {}, strategy="Recreate").settle()
    declare(shop, value)
    shop.web.roll_out(tag="3")
    autonomy = await shop.decide()
    assert (autonomy.decision, autonomy.proof, shop.writes) == ("Ask", "OwnerAsks", [])
    assert ("'false'" in autonomy.reason) is (value == "false")


@pytest.mark.parametrize("later", ["never", "safe"])
async def test_never_stays_with_its_deployment(later):
    shop = await PresetShop(fail_if(lambda c: c.tag == "2")).settle()
    declare(shop, "never")
    shop.web.roll_out(tag="2")
    await shop.run(20)
    declare(shop, later)
    await shop.decide()
    assert "RollbackForbidden" in [plan.reason for plan in shop.status.rejected_plans]
    assert (bool(shop.pages), shop.writes, shop.status.plan.only_asks) == (True, [], True)


async def test_a_safe_release_returns_to_one_that_was_marked_never():
    shop = await PresetShop(fail_if(lambda c: c.tag == "3"), tags=("1", "2", "3")).settle()
    declare(shop, "never")
    shop.web.roll_out(tag="2")
    await shop.settle()
    declare(shop, "safe")
    shop.web.roll_out(tag="3")
    assert (await shop.decide()).rule == "DeclaredFix"


async def test_never_stops_a_plan_that_was_already_requested():
    shop = await PresetShop(fail_if(lambda c: c.tag == "2"), rollback="").settle()
    shop.web.roll_out(tag="2")
    assert (await shop.decide()).rule == "Undeclared"
    declare(shop, "never")
    shop.approve()
    await shop.run(180)
    assert not shop.writes


@pytest.mark.parametrize(
    ("url", "codes"),
    [
        ("postgres://app:pw@postgers:80/orders", []),
        ("postgres://app:pw@replica:80/orders", ["ChangedAddress"]),
        ("postgres://app:other@postgres:80/orders", ["ChangedCredential"]),
    ],
)
async def test_an_existing_address_and_a_credential_are_vetoes(url, codes):
    usual = {"DATABASE_URL": "postgres://app:pw@postgres:80/orders"}
    shop = PresetShop(fail_if(lambda c: c.env["DATABASE_URL"] == url), env=usual)
    for name in ("postgres", "replica"):
        shop.add_service(name)
    (await shop.settle()).web.roll_out(env={"DATABASE_URL": url})
    autonomy = await shop.decide()
    assert ([c.code for c in autonomy.concerns], autonomy.decision) == (codes, "Ask" if codes else "Apply"), autonomy


@pytest.mark.parametrize(("host", "codes"), [("files-eu", ["ChangedAddress"]), ("flies", []), ("pages", [])])
@pytest.mark.parametrize("source", ["variable", "ConfigMap"])
async def test_a_move_to_a_service_with_a_volume_is_a_veto(source, host, codes, monkeypatch):
    usual, address = {"SOURCE": "http://files:80"}, {"SOURCE": f"http://{host}:80"}
    monkeypatch.setitem(SETTINGS, "SOURCE", usual["SOURCE"])
    shop = PresetShop(fail_if(lambda c: address.items() <= c.env.items()), env=usual if source == "variable" else {})
    shop.add_service("files")
    shop.add_service("pages")
    shop.add_service("files-eu", claim="data")
    await shop.settle()
    if source == "variable":
        shop.web.roll_out(env=address)
    else:
        shop.upgrade_settings(**address)
    autonomy = await shop.decide()
    assert ([c.code for c in autonomy.concerns], autonomy.decision) == (codes, "Ask" if codes else "Apply"), autonomy


async def test_never_also_stops_a_recommendation_for_git():
    shop = await PresetShop(fail_if(lambda c: c.tag == "2")).settle()
    flux = {"kustomize.toolkit.fluxcd.io/name": "shop", "kustomize.toolkit.fluxcd.io/namespace": "flux-system"}

    def manage(old):
        return old | {"metadata": old["metadata"] | {"labels": old["metadata"].get("labels", {}) | flux}}

    shop.world.api.change(kinds.DEPLOYMENT, "shop", "web", manage, manager="kustomize-controller")
    declare(shop, "never")
    shop.web.roll_out(tag="2")
    await shop.decide()
    assert "RollbackForbidden" in [plan.reason for plan in shop.status.rejected_plans]
    assert shop.status.plan.only_asks
