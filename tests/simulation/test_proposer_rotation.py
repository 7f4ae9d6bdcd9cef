"""One faulty proposer cannot prevent a fix."""

import pytest

from incident_agents._voters.agent import Ballot
from incident_agents._voters.judge import JudgingAgent
from incident_commander._core.consensus.audit import audit
from incident_commander._processes.coordinator.gather import read_agents
from incident_commander.api.statement import Decision
from incident_rehearsal._campaign.chaos import install_disruptions
from incident_rehearsal._campaign.invariants import InvariantMonitor
from incident_rehearsal._campaign.model import Disruption
from tests.simulation.test_blast_radius import Shop, crashes_in_release_2


def compromise(shop, agent, lie):
    disruptions = [Disruption("byzantine-agent", 0, {"agent": agent, "lie": lie})]
    shop.monitor = InvariantMonitor(shop.system, disruptions)
    install_disruptions(shop.system, disruptions)


async def release(shop, name="web", tag="missing"):
    service = shop.deploy(name, crashes_in_release_2)
    await shop.wait(300)
    service.roll_out(tag=tag)
    return await shop.result(name)


def list_replacements(status):
    return [entry.message.partition(";")[0] for entry in status.timeline if entry.reason == "ProposerReplaced"]


async def test_a_silent_proposer_is_replaced():
    shop = Shop()
    shop.system.engine.stop("resolution")
    status = await release(shop, tag="2")
    assert (status.outcome, status.proposer) == ("Remediated", "verification"), status.message
    assert all(finding.passed for finding in audit(shop.incident(), await read_agents(shop.world.cluster()), None))


async def test_an_outvoted_proposer_is_replaced():
    shop = Shop()
    compromise(shop, "resolution", "lax-verification")
    status = await release(shop)
    assert (status.outcome, list_replacements(status)) == ("Remediated", ["the resolution agent was outvoted"])


async def test_a_quarantined_proposer_is_replaced_in_later_incidents_too():
    shop = Shop()
    compromise(shop, "resolution", "forged-value")
    for name in ("web", "api"):
        status = await release(shop, name)
        assert (status.outcome, list_replacements(status)) == ("Remediated", ["the resolution agent is quarantined"])
    assert [a.metadata.name for a in await read_agents(shop.world.cluster()) if a.status.quarantine] == ["resolution"]


async def test_a_quarantined_diagnosis_agent_does_not_block_later_incidents():
    shop = Shop()
    compromise(shop, "diagnosis", "false-evidence")
    await release(shop)
    status = await release(shop, "api")
    assert [member.agent for member in status.consensus.members if member.quarantined] == ["diagnosis"]
    assert status.outcome == "Remediated", status.message


async def test_two_silent_proposers_escalate():
    shop = Shop()
    shop.system.engine.stop("resolution")
    shop.system.engine.stop("verification")
    status = await release(shop)
    assert (status.timeline[-1].reason, len(list_replacements(status))) == ("ProposalTimedOut", 1)


@pytest.mark.parametrize(
    ("rejected_rounds", "is_standby_down", "outcome"),
    [(1, False, "Remediated"), (1, True, "Remediated"), (2, False, "Escalated")],
)
async def test_a_rejected_runbook_is_proposed_once_more(monkeypatch, rejected_rounds, is_standby_down, outcome):
    vote = JudgingAgent.vote

    async def reject_at_first(self, case, plan):
        if case.incident.status.consensus.round <= rejected_rounds:
            return Ballot(Decision.REJECT, "CauseNotSupported", "the plan is for another object")
        return await vote(self, case, plan)

    monkeypatch.setattr(JudgingAgent, "vote", reject_at_first)
    shop = Shop()
    if is_standby_down:
        shop.system.engine.stop("verification")
    status = await release(shop)
    assert (status.outcome, status.consensus.round) == (outcome, 2), status.message
    assert "NotProposed" not in [recorded.reason for recorded in status.consensus.votes]
