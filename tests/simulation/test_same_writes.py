"""Two plans with the same writes are the same plan, and an approved one survives a change of diagnosis."""

import pytest

from incident_agents._voters import judge
from incident_agents._voters.agent import Ballot
from incident_agents._voters.review import Review
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Phase, RoundDecision
from incident_commander.api.presets import Preset
from incident_commander.api.reasons import VoteReason
from incident_commander.api.statement import Decision
from tests.simulation.preset_shop import SETTINGS, PresetShop

ERRORS, UNREADY = {"error_ratio": 0.4}, {"accepts_probes": lambda: False}
RESTART = {"kubectl.kubernetes.io/restartedAt": "2026-01-05T10:01:00Z"}


async def edit_and_restart(fault):
    def behave(context):
        return fault if context.env.get("MODE") == "slow" else {}

    options = {"strategy": "Recreate"} if fault is UNREADY else {}
    shop = await PresetShop(behave, preset=Preset.APPROVE, **options).settle()
    data = SETTINGS | {"MODE": "slow"}
    shop.world.api.change(kinds.CONFIG_MAP, "shop", "web", lambda old: old | {"data": data}, manager="kubectl-edit")
    await shop.run(3)
    shop.edit_template(lambda template: template["metadata"].update(annotations=RESTART))
    return shop


def diagnose_as(monkeypatch, choose):
    """Replace what every voter concludes from its own diagnosis."""
    monkeypatch.setattr(judge, "select_confirmed_hypothesis", lambda *_: None)
    monkeypatch.setattr(judge, "confirm_reported_change", lambda *_: None)
    monkeypatch.setattr(judge, "review_diagnosis", lambda _, __, ___, diagnosis, **____: choose(diagnosis))


@pytest.mark.parametrize(
    ("fault", "runbook", "other_cause"),
    [
        (ERRORS, "revert-harmful-change", Cause.CONFIGURATION_CHANGED),
        (UNREADY, "revert-configuration-and-restart", Cause.HARMFUL_CHANGE),
    ],
)
async def test_voters_approve_the_writes_that_they_derive_from_another_runbook(
    monkeypatch, fault, runbook, other_cause
):
    def choose(diagnosis):
        change = next(h for h in diagnosis.hypotheses if h.cause is Cause.HARMFUL_CHANGE)
        return change.model_copy(update={"cause": other_cause})

    shop = await edit_and_restart(fault)
    diagnose_as(monkeypatch, choose)
    await shop.decide()
    consensus = shop.status.consensus
    assert (consensus.round, consensus.decision) == (1, RoundDecision.CERTIFIED), consensus.history
    assert shop.status.plan.runbook == runbook


@pytest.mark.parametrize(
    ("objection", "has_ended"),
    [
        (Ballot(Decision.REJECT, VoteReason.CAUSE_NOT_SUPPORTED, "another cause ranks first"), False),
        (Ballot(Decision.ABSTAIN, VoteReason.CAUSE_UNKNOWN, "no cause"), False),
        (Ballot(Decision.ABSTAIN, VoteReason.CAUSE_UNKNOWN, "no cause"), True),
    ],
    ids=["other cause", "no cause", "recovered"],
)
async def test_an_approved_fix_is_dropped_only_if_the_harm_has_ended(monkeypatch, objection, has_ended):
    shop = await edit_and_restart(ERRORS)
    await shop.decide()
    assert shop.status.phase is Phase.AWAITING_APPROVAL
    digest = shop.status.plan.digest
    diagnose_as(monkeypatch, lambda _: Review(objection, read_logs=True))
    if has_ended:
        shop.change_running_pods(error_ratio=0.0)
    await shop.run(70)
    shop.approve()
    await shop.run(90)
    assert [write.plan_digest for write in shop.writes] == ([] if has_ended else [digest]), shop.status.message
