"""No fix races a Helm command that is waiting, and none waits for one that has finished."""

import pytest

from incident_commander._adapters.destinations.content import build_content
from incident_commander.api.incident import Outcome, Phase, StepOutcome
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_rehearsal._campaign.manifests import get_template
from incident_rehearsal._campaign.steps import Behave, Edit, Release
from incident_rehearsal._campaign.workload import crash, fail_probes
from incident_rehearsal._simulator.system import build_policy
from tests.simulation.test_detection import Shop

CRASHING = (Behave(crash("cannot start"), settings={"MODE": "fast"}), Release(tag="", env={"MODE": "fast"}))
"""The image stays, so the way back does not depend on its log."""
SETTINGS = {"detection": "Watch", "release_grace_seconds": 0, "verification": {"windowSeconds": 120}}


def build_shop(*traits, mode=Mode.AUTO, **options):
    return Shop("helm", *traits, policy=build_policy(mode, **SETTINGS), **options)


def list_writes(shop):
    attempts = (attempt for incident in shop.system.incidents() for attempt in incident.status.execution.attempts)
    return [
        step.outcome for a in attempts for step in a.steps if step.outcome in (StepOutcome.APPLIED, StepOutcome.UNDONE)
    ]


def set_checksum(value):
    return {"spec": {"template": {"metadata": {"annotations": {"checksum/config": value}}}}}


def roll_back(shop):
    shop.world.helm.begin("shop", "store")
    shop.web.restore_template(shop.web.original, "helm")


@pytest.mark.parametrize("traits", [(), ("recreate",)], ids=["old pods serve", "total outage"])
async def test_an_upgrade_that_nobody_waits_for_is_fixed_at_once_and_the_command_is_given(traits):
    shop = build_shop(*traits)
    (incident,) = await shop.inject(CRASHING, 90)
    assert incident.status.phase is Phase.VERIFYING, incident.status.message
    (incident,) = await shop.wait(400)
    pager = shop.system.destinations["pager"]
    assert (incident.status.outcome, pager.pages_opened) == (Outcome.REMEDIATED, 0)
    assert pager.events == ["Acting", "Ended"]
    assert "helm rollback store -n shop" in build_content(pager.notices[-1]).text()
    assert "report success" not in repr(pager.notices)


async def start_waiting_upgrade(*traits, seconds):
    shop = build_shop(*traits)
    await shop.wait(60)
    shop.world.helm.wait("shop", "store")
    (incident,) = await shop.inject(CRASHING, seconds)
    assert (incident.status.phase, list_writes(shop)) == (Phase.PENDING, [])
    assert [entry.reason for entry in incident.status.timeline].count(Reason.AWAITING_ROLLBACK) == 1
    return shop


@pytest.mark.parametrize(("traits", "pages"), [((), 0), (("recreate",), 1)], ids=["old pods serve", "total outage"])
async def test_a_waiting_command_is_not_raced_and_only_an_outage_pages_meanwhile(traits, pages):
    shop = await start_waiting_upgrade(*traits, seconds=600)
    assert shop.system.destinations["pager"].pages_opened == pages
    shop.world.helm.finish("shop", "store", has_failed=True)
    await shop.wait(90)
    assert list_writes(shop) == [StepOutcome.APPLIED]


async def test_helms_own_rollback_ends_the_wait_without_a_write():
    shop = await start_waiting_upgrade(seconds=300)
    shop.world.helm.finish("shop", "store", has_failed=True)
    roll_back(shop)
    (incident,) = await shop.wait(600)
    assert (incident.status.outcome, list_writes(shop)) == (Outcome.SELF_HEALED, [])
    assert shop.system.destinations["pager"].pages_opened == 0


async def test_a_killed_command_is_not_awaited_for_ever():
    shop = await start_waiting_upgrade(seconds=900)
    await shop.wait(120)
    assert list_writes(shop) == [StepOutcome.APPLIED]


async def test_without_helms_records_its_timeout_is_awaited():
    shop = build_shop("recreate")
    del shop.world.prometheus.exporters["helm"]
    await shop.wait(330)
    await shop.inject(CRASHING, 320)
    assert list_writes(shop) == []
    await shop.wait(40)
    assert list_writes(shop) == [StepOutcome.APPLIED]


async def test_a_canary_controller_keeps_its_time_although_no_pod_serves():
    shop = build_shop(kind="Rollout")
    aborts_late = Edit({"spec": {"progressDeadlineAbort": True, "progressDeadlineSeconds": 1200}})
    (incident,) = await shop.inject([aborts_late, *CRASHING, Behave(fail_probes(), scope="running")], 400)
    assert "the canary controller" in incident.status.message
    assert list_writes(shop) == []


