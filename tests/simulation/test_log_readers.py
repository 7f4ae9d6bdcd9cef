"""Voters without logs cannot outvote log readers, and one reader cannot invent a log line."""

import pytest

from incident_agents._diagnosis.reasons import dependency_health
from incident_agents._voters.diagnosis.agent import DiagnosisAgent
from incident_agents._voters.resolution.agent import ResolutionAgent
from incident_commander._core.consensus.audit import audit
from incident_commander._core.consensus.log_readers import UNCONFIRMED_REASON
from incident_commander._core.tables.autonomy.way_back_facts import Symptom
from incident_commander._fixes.planning.autonomy import way_back
from incident_commander._processes.coordinator.gather import read_agents
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Phase
from incident_rehearsal._campaign.invariants.writes import list_foreign_writes
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.prometheus.rules import Rule
from tests.simulation.run import withhold_logs
from tests.simulation.test_blast_radius import MOUNT, Shop

REFUSED = (
    'django.db.utils.OperationalError: connection to server at "db" (10.96.0.7), port 5432 failed: '
    'FATAL:  password authentication failed for user "shop"'
)


async def rotate_password_in_database(shop):
    """Fail the readiness probes of a running application, which only its log explains."""
    rotated = []

    def program(context):
        def check_database():
            for pod, container in shop.world.kubelet.running() if rotated else ():
                if pod["metadata"]["name"] == context.pod["metadata"]["name"]:
                    container.write_log(f"{shop.world.clock.now():%Y-%m-%dT%H:%M:%SZ} ERROR {REFUSED}")
            return not rotated

        return Behaviour(accepts_probes=check_database)

    shop.deploy("db")
    shop.deploy("web", program, env={"DB_HOST": "db"})
    await shop.wait(1800)
    rotated.append(True)
    return await shop.result()


@pytest.fixture
def proposer_ignores_report(monkeypatch):
    """Plan from the proposer's own evidence, as after a wait for related Incidents."""
    propose = ResolutionAgent._propose

    async def propose_own(self, case, _):
        return await propose(self, case, (await self._source.diagnosis(case.incident))[1].hypotheses)

    monkeypatch.setattr(ResolutionAgent, "_propose", propose_own)


@pytest.fixture
def restart_has_a_proof(monkeypatch):
    """Give the restart of a hang the proof of a leak, so that only the log readers keep it from being automatic."""
    monkeypatch.setitem(way_back._SYMPTOMS, Cause.APP_NOT_ANSWERING, Symptom.LEAK)
    monkeypatch.setattr(dependency_health, "LEAK_CAUSES", {Cause.APP_NOT_ANSWERING})


@pytest.mark.usefixtures("restart_has_a_proof")
@pytest.mark.parametrize(("withheld", "rounds"), [((), []), (("resolution",), [(4, 2, "Rejected")])])
async def test_a_password_rotated_in_the_database_causes_no_restart(proposer_ignores_report, withheld, rounds):
    shop = Shop()
    withhold_logs(shop.system, withheld)
    status = await rotate_password_in_database(shop)
    assert (status.phase, status.cause) == (Phase.ESCALATED, Cause.DATABASE_CREDENTIALS_INVALID)
    assert [(past.approvals, past.rejections, past.decision) for past in status.consensus.history] == rounds
    assert not list_foreign_writes(shop.system)


@pytest.mark.usefixtures("restart_has_a_proof")
async def test_the_only_log_reader_forces_approval_by_rejecting(proposer_ignores_report):
    shop = Shop()
    withhold_logs(shop.system)
    status = await rotate_password_in_database(shop)
    assert (status.phase, status.votes) == (Phase.AWAITING_APPROVAL, "5/6"), status.message
    assert status.plan.approval_reason == UNCONFIRMED_REASON
    await shop.wait(660)  # longer than the votes on an automatic plan are valid
    assert not list_foreign_writes(shop.system)
    shop.decide(shop.incident(), approval={"planDigest": status.plan.digest, "decision": "Approve", "approver": "ada"})
    await shop.wait(10)
    assert list_foreign_writes(shop.system)
    assert all(finding.passed for finding in audit(shop.incident(), await read_agents(shop.world.cluster()), None))


