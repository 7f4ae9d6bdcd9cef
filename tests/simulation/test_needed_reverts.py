"""A deployment's revert takes back what the failure needs, and leaves the parts that others rely on."""

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_rehearsal._simulator.behaviour import Behaviour, Exit, Image
from tests.simulation.release_shop import CRASH, ERRORS, MIGRATION, RELEASE, ReleaseShop, require_new_key, when_changed

FAILURES = pytest.mark.parametrize("failure", [CRASH, ERRORS], ids=["crash", "errors"])
HTTP = {"name": "http", "port": 80, "targetPort": 8080}


def build_rules(hosts=("shop",), paths=("/",), service="web"):
    backend = {"service": {"name": service, "port": {"number": 80}}}
    http = {"paths": [{"path": path, "pathType": "Prefix", "backend": backend} for path in paths]}
    return {"rules": [{"host": f"{host}.example.com", "http": http} for host in hosts]}


async def open_shop_with_ingress(failure):
    shop = ReleaseShop(when_changed(web=failure), strategy="Recreate")
    shop.world.apply(kinds.INGRESS, "shop", {"metadata": {"name": "web", **RELEASE}, "spec": build_rules()})
    shop.edit(kinds.SERVICE, "web", {"spec": {"type": "LoadBalancer", "ports": [HTTP]}})
    return await shop.settle()


async def decide(shop):
    await shop.wait_for(Phase.AWAITING_APPROVAL, Phase.VERIFYING)
    return [step.target.short_ref for step in shop.status.plan.steps], shop.status.plan.approval_reason


@pytest.mark.parametrize(
    ("failure", "kind", "patch"),
    [
        (CRASH, kinds.INGRESS, {"spec": build_rules(hosts=("shop", "store"))}),
        (CRASH, kinds.SERVICE, {"spec": {"type": "ClusterIP"}}),
        (ERRORS, kinds.SERVICE, {"spec": {"ports": [HTTP, {"name": "metrics", "port": 9090, "targetPort": 9090}]}}),
        (ERRORS, kinds.INGRESS, {"spec": build_rules(paths=("/", "/hooks"))}),
        (ERRORS, kinds.INGRESS, {"spec": {"tls": [{"hosts": ["shop.example.com"], "secretName": "shop-cert"}]}}),
        (ERRORS, kinds.INGRESS, {"metadata": {"annotations": {"nginx.ingress.kubernetes.io/proxy-body-size": "50m"}}}),
    ],
    ids=["host", "type", "port", "path", "tls", "annotation"],
)
async def test_a_route_edit_that_the_previous_pods_can_keep_does_not_delay_the_rollback(failure, kind, patch):
    shop = await open_shop_with_ingress(failure)
    shop.edit(kind, "web", patch)
    shop.release("web", tag="2")
    assert await decide(shop) == (["Deployment/web"], None)
    assert shop.status.plan.unreverted == [f"{kind.kind}/web"]


@FAILURES
async def test_a_route_whose_destination_changed_is_restored(failure):
    shop = await open_shop_with_ingress(failure)
    shop.edit(kinds.SERVICE, "web", {"spec": {"ports": [HTTP | {"targetPort": 9090}]}})
    shop.release("web", tag="2")
    assert (await decide(shop))[0] == ["Service/web", "Deployment/web"]


async def release_with_cron_job(data):
    shop = ReleaseShop(when_changed(web=CRASH), strategy="Recreate")
    image = "registry.example/shop/billing"
    shop.world.registry.publish(Image(image, frozenset("12"), lambda _: Behaviour(exit_after=5, exit=Exit(0))))

    def build_spec(tag):
        container = {"name": "billing", "image": f"{image}:{tag}", "envFrom": [{"configMapRef": {"name": "web"}}]}
        pod = {"restartPolicy": "Never", "containers": [container]}
        return {"schedule": "0 3 1 6 *", "jobTemplate": {"spec": {"template": {"spec": pod}}}}

    shop.world.apply(kinds.CRON_JOB, "shop", {"metadata": {"name": "billing", **RELEASE}, "spec": build_spec(1)})
    await shop.settle()
    shop.edit(kinds.CONFIG_MAP, "web", {"data": data})
    shop.release("web", tag="2", checksum="b")
    shop.edit(kinds.CRON_JOB, "billing", {"spec": build_spec(2)})
    return await decide(shop)


async def test_a_new_key_stays_for_a_cron_job_of_the_same_upgrade():
    assert await release_with_cron_job({"QUEUE_NAME": "orders"}) == (["Deployment/web"], None)


async def test_a_new_value_that_the_restored_pods_and_a_cron_job_both_read_asks():
    targets, reason = await release_with_cron_job({"MODE": "thorough"})
    assert (targets, "CronJob/shop/billing may rely on" in reason) == (["ConfigMap/web", "Deployment/web"], True)


async def test_a_new_key_stays_for_a_healthy_sibling():
    def behave(name, context):
        return {} if context.tag != "2" else ERRORS if name == "web" else require_new_key(context)

    shop = await ReleaseShop(behave, ("api",), readers=("api",)).settle()
    shop.edit(kinds.CONFIG_MAP, "web", {"data": {"QUEUE_NAME": "orders"}})
    for name in shop.names:
        shop.release(name, tag="2", checksum="b")
    assert await decide(shop) == (["Deployment/web"], None)


@FAILURES
async def test_a_rollback_asks_if_a_healthy_sibling_migrated_data(failure):
    shop = await ReleaseShop(when_changed(web=failure, api=MIGRATION), ("api",), strategy="Recreate").settle()
    for name in shop.names:
        shop.release(name, tag="2")
    _, reason = await decide(shop)
    assert "Deployment/api" in reason
    assert "0042_drop_legacy_orders" in reason


@pytest.mark.parametrize("seconds", [10.0, 30.0, 50.0, 170.0])
async def test_a_siblings_recreate_gap_does_not_put_it_into_the_plan(seconds):
    behave = when_changed(web={"ready_after": seconds}, api=ERRORS)
    shop = await ReleaseShop(behave, ("api",), strategy="Recreate").settle()
    for name in shop.names:
        shop.release(name, tag="2")
    assert await decide(shop) == (["Deployment/api"], None)


async def test_siblings_that_fail_requests_after_their_recreate_gap_are_reverted_together():
    shop = await ReleaseShop(when_changed(web=ERRORS, api=ERRORS), ("api",), strategy="Recreate").settle()
    for name in shop.names:
        shop.release(name, tag="2")
    assert sorted((await decide(shop))[0]) == ["Deployment/api", "Deployment/web"]


async def test_a_new_recreate_strategy_stays_while_the_new_version_runs():
    shop = await ReleaseShop(when_changed(web=ERRORS), replicas=1).settle()
    shop.release("web", tag="2", spec={"strategy": {"type": "Recreate", "rollingUpdate": None}})
    await decide(shop)
    assert (shop.get_tag("web"), shop.get("web")["spec"]["strategy"]["type"]) == ("1", "Recreate")