@pytest.mark.parametrize("start_seconds", [1.0, 45.0])
@pytest.mark.parametrize("phase", [Phase.DIAGNOSING, Phase.VOTING, Phase.EXECUTING])
async def test_helms_earlier_rollback_causes_no_write_page_or_credit(phase, start_seconds):
    shop = build_shop("recreate")
    await shop.inject([Behave({"ready_after": start_seconds}, scope="starting"), *CRASHING], 0)
    await shop.system.engine.run(
        seconds=90, until=lambda: any(i.status.phase is phase for i in shop.system.incidents())
    )
    assert (shop.system.incidents()[0].status.phase, list_writes(shop)) == (phase, [])
    roll_back(shop)
    (incident,) = await shop.wait(600)
    assert (list_writes(shop), shop.web.is_healthy()) == ([], True)
    assert (incident.status.outcome, shop.system.destinations["pager"].pages_opened) == (Outcome.SELF_HEALED, 0)


@pytest.mark.parametrize("seconds", [0, 30, 270])
async def test_helms_later_rollback_causes_no_second_write_or_page(seconds):
    shop = build_shop("recreate")
    await shop.inject(CRASHING, 0)
    await shop.system.engine.run(seconds=90, until=lambda: bool(list_writes(shop)))
    await shop.wait(seconds)
    roll_back(shop)
    (incident,) = await shop.wait(600)
    assert (list_writes(shop), get_template(shop.web.read())) == (
        [StepOutcome.APPLIED],
        get_template(shop.web.original),
    )
    assert (incident.status.outcome, shop.system.destinations["pager"].pages_opened) == (Outcome.REMEDIATED, 0)


@pytest.mark.parametrize("is_rolled_back", [False, True])
async def test_a_failed_verification_never_restores_the_crashing_release(is_rolled_back):
    shop = build_shop("recreate")
    await shop.inject(CRASHING, 0)
    await shop.system.engine.run(seconds=90, until=lambda: bool(list_writes(shop)))
    await shop.inject([Behave(fail_probes())], 20)
    if is_rolled_back:
        roll_back(shop)
    await shop.wait(900)
    assert (list_writes(shop), get_template(shop.web.read())) == (
        [StepOutcome.APPLIED],
        get_template(shop.web.original),
    )
    assert shop.system.destinations["pager"].open


@pytest.mark.parametrize("phase", [Phase.VOTING, Phase.EXECUTING, Phase.VERIFYING])
async def test_helms_rollback_of_a_configmap_and_its_checksum_stands(phase):
    """The operator restores only the ConfigMap, so Helm's rollback replaces the pods again."""
    shop, layout = build_shop("recreate", "env-config"), {"LAYOUT": "v2"}
    before = shop.web.read("ConfigMap")["data"]
    checksum = Edit(set_checksum("9f2c"), manager="helm")
    upgrade = [
        Behave(crash("invalid LAYOUT: v2"), settings=layout),
        Edit({"data": layout}, "ConfigMap", "helm"),
        checksum,
    ]
    await shop.inject(upgrade, 0)
    await shop.system.engine.run(
        seconds=90, until=lambda: any(i.status.phase is phase for i in shop.system.incidents())
    )
    assert shop.system.incidents()[0].status.phase is phase
    writes = list_writes(shop)
    shop.web.patch({"data": dict.fromkeys(layout) | before}, "helm", "ConfigMap")
    shop.web.patch(set_checksum(None), "helm")  # Helm keeps the restart annotation, which it does not own.
    (incident,) = await shop.wait(900)
    assert (list_writes(shop), shop.web.read("ConfigMap")["data"], shop.web.is_healthy()) == (writes, before, True)
    assert shop.system.destinations["pager"].pages_opened == 0
    assert (incident.status.outcome is Outcome.REMEDIATED) is bool(writes)


async def test_helms_rollback_ends_a_request_for_approval_without_an_escalation():
    shop = build_shop("recreate", mode=Mode.APPROVE)
    (incident,) = await shop.inject([Behave({"ready_after": 45.0}, scope="starting"), *CRASHING], 300)
    assert incident.status.phase is Phase.AWAITING_APPROVAL
    roll_back(shop)
    (incident,) = await shop.wait(300)
    pager = shop.system.destinations["pager"]
    assert (incident.status.outcome, pager.open, list_writes(shop)) == (Outcome.SELF_HEALED, {}, [])
    assert "Escalated" not in pager.events
