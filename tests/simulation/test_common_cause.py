"""An external outage causes no rollbacks and one notification per audience; bad releases are still rolled back."""

from collections.abc import Sequence

import pytest

from incident_commander._fixes.guards.stops import BREAKER_CONFIG_MAP
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.notification_policy import NotificationPolicy
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_rehearsal._simulator.behaviour import Behaviour, Context, Exit
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

TEAMS = ("alpha", "bravo", "delta")
TIMEOUT = "FATAL: dial tcp 203.0.113.7:443: i/o timeout"


class Inbox:
    def __init__(self) -> None:
        self.notices: list[object] = []

    async def send(self, notice: object, key: str, thread: str = "") -> str:
        self.notices.append(notice)
        return ""


class Tenants:
    """One Deployment per team. While a team is in ``down``, it exits with its error or, without one, is unready."""

    def __init__(self, errors: Sequence[str], *, routed: bool = False) -> None:
        self.errors = dict(zip(TEAMS, errors, strict=False))
        self.down: set[str] = set()
        self.inboxes = {name: Inbox() for name in (self.errors if routed else ["chat"])}
        routes = [
            {"metadata": {"name": team}, "spec": {"match": {"namespaces": [team]}, "notify": [{"destination": team}]}}
            for team in (self.errors if routed else ())
        ]
        self.world = World(1)
        notify = [NotificationPolicy.model_validate(route) for route in routes]
        self.system = RehearsedSystem(
            self.world,
            policies=[build_policy(Mode.AUTO, release_grace_seconds=0)],
            destinations=self.inboxes,
            notify=notify,
        )
        self.world.add_node("node-1", cpu="32", memory="64Gi")
        self.services = [Service(self.world, team, "api", self._behave, ("1", "2", "bad"), 2) for team in self.errors]
        for service in self.services:
            self.world.add_namespace(service.namespace, managed=True, rollback="safe")
            service.deploy()

    def _behave(self, context: Context) -> Behaviour:
        team = context.pod["metadata"]["namespace"]
        if not self.errors[team]:
            return Behaviour(accepts_probes=lambda: team not in self.down)
        crash = Exit(1, (self.errors[team],))
        if team in self.down or context.tag == "bad":
            return Behaviour(exit_after=1.0, exit=crash)
        return Behaviour(failing=lambda: crash if team in self.down else None)

    async def release(self, tag: str, seconds: int) -> None:
        await self.system.engine.run(seconds=700)
        for service in self.services:
            service.roll_out(tag=tag, change="release")
        await self.system.engine.run(seconds=seconds)

    async def run_outage(self, teams: Sequence[str], seconds: int) -> None:
        self.down = set(teams)
        await self.system.engine.run(seconds=seconds)

    async def deliver_first_team(self, payload) -> None:
        if payload["alerts"][0]["labels"]["namespace"] == TEAMS[0]:
            await self.system.receive(payload)

    def count_escalations(self) -> int:
        return sum(entry.phase is Phase.ESCALATED for one in self.system.incidents() for entry in one.status.timeline)


@pytest.mark.parametrize(
    ("errors", "healthy_seconds", "note"),
    [
        ([TIMEOUT] * 3, 900, "2 other workloads also began failing"),
        (["FATAL: dial tcp: lookup api.vendor.example: no such host"] * 3, 400, "Suspected shared cause"),
    ],
    ids=["same error", "recognised external host"],
)
async def test_an_external_outage_changes_nothing_and_notifies_once(errors, healthy_seconds, note) -> None:
    tenants = Tenants(errors)
    await tenants.release("2", healthy_seconds)
    await tenants.run_outage(TEAMS, 600)
    (notice,) = tenants.inboxes["chat"].notices
    assert note in str(notice)
    await tenants.run_outage([], 1300)
    assert tenants.count_escalations() == 1
    assert [one.status.outcome for one in tenants.system.incidents()] == [Outcome.SELF_HEALED] * 3
    assert not any(one.status.execution.attempts for one in tenants.system.incidents())
    assert tenants.world.api.store.get(kinds.CONFIG_MAP, OPERATOR_NAMESPACE, BREAKER_CONFIG_MAP) is None


async def test_a_wide_outage_without_errors_makes_one_offer_and_changes_nothing() -> None:
    tenants = Tenants([""] * 3)
    await tenants.release("2", 400)
    await tenants.run_outage(TEAMS, 600)
    (notice,) = tenants.inboxes["chat"].notices
    assert (notice.event, "only the timing links them" in str(notice)) == ("ApprovalRequired", True)
    await tenants.run_outage([], 1300)
    assert [one.status.outcome for one in tenants.system.incidents()] == [Outcome.SELF_HEALED] * 3
    assert not any(one.status.execution.attempts for one in tenants.system.incidents())


