"""One plan reverts what a deployment broke, leaves the rest alone, and says what is left."""

import pytest

from incident_commander._processes.executor.check import Denied, evaluate_guards, read_step
from incident_commander._reporting.summary.advice import list_tasks
from incident_commander.api import kinds
from incident_commander.api.autonomy import AutonomyDecision
from incident_commander.api.fix_proposal import FIX_PROPOSAL
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.presets import Preset, build_policy
from incident_commander.errors import Invalid
from incident_rehearsal._simulator.faults import Crash, Fault
from tests.simulation.release_shop import BAD, CRASH, ERRORS, HELM, KUBECTL, RELEASE, ReleaseShop

STRATEGY = {"strategy": {"rollingUpdate": {"maxUnavailable": "100%"}}}


def fail(behaviour=CRASH, **others):
    """Every workload but ``ok`` fails with the variable or the second image. ``others`` have their own behaviour."""

    def behave(name, context):
        is_changed = "EXTRA" in context.env or context.tag == "2"
        return others.get(name, {} if name == "ok" else behaviour) if is_changed else {}

    return behave


def list_targets(plan):
    return [step.target.short_ref for step in plan.steps]


def get_max_unavailable(shop):
    return shop.get("web")["spec"]["strategy"]["rollingUpdate"]["maxUnavailable"]


async def decide(shop):
    """Run until an Incident has applied a plan or requests approval, and make it the shop's Incident."""
    await shop.wait_for(Phase.AWAITING_APPROVAL, Phase.VERIFYING)
    return shop.status.plan


async def finish(shop):
    if shop.status.phase is Phase.AWAITING_APPROVAL:
        shop.approve()
    assert await shop.run(1500, lambda: shop.status.phase.terminal), shop.status.message
    return shop.status


@pytest.mark.parametrize("behaviour", [CRASH, ERRORS], ids=["crash", "errors"])
async def test_one_write_restores_the_template_and_the_strategy(behaviour):
    shop = await ReleaseShop(fail(behaviour), manager=KUBECTL).settle()
    shop.release("web", env=BAD, spec=STRATEGY)
    plan = await decide(shop)
    assert (len(plan.steps), plan.approval_reason, plan.unreverted) == (1, None, None)
    assert (await finish(shop)).outcome is Outcome.REMEDIATED
    assert (get_max_unavailable(shop), shop.get_env("web"), list_tasks(shop.incident)) == (0, {}, [])


async def test_a_strategy_that_a_user_edited_afterwards_is_kept():
    shop = await ReleaseShop(fail(), manager=KUBECTL).settle()
    shop.release("web", env=BAD, spec=STRATEGY)
    await shop.run(12)
    shop.edit(kinds.DEPLOYMENT, "web", {"spec": {"strategy": {"rollingUpdate": {"maxUnavailable": 1}}}}, "kubectl-edit")
    await decide(shop)
    await finish(shop)
    assert (get_max_unavailable(shop), shop.get_env("web")) == (1, {})


async def test_an_earlier_recreate_strategy_does_not_stop_the_pods_that_serve():
    shop = await ReleaseShop(fail(), manager=KUBECTL, strategy="Recreate").settle()
    rolling = {"strategy": {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0}}}
    shop.release("web", env=BAD, spec=rolling)
    serving = shop.list_ready_pods("web")
    assert (await decide(shop)).approval_reason is None
    await shop.run(60)
    assert shop.list_ready_pods("web") == serving


@pytest.mark.parametrize("is_autoscaled", [True, False])
async def test_replicas_are_never_restored_and_are_named_unless_an_autoscaler_owns_them(is_autoscaled):
    shop = ReleaseShop(fail(), manager=KUBECTL)
    if is_autoscaled:
        spec = {"minReplicas": 2, "maxReplicas": 4, "scaleTargetRef": kinds.DEPLOYMENT.body(name="web")}
        shop.world.apply(kinds.HORIZONTAL_POD_AUTOSCALER, "shop", {"metadata": {"name": "web"}, "spec": spec})
    await shop.settle()
    shop.release("web", env=BAD, spec=STRATEGY | {"replicas": 3})
    plan = await decide(shop)
    paths = [operation.path for operation in plan.steps[0].operations]
    assert "/spec/strategy/rollingUpdate/maxUnavailable" in paths
    assert "/spec/replicas" not in paths
    assert plan.unreverted == (None if is_autoscaled else ["spec.replicas of Deployment/web"])


