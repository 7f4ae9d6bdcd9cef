"""Pages follow the state of the problem after every outcome."""

from typing import Any

import pytest

from incident_commander._adapters.destinations.content import Stage, build_content
from incident_commander._processes.coordinator.problem import has_open_page
from incident_commander._processes.coordinator.problem_monitor import ProblemMonitor
from incident_commander._processes.notifier.schedule import build_watch_filter
from incident_commander.api import kinds
from incident_commander.api.incident import Incident, Outcome
from incident_commander.api.meta import format_time
from incident_commander.api.policy import Mode
from incident_commander.errors import NotDelivered, Unavailable
from incident_rehearsal._campaign.invariants import InvariantMonitor
from incident_rehearsal._campaign.invariants.paging import Pager, check_pages
from incident_rehearsal._simulator.behaviour import Behaviour, Context, Exit
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.unit.processes.notifier.story import policy as notification

CRASH = Exit(1, ("panic: index out of range",))
LADDER = {
    "notify": [{"destination": "pager", "remindEvery": "10m"}],
    "escalation": [{"after": "5m", "destinations": ["lead"]}],
}


class Outage:
    """Workloads that crash after a release, in every revision, until ``failing`` is cleared."""

    def __init__(self, mode: Mode, *routes: dict[str, Any], workloads: int = 1) -> None:
        self.world, self.pager, self.lead, self.failing = World(1), Pager(), Pager(), False
        self.pager.is_healthy = self.lead.is_healthy = lambda: not self.failing
        self.system = RehearsedSystem(
            self.world,
            policies=[build_policy(mode)],
            destinations={"pager": self.pager, "lead": self.lead},
            notify=[notification(f"route-{n}", **route) for n, route in enumerate(routes)],
        )
        self.world.add_node("node", cpu="32", memory="64Gi")
        self.services = []
        for number in range(workloads):
            self.world.add_namespace(f"team-{number}", managed=True, rollback="safe")
            self.services.append(Service(self.world, f"team-{number}", "web", self._program, ("1.0", "1.1", "1.2"), 1))
            self.services[-1].deploy()

    def _program(self, context: Context) -> Behaviour:
        if self.failing:
            return Behaviour(start_lines=("starting",), exit_after=1.0, exit=CRASH)
        return Behaviour(start_lines=("starting",), failing=lambda: CRASH if self._was_rolled_back() else None)

    def _was_rolled_back(self) -> bool:
        incidents = self.world.api.store.scan(kinds.INCIDENT)
        return self.failing and any(body.get("status", {}).get("execution", {}).get("attempts") for body in incidents)

    @property
    def incident(self) -> Incident:
        return self.system.incidents()[0]

    async def start(self, **spec: Any) -> Outage:
        await self.wait(10)
        self.failing = True
        self.release("1.1")
        if spec:
            await self.system.engine.run(seconds=3600, until=lambda: bool(self.system.incidents()))
            self.edit(**spec)
        assert await self.system.engine.run(seconds=3600, until=lambda: bool(self.pager.notices))
        return self

    def release(self, tag: str) -> None:
        for service in self.services:
            service.roll_out(tag=tag)

    async def wait(self, minutes: float) -> None:
        await self.system.engine.run(seconds=minutes * 60)

    async def recover(self) -> None:
        self.failing = False
        await self.wait(25)

    def edit(self, **changes: Any) -> None:
        spec = {key: value for key, value in (self.incident.spec.to_json() | changes).items() if value is not None}
        self.world.edit(kinds.INCIDENT, "team-0", self.incident.metadata.name, spec=spec)

    def decide(self, decision: str) -> None:
        assert self.incident.status.plan is not None
        self.edit(approval={"planDigest": self.incident.status.plan.digest, "decision": decision, "approver": "ann"})

    def replace_monitor(self, alert_states: Any, *, prometheus: bool = True) -> None:
        user, world = service_account("coordinator"), self.world
        monitor = ProblemMonitor(
            world.cluster(user), world.metrics(user) if prometheus else None, world.clock, alert_states
        )
        self.system.engine.components["problem-monitor"].process = monitor


