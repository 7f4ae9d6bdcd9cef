"""Honest voters agree on a plan although not all of them read logs."""

import copy

import pytest

from incident_agents._voters.agent import Ballot
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.reasons import VoteReason
from incident_commander.api.statement import Decision
from incident_rehearsal._campaign.run import run_trial
from incident_rehearsal._simulator.behaviour import Behaviour, Exit, Image
from tests.simulation.run import withhold_logs
from tests.simulation.test_blast_radius import Shop
from tests.simulation.test_fault_families import GENERATED, compose

ERROR = "dial tcp: lookup dbb on 10.96.0.10:53: no such host"


async def report(shop, kind, name):
    spec = {"severity": "Warning", "targetRef": kind.body(namespace="shop", name=name), "description": "failing"}
    shop.world.apply(kinds.INCIDENT, "shop", {"metadata": {"name": "reported"}, "spec": spec})

    def read_status():
        return next(i for i in shop.system.incidents() if i.metadata.name == "reported").status

    shop.system.engine.receiver = None
    stops = (Phase.AWAITING_APPROVAL, Phase.VERIFYING, Phase.ESCALATED)
    assert await shop.system.engine.run(seconds=600, until=lambda: read_status().phase in stops)
    return read_status()


async def break_new_cron_job(shop, restart_policy="Never", backoff_limit=6):
    def program(context):
        return Behaviour(exit_after=1.0, exit=Exit(0) if context.env["DB_HOST"] == "db" else Exit(1, (ERROR,)))

    def edit(old):
        new = copy.deepcopy(old)
        new["spec"]["jobTemplate"]["spec"]["template"]["spec"]["containers"][0]["env"][0]["value"] = "dbb"
        return new

    shop.system.engine.receiver = None
    shop.world.registry.publish(Image("export", frozenset({"1"}), program))
    container = {"name": "export", "image": "export:1", "env": [{"name": "DB_HOST", "value": "db"}]}
    template = {"metadata": {}, "spec": {"restartPolicy": restart_policy, "containers": [container]}}
    spec = {"schedule": "* * * * *", "jobTemplate": {"spec": {"backoffLimit": backoff_limit, "template": template}}}
    shop.world.apply(kinds.CRON_JOB, "shop", {"metadata": {"name": "export"}, "spec": spec})
    await shop.wait(5)
    shop.world.api.change(kinds.CRON_JOB, "shop", "export", edit, manager="kubectl-edit")
    await shop.wait(110)
    return await report(shop, kinds.CRON_JOB, "export")


def build_single_reader_shop():
    shop = Shop()
    withhold_logs(shop.system)
    return shop


def assert_certified_for_approval(status, runbook):
    dissent = [(vote.agent, vote.reason) for vote in status.consensus.votes if vote.decision == "Reject"]
    assert (dissent, status.consensus.round) == ([], 1), status.message
    assert (status.phase, status.plan.runbook) == (Phase.AWAITING_APPROVAL, runbook), status.message


@pytest.mark.parametrize("restart_policy", ["Never", "OnFailure"])
@pytest.mark.parametrize("withheld", [False, True])
async def test_a_cron_job_whose_first_job_is_still_retrying(restart_policy, withheld):
    status = await break_new_cron_job(build_single_reader_shop() if withheld else Shop(), restart_policy)
    assert_certified_for_approval(status, "revert-cron-job")
    assert status.plan.rests_on_logs is withheld


@pytest.mark.slow
def test_a_client_that_only_the_access_log_identifies_is_blocked_after_one_vote():
    result = run_trial(compose("flooding-client", "attended"), GENERATED, trace=True)
    assert (result.runbooks, result.violations) == (("limit-flooding-client",), ()), "\n".join(result.trace)
    assert not any("QuorumNotReached" in line for line in result.trace)


async def test_a_plan_that_voters_derive_without_logs_is_not_marked():
    status = await break_new_cron_job(build_single_reader_shop(), backoff_limit=0)
    assert_certified_for_approval(status, "revert-cron-job")
    assert not status.plan.rests_on_logs


async def test_voters_reject_a_proposer_that_hides_its_reliance_on_logs(monkeypatch):
    monkeypatch.setattr("incident_agents._voters.resolution.agent.require_log_approval", lambda plan: plan)
    status = await break_new_cron_job(build_single_reader_shop())
    assert {(past.runbook, past.decision) for past in status.consensus.history} == {("revert-cron-job", "Rejected")}


async def test_a_plan_that_rests_on_logs_fails_once_the_logs_no_longer_support_it(monkeypatch):
    ballot = Ballot(Decision.REJECT, VoteReason.CAUSE_NOT_SUPPORTED, "newer log lines show another cause")
    monkeypatch.setattr("incident_agents._voters.diagnosis.agent.vote", lambda *_: ballot)
    status = await break_new_cron_job(build_single_reader_shop())
    assert status.consensus.certificate is None
    assert "diagnosis (CauseNotSupported)" in status.consensus.history[0].message