async def test_workloads_with_different_errors_keep_their_causes_and_offers() -> None:
    tenants = Tenants(["panic: no flags", "Fehler 17", "KeyError: 'region'"])
    await tenants.release("2", 120)
    await tenants.run_outage(TEAMS, 200)
    states = {(one.status.phase, one.status.cause, one.status.action) for one in tenants.system.incidents()}
    assert states == {(Phase.AWAITING_APPROVAL, "CrashAfterRollout", "RollbackRollout")}
    notices = tenants.inboxes["chat"].notices
    assert ["2 other workloads also began failing" in str(notice) for notice in notices] == [True] * 3
    assert all(e.reason != Reason.CORRELATING for one in tenants.system.incidents() for e in one.status.timeline)


async def test_each_audience_is_notified_without_the_names_of_other_namespaces() -> None:
    tenants = Tenants([TIMEOUT] * 3, routed=True)
    await tenants.release("2", 400)
    await tenants.run_outage(TEAMS, 300)
    for team, inbox in tenants.inboxes.items():
        (notice,) = inbox.notices
        assert "203.0.113.7" in str(notice)
        visible = f"{notice} {tenants.system.incidents(team)[0].status.model_dump(exclude={'delivered'})}"
        assert [name for name in TEAMS if name in visible.replace("v1alpha1", "")] == [team]


async def test_a_workload_that_does_not_recover_with_the_others_is_escalated() -> None:
    tenants = Tenants([TIMEOUT] * 2)
    await tenants.release("2", 400)
    await tenants.run_outage(TEAMS, 300)
    (team,) = (one.metadata.namespace for one in tenants.system.incidents() if one.status.phase is Phase.PLANNING)
    await tenants.run_outage([team], 1500)
    assert tenants.system.incidents(team)[0].status.phase is Phase.ESCALATED


async def test_a_release_that_ran_healthily_is_rolled_back_only_with_approval() -> None:
    tenants = Tenants([TIMEOUT])
    await tenants.release("2", 400)
    await tenants.run_outage(TEAMS, 300)
    (incident,) = tenants.system.incidents()
    assert incident.status.phase is Phase.AWAITING_APPROVAL


async def test_simultaneous_bad_releases_are_rolled_back_without_waiting() -> None:
    tenants = Tenants([TIMEOUT] * 3)
    await tenants.release("bad", 800)
    incidents = tenants.system.incidents()
    assert [one.status.outcome for one in incidents] == [Outcome.REMEDIATED] * 3
    assert all(entry.reason != Reason.CORRELATING for one in incidents for entry in one.status.timeline)


@pytest.mark.parametrize(("peer_lead_seconds", "is_alone"), [(0, False), (200, True)])
async def test_peers_count_before_their_alerts_arrive(peer_lead_seconds: int, is_alone: bool) -> None:
    tenants = Tenants([""] * 3)
    tenants.system.engine.receiver = tenants.deliver_first_team
    await tenants.run_outage([], 700)
    await tenants.run_outage(TEAMS[1:], peer_lead_seconds)
    await tenants.run_outage(TEAMS, 300)
    (incident,) = tenants.system.incidents()
    plan = incident.status.plan
    assert (bool(plan) and plan.autonomy.rule == "UnknownWayBack", incident.status.execution.attempts) == (is_alone, [])
    assert ("also began failing" in str(tenants.inboxes["chat"].notices)) != is_alone


def use_recreate(deployment):
    return deployment | {"spec": deployment["spec"] | {"strategy": {"type": "Recreate"}}}


@pytest.mark.parametrize("own_error", [TIMEOUT, ""])
@pytest.mark.parametrize("is_shared", [True, False], ids=["outage", "bad releases"])
async def test_crashing_workloads_without_alerts_are_peers_if_they_were_healthy(
    own_error: str, is_shared: bool
) -> None:
    tenants = Tenants([own_error, TIMEOUT, TIMEOUT])
    tenants.system.engine.receiver = tenants.deliver_first_team
    await tenants.release("2", 120)
    for service in () if is_shared else tenants.services[1:]:
        tenants.world.api.change(kinds.DEPLOYMENT, service.namespace, "api", use_recreate, manager="helm")
        service.roll_out(tag="bad", change="release")
    await tenants.run_outage(TEAMS if is_shared else TEAMS[:1], 300)
    (incident,) = tenants.system.incidents()
    assert ("began failing" in str(tenants.inboxes["chat"].notices)) is is_shared, incident.status.message
    assert not (is_shared and incident.status.execution.attempts)