@pytest.mark.parametrize(
    ("mode", "decision", "outcome"),
    [
        (Mode.OBSERVE, None, Outcome.RECOMMENDED),
        (Mode.APPROVE, "Reject", Outcome.REJECTED),
        (Mode.APPROVE, None, Outcome.EXPIRED),
        (Mode.APPROVE, "Approve", Outcome.ESCALATED),
    ],
)
async def test_page_resolves_on_recovery_and_no_earlier(mode: Mode, decision: str | None, outcome: Outcome) -> None:
    outage = await Outage(mode).start()
    if decision:
        outage.decide(decision)
    await outage.wait(30)
    assert outage.incident.status.outcome is outcome
    assert has_open_page(outage.incident.to_json())
    assert not list(check_pages(outage.system))
    await outage.recover()
    assert not outage.pager.open
    assert not has_open_page(outage.incident.to_json())
    assert len(outage.pager.keys) == len(set(outage.pager.keys))


async def test_new_revision_resolves_the_page_without_waiting_for_a_flap() -> None:
    outage = await Outage(Mode.OBSERVE).start()
    outage.system.engine.stop("notifier-lead")
    wakes_lead = build_watch_filter("lead", lambda: outage.system.rules)
    outage.failing = False
    outage.release("1.2")
    await outage.wait(9)
    assert outage.pager.events == ["Recommended", "Recovered"]
    assert wakes_lead(outage.incident.to_json())


async def test_failed_fix_escalates_although_it_was_approved() -> None:
    outage = await Outage(Mode.APPROVE, LADDER).start()
    outage.decide("Approve")
    await outage.wait(35)
    assert "Reminder" in outage.pager.events
    assert "Escalated" in outage.lead.events


async def test_page_of_an_escalation_step_is_acknowledged_and_resolved() -> None:
    outage = await Outage(Mode.APPROVE, LADDER).start()
    await outage.wait(25)
    for claim, stage in (({"by": "ann", "at": format_time(outage.world.clock.now())}, Stage.TAKEN), (None, Stage.CALL)):
        outage.edit(claim=claim)
        await outage.wait(1)
        assert outage.lead.open[outage.incident.metadata.uid] is stage
    await outage.recover()
    assert not outage.lead.open


async def test_silence_pauses_paging_until_it_expires() -> None:
    outage = await Outage(Mode.APPROVE, LADDER).start()
    outage.world.alertmanager.silences.append({"namespace": "team-0"})
    await outage.wait(30)
    assert (outage.pager.events, outage.lead.events) == (["ApprovalRequired", "Silenced"], [])
    outage.world.alertmanager.silences.clear()
    await outage.wait(7)
    assert outage.pager.open[outage.incident.metadata.uid] is Stage.CALL
    assert outage.incident.metadata.uid in outage.lead.open


@pytest.mark.parametrize(("minutes_late", "violations"), [(0, 0), (3, 1)])
async def test_only_a_timely_matching_silence_excuses_a_missing_page(minutes_late: int, violations: int) -> None:
    outage = await Outage(Mode.OBSERVE).start()
    outage.world.alertmanager.add_silence({"namespace": "unrelated"})
    await outage.wait(minutes_late)
    outage.world.alertmanager.add_silence({"namespace": "team-0"})
    outage.pager.open.clear()
    assert len(list(check_pages(outage.system))) == violations


@pytest.mark.parametrize("source", ["prometheus", "alertmanager"])
async def test_recovery_during_a_silence_resolves_the_page(source: str) -> None:
    outage = await Outage(Mode.APPROVE, LADDER).start()
    states = outage.world.alertmanager.alert_states if source == "alertmanager" else None
    outage.replace_monitor(states, prometheus=source == "prometheus")
    outage.world.alertmanager.silences.append({"namespace": "team-0"})
    await outage.wait(20)
    await outage.recover()
    assert not outage.pager.open | outage.lead.open
    assert outage.incident.status.outcome is Outcome.SELF_HEALED