def mount(shop, name):
    container = shop.get("web")["spec"]["template"]["spec"]["containers"][0]
    pod = {
        "volumes": [{"name": name, "configMap": {"name": name}}],
        "containers": [container | {"volumeMounts": [{"name": name, "mountPath": "/etc/rules"}]}],
    }
    shop.edit(kinds.DEPLOYMENT, "web", {"spec": {"template": {"spec": pod}}})


def fail_with_rules(name, context):
    return CRASH if context.files.get("rules") == "strict" else {}


async def test_a_config_map_that_came_with_the_release_is_restored_first():
    shop = ReleaseShop(fail_with_rules, manager=KUBECTL)
    shop.world.set_config("shop", "rules", {"rules": "lenient"})
    await shop.settle()
    shop.edit(kinds.CONFIG_MAP, "rules", {"data": {"rules": "strict"}})
    mount(shop, "rules")
    plan = await decide(shop)
    assert (list_targets(plan), plan.approval_reason) == (["ConfigMap/rules", "Deployment/web"], None)
    assert (await finish(shop)).outcome is Outcome.REMEDIATED
    assert shop.get("rules", kinds.CONFIG_MAP)["data"] == {"rules": "lenient"}


async def test_no_rollback_starts_pods_with_a_config_map_whose_revert_needs_approval():
    shop = ReleaseShop(lambda _, c: CRASH if "S3_BUCKET" in c.env else {}, manager=KUBECTL, strategy="Recreate")
    await shop.settle()
    shop.edit(kinds.CONFIG_MAP, "web", {"data": {"S3_BUCKET": "images", "RATE_LIMIT": "10"}})
    shop.release("web", env=BAD)
    plan = await decide(shop)
    assert (list_targets(plan), shop.writes) == (["ConfigMap/web", "Deployment/web"], [])
    assert (await finish(shop)).outcome is Outcome.REMEDIATED


async def test_a_new_config_map_is_kept_and_named():
    shop = await ReleaseShop(fail_with_rules, manager=KUBECTL).settle()
    body = {"metadata": {"name": "rules"}, "data": {"rules": "strict"}}
    shop.world.api.create(kinds.CONFIG_MAP, "shop", kinds.CONFIG_MAP.body(**body), manager=KUBECTL)
    mount(shop, "rules")
    assert list_targets(await decide(shop)) == ["Deployment/web"]
    assert "Not reverted: ConfigMap/rules" in (await finish(shop)).message
    assert "Review what was not reverted: ConfigMap/rules" in shop.read_summary()


async def test_a_config_map_that_a_healthy_sibling_has_loaded_is_not_reverted_automatically():
    shop = await ReleaseShop(fail(), ("ok",), readers=("ok",)).settle()
    shop.edit(kinds.CONFIG_MAP, "web", {"data": {"PAGE_SIZE": "50"}})
    shop.release("ok", tag="2")
    shop.release("web", env=BAD)
    plan = await decide(shop)
    assert plan.approval_reason or list_targets(plan) == ["Deployment/web"]
    assert (shop.get("web", kinds.CONFIG_MAP)["data"]["PAGE_SIZE"], shop.get_tag("ok")) == ("50", "2")


async def test_a_service_whose_port_changed_with_the_release_is_restored_too():
    shop = await ReleaseShop(fail()).settle()
    shop.edit(kinds.SERVICE, "web", {"spec": {"ports": [{"name": "http", "port": 80, "targetPort": 9090}]}})
    shop.release("web", env=BAD)
    assert list_targets(await decide(shop)) == ["Service/web", "Deployment/web"]
    assert (await finish(shop)).outcome is Outcome.REMEDIATED


async def break_three(behave=None, **options):
    shop = await ReleaseShop(behave or fail(), ("api", "cart", "ok"), **options).settle()
    for name in shop.names:
        shop.release(name, env=BAD)
    return shop


@pytest.mark.parametrize("behaviour", [CRASH, ERRORS], ids=["crash", "errors"])
async def test_one_plan_reverts_the_broken_workloads_of_a_helm_upgrade(behaviour):
    shop = await break_three(fail(behaviour))
    plan = await decide(shop)
    assert sorted(list_targets(plan)) == ["Deployment/api", "Deployment/cart", "Deployment/web"]
    assert (plan.approval_reason, plan.unreverted) == (None, ["Deployment/ok"])
    status = await finish(shop)
    assert status.outcome is Outcome.REMEDIATED
    assert "Not reverted: Deployment/ok" in status.message
    assert ([shop.get_env(name) for name in shop.names], len(shop.writes)) == ([{}, {}, {}, BAD], 1)