async def test_a_fix_that_the_only_log_reader_supports_stays_automatic():
    shop = Shop()
    withhold_logs(shop.system)
    await shop.break_web_by_edit()
    assert (await shop.result()).outcome == "Remediated"


async def test_a_forged_configuration_error_does_not_waive_approval(monkeypatch):
    speak = DiagnosisAgent.speak

    async def forge(self, case):
        if (diagnosis := await speak(self, case)) is None:
            return None
        error = {"configError": 'fatal: invalid value "5x" for TIMEOUT'}
        forged = [h.model_copy(update={"facts": h.facts | error}) for h in diagnosis.hypotheses]
        return diagnosis.model_copy(update={"hypotheses": forged})

    monkeypatch.setattr(DiagnosisAgent, "speak", forge)
    monkeypatch.setattr("tests.simulation.test_blast_radius.REJECTS_TIMEOUT", Behaviour(exit_after=1.0))
    shop = Shop(rollback="")
    await shop.break_web_by_edit()
    status = await shop.result()
    assert (status.phase, shop.timeout) == (Phase.AWAITING_APPROVAL, "5x")


@pytest.mark.parametrize("withheld", [(), ("resolution", "verification")])
async def test_a_release_that_fails_requests_while_ready_reaches_a_quorum(withheld):
    shop = Shop(rollback="", rules=[Rule("OrdersLost", "shop_lost_orders > 0.1", 120.0, "critical")])
    withhold_logs(shop.system, withheld)
    error = "ERROR django.security.DisallowedHost Invalid HTTP_HOST header: 'shop.example'. You may need to add it"
    failing = Behaviour(periodic_log=error, periodic_log_seconds=5, metrics={"shop_lost_orders": lambda _: 0.9})
    working = Behaviour(metrics={"shop_lost_orders": lambda _: 0.0})
    web = shop.deploy("web", lambda context: failing if "ALLOWED_HOSTS" in context.env else working)
    await shop.wait(1800)
    web.roll_out(env={"ALLOWED_HOSTS": "localhost"})
    status = await shop.result()
    assert (status.phase, status.plan.steps[0].action) == (Phase.AWAITING_APPROVAL, "RollbackRollout"), status.message
    assert status.plan.rests_on_logs is bool(withheld), status.plan.approval_reason


async def test_an_error_that_is_logged_after_the_published_diagnosis_still_reaches_a_quorum(monkeypatch):
    speak = DiagnosisAgent.speak

    async def speak_early(self, case):
        if (diagnosis := await speak(self, case)) is None:
            return None
        early = [h.model_copy(update={"facts": h.facts | {"configError": ""}}) for h in diagnosis.hypotheses]
        return diagnosis.model_copy(update={"hypotheses": early})

    monkeypatch.setattr(DiagnosisAgent, "speak", speak_early)
    shop = Shop()
    await shop.break_web_by_edit()
    status = await shop.result()
    assert status.outcome == "Remediated", status.message


async def test_a_restart_is_offered_if_a_rotated_login_fails_in_only_one_pod():
    shop, rejected = Shop(), []

    def program(context):
        def log_in():
            name = context.pod["metadata"]["name"]
            for pod, container in shop.world.kubelet.running() if name in rejected else ():
                if pod["metadata"]["name"] == name:
                    container.write_log('FATAL: password authentication failed for user "orders-1"')
            return name not in rejected

        return Behaviour(accepts_probes=log_in)

    shop.add_policy("web", actions=["RestartRollout"])
    shop.world.set_config("shop", "login", {"DB_LOGIN": "orders-1"})
    web = shop.deploy("web", program, config="login")
    web.roll_out(**MOUNT)
    await shop.wait(1800)
    shop.world.set_config("shop", "login", {"DB_LOGIN": "orders-2"})
    await shop.wait(2)
    shop.set_timeout("6")  # Voters without logs suspect this edit instead.
    rejected.append(web.stage(None, "").pods()[0]["metadata"]["name"])
    status = await shop.result()
    assert (status.phase, status.action) == (Phase.AWAITING_APPROVAL, "RestartRollout"), status.message