async def test_paging_resumes_if_alertmanager_stays_unreachable() -> None:
    async def unreachable() -> dict[str, bool]:
        raise Unavailable("connection refused")

    outage = await Outage(Mode.OBSERVE).start()
    outage.world.alertmanager.silences.append({"namespace": "team-0"})
    await outage.wait(2)
    outage.replace_monitor(unreachable)
    for stage in (Stage.TAKEN, Stage.CALL):
        await outage.wait(4)
        assert [*outage.pager.open.values()] == [stage]


async def test_resolve_is_retried_for_longer_than_other_messages(monkeypatch: pytest.MonkeyPatch) -> None:
    async def unavailable(*_: object) -> str:
        raise NotDelivered("503")

    outage = await Outage(Mode.OBSERVE).start()
    with monkeypatch.context() as patch:
        patch.setattr(outage.pager, "send", unavailable)
        await outage.recover()
        await outage.wait(70)
    await outage.wait(2)
    assert not outage.pager.open


async def test_severity_increase_routes_the_incident_again() -> None:
    warning = {"match": {"severities": ["Warning"]}, "notify": [{"destination": "pager"}]}
    critical = {"match": {"severities": ["Critical"]}, "notify": [{"destination": "lead"}]}
    outage = await Outage(Mode.OBSERVE, warning, critical).start(severity="Warning")
    await outage.wait(1)
    assert not outage.lead.notices
    outage.edit(severity="Critical")
    await outage.wait(1)
    assert [(notice.event, notice.severity) for notice in outage.lead.notices] == [("Recommended", "Critical")]
    await outage.recover()
    assert not outage.pager.open | outage.lead.open


async def test_digest_is_resolved_with_its_last_incident() -> None:
    route = {"notify": [{"destination": "pager"}], "digest": {"moreThan": 1, "within": "2m"}}
    outage = await Outage(Mode.OBSERVE, route, workloads=4).start()
    await outage.wait(5)
    assert any(key.startswith("digest/") for key in outage.pager.open)
    opened = outage.pager.pages_opened
    outage.system.engine.start("notifier-pager")
    await outage.recover()
    assert (outage.pager.open, outage.pager.pages_opened, outage.pager.resolved_early) == ({}, opened, [])


async def test_deleted_target_resolves_the_page_and_reports_no_change() -> None:
    outage = await Outage(Mode.APPROVE).start()
    outage.world.api.delete(kinds.DEPLOYMENT, "team-0", "web")
    await outage.wait(10)
    assert not outage.pager.open
    assert "The operator changed nothing. The target was deleted." in build_content(outage.pager.notices[-1]).message


@pytest.mark.parametrize("decision", ["Approve", "Reject"])
async def test_upgrade_does_not_page_for_old_incidents(decision: str) -> None:
    outage = await Outage(Mode.APPROVE, LADDER).start()
    outage.decide(decision)
    await outage.system.engine.run(seconds=3600, until=outage.system.settled)
    await outage.wait(0.5)
    body = outage.incident.to_json()
    del body["status"]["problem"]
    body["status"]["told"] = {name: {"at": told["at"]} for name, told in body["status"]["told"].items()}
    for name in ("pager", "lead"):
        assert build_watch_filter(name, lambda: outage.system.rules)(body) is None


async def test_a_page_that_outlasts_the_outage_violates_the_invariant() -> None:
    outage = await Outage(Mode.OBSERVE).start()
    monitor = InvariantMonitor(outage.system)
    outage.system.engine.stop("problem-monitor")
    outage.failing = False
    await outage.wait(12)
    assert (monitor.is_calm(), monitor.finish()) == (False, [])
    await outage.wait(20)
    assert [violation.invariant for violation in monitor.finish()] == ["paging"]