async def test_workloads_that_only_time_joins_need_one_approval():
    shop = await break_three(manager=KUBECTL)
    plan = await decide(shop)
    assert "TimedGroup" in [concern.code for concern in plan.autonomy.concerns]
    await shop.run(400)
    assert not shop.writes
    assert [i.status.phase for i in shop.system.incidents()].count(Phase.AWAITING_APPROVAL) == 1
    assert (await finish(shop)).outcome is Outcome.REMEDIATED
    assert ([shop.get_env(name) for name in shop.names], len(shop.writes)) == ([{}, {}, {}, BAD], 1)


async def test_the_executor_refuses_a_wide_plan_that_claims_to_be_automatic():
    shop = await ReleaseShop(fail(), ("api",), manager=KUBECTL, preset=Preset.APPROVE).settle()
    for name in shop.names:
        shop.release(name, env=BAD)
    plan = await decide(shop)
    plan = plan.model_copy(update={"autonomy": plan.autonomy.model_copy(update={"decision": AutonomyDecision.APPLY})})
    automatic = build_policy(Preset.AUTO, "shop", ["shop"])
    shop.world.edit(kinds.REMEDIATION_POLICY, None, "shop", spec=automatic["spec"])
    reading = await read_step(shop.world.cluster(), shop.incident, plan, plan.steps[1], "operator")
    with pytest.raises(Denied) as denial:
        evaluate_guards(reading, shop.incident, plan, [], shop.world.clock.now(), "operator")
    assert "their time" in str(denial.value)


async def test_siblings_that_fail_one_after_the_other_are_all_reverted():
    shop = await ReleaseShop(fail(cart=CRASH | {"exit_after": 25.0}), ("api", "cart")).settle()
    for name in shop.names:
        shop.release(name, env=BAD, spec=STRATEGY)
    assert await shop.run(420, lambda: not any(map(shop.get_env, shop.names))), shop.status.message
    assert not shop.pages


async def test_a_migration_in_one_workload_makes_the_whole_plan_ask():
    migrating = CRASH | {"start_lines": ("Applying migration 0042_drop_legacy_orders... OK",)}
    shop = await ReleaseShop(fail(api=migrating), ("api",)).settle()
    shop.release("web", env=BAD)
    shop.release("api", tag="2")
    plan = await decide(shop)
    assert "0042_drop_legacy_orders" in plan.approval_reason
    assert shop.get_tag("api") == "2"


async def test_a_sibling_that_starts_slowly_is_left_alone():
    shop = await ReleaseShop(fail(api={"ready_after": 500.0}), ("api",)).settle()
    shop.release("api", env=BAD)
    shop.release("web", env=BAD, spec=STRATEGY)
    plan = await decide(shop)
    assert (list_targets(plan), plan.unreverted) == (["Deployment/web"], ["Deployment/api"])


async def test_a_sibling_that_a_user_has_released_again_is_left_alone():
    shop = await ReleaseShop(fail(), ("api",)).settle()
    shop.release("api", env=BAD)
    shop.release("web", env=BAD)
    await shop.run(12)
    shop.manager = "kubectl-set"
    shop.release("api", env={"REGION": "north"})
    assert list_targets(await decide(shop)) == ["Deployment/web"]
    assert shop.get_env("api") == {"REGION": "north"}


async def test_a_sibling_that_opted_out_is_named_and_the_others_are_reverted():
    shop = await break_three()
    shop.edit(kinds.DEPLOYMENT, "api", {"metadata": {"labels": {"incidentcommander.io/managed": "false"}}}, HELM)
    plan = await decide(shop)
    assert sorted(list_targets(plan)) == ["Deployment/cart", "Deployment/web"]
    assert "Deployment/api" in plan.unreverted


async def test_a_sibling_that_does_not_recover_prevents_a_pass_but_nothing_is_undone():
    is_broken = []

    def behave(name, context):
        return CRASH if name == "api" and is_broken else fail()(name, context)

    shop = await ReleaseShop(behave, ("api",)).settle()
    shop.release("web", env=BAD, spec=STRATEGY)
    is_broken.append(True)
    shop.release("api", env=BAD, spec=STRATEGY)
    assert len((await decide(shop)).steps) == 2
    status = await finish(shop)
    assert status.outcome is not Outcome.REMEDIATED
    if shop.incident.spec.target_ref.name == "web":
        assert "Deployment/api has not recovered" in status.message
        assert shop.get_env("web") == {}


async def test_the_page_names_a_sibling_that_was_left_if_the_revert_does_not_help():
    def behave(name, context):
        return {"upstreams": ("api",)} if name == "web" else {"breaks_callers": context.tag == "2"}

    shop = await ReleaseShop(behave, ("api",)).settle()
    for name in shop.names:
        shop.release(name, tag="2")
    assert list_targets(await decide(shop)) == ["Deployment/web"]
    assert (await finish(shop)).phase is Phase.ESCALATED
    assert "Revert the change to Deployment/api: `kubectl incident revert" in shop.read_summary()


async def interrupt_second_step(error, times):
    shop = await ReleaseShop(fail(), ("api",)).settle()
    for name in shop.names:
        shop.release(name, env=BAD, spec=STRATEGY)

    def is_second_step(call):
        is_patch = (call.verb, call.resource) == ("patch", kinds.DEPLOYMENT.resource)
        return is_patch and bool(shop.get_env(call.name)) and not all(map(shop.get_env, shop.names))

    fault = shop.world.faults.add(Fault(is_second_step, error, times=times))
    assert await shop.run(900, lambda: fault.raised)
    shop.incident_name = next(i.metadata.name for i in shop.system.incidents() if i.status.execution.attempts)
    return shop


async def test_a_revert_whose_second_step_is_refused_is_not_called_complete():
    shop = await interrupt_second_step(lambda: Invalid("admission webhook denied the request"), None)
    status = await finish(shop)
    assert status.phase is Phase.ESCALATED, status.message
    (broken,) = [name for name in shop.names if shop.get_env(name)]
    assert f"only partly applied, and did not change Deployment/{broken}" in status.message
    assert f"Finish the fix manually, because it did not change Deployment/{broken}" in shop.read_summary()
    assert "admission webhook denied the request" in status.message
    assert "no action is needed" not in shop.read_summary().lower()


async def test_an_executor_that_is_killed_between_steps_completes_the_revert():
    shop = await interrupt_second_step(Crash, 1)
    assert await shop.run(300, lambda: shop.status.phase is Phase.VERIFYING), shop.status.message
    assert ([shop.get_env(name) for name in shop.names], len(shop.writes)) == ([{}, {}], 1)


SIBLINGS = ("api", "cart", "mail", "search")


async def propose_for_five(build_step, **options):
    shop = ReleaseShop(fail(), SIBLINGS, manager=KUBECTL, preset=Preset.APPROVE, **options)
    await shop.settle()
    for name in shop.names:
        shop.release(name, env=BAD)
    await decide(shop)
    steps = [{"target": {"kind": "Deployment", "name": name}, **build_step(name)} for name in shop.names]
    spec = {"author": "robin", "reason": "one apply broke them", "steps": steps, "incident": shop.incident_name}
    shop.world.apply(FIX_PROPOSAL, "shop", {"metadata": {"name": "all"}, "spec": spec})

    def read_status():
        return shop.get("all", FIX_PROPOSAL).get("status", {})

    assert await shop.run(300, lambda: read_status().get("phase") in ("AwaitingApproval", "Finished"))
    return shop, read_status()


async def test_a_proposer_may_roll_back_more_than_four_workloads():
    shop, status = await propose_for_five(lambda _: {"action": "RollbackRollout"})
    assert status["phase"] == "AwaitingApproval", status
    shop.approve()
    assert await shop.run(120, lambda: not any(map(shop.get_env, shop.names))), shop.status.message
    assert [attempt.fix_proposal.name for attempt in shop.writes] == ["all"]


async def test_a_program_that_embeds_helm_joins_its_writes_as_helm_does():
    shop = ReleaseShop(fail(), ("api",), manager="Terraform")
    for name in shop.names:
        shop.edit(kinds.DEPLOYMENT, name, {"metadata": RELEASE})
    await shop.settle()
    for name in shop.names:
        shop.release(name, env=BAD)
    plan = await decide(shop)
    assert (sorted(list_targets(plan)), plan.approval_reason) == (["Deployment/api", "Deployment/web"], None)
