"""Nothing is called mended that only looks so, and nothing is waited for that plainly fails."""

from dataclasses import replace

from incident_commander.api.incident import Incident, Outcome, Phase, StepOutcome
from incident_commander.api.kinds import CONFIG_MAP, INCIDENT
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.behaviour import Behaviour, Context, Exit
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.run import rehearse


def server(context: Context) -> Behaviour:
    return Behaviour(start_lines=(f"starting {context.tag}",))


async def settled(system: RehearsedSystem) -> Incident:
    assert await system.engine.run(seconds=2 * 3600, until=system.settled)
    (incident,) = system.incidents()
    return incident


async def test_pods_that_serve_on_without_what_the_next_one_needs_are_no_proof() -> None:
    """The settings are deleted, and a release shows it: taken back, the old pods are well until the next drain."""
    world = World(3)
    system = RehearsedSystem(world, policies=[build_policy(Mode.AUTO)])
    service = Service.generate(world, server, config="settings")
    world.set_config(service.namespace, "settings", {"CURRENCY": "EUR"})
    service.deploy()

    def release() -> None:
        world.api.delete(CONFIG_MAP, service.namespace, "settings")
        service.roll_out(tag=service.tags[1], change="an ordinary release")

    world.clock.after(600, release)
    incident = await settled(system)
    status = incident.status
    assert [attempt.outcome for attempt in status.execution.attempts] == [StepOutcome.APPLIED], status.message
    assert (status.phase, status.outcome) == (Phase.ESCALATED, Outcome.ESCALATED), status.message
    assert (
        f"the next restart, drain or scale-up of Deployment/{service.namespace}/{service.name} will fail"
        in status.message
    )


async def test_two_releases_are_not_rolled_back_without_the_settings_that_both_read() -> None:
    """An edit broke them, and the pods that serve on have not read it yet."""

    def needs_euro(context: Context) -> Behaviour:
        if context.env["CURRENCY"] == "EUR":
            return server(context)
        return Behaviour(exit_after=1.0, exit=Exit(1, ("AssertionError: unexpected record layout",)))

    world = World(3)
    system = RehearsedSystem(world, policies=[build_policy(Mode.AUTO)])
    one = Service.generate(world, needs_euro, config="settings")
    services = (one, replace(one, name="second"))
    world.set_config(one.namespace, "settings", {"CURRENCY": "EUR"})
    for service in services:
        service.deploy()

    def release() -> None:
        world.set_config(one.namespace, "settings", {"CURRENCY": "EURO"})
        for service in services:
            service.roll_out(tag=service.tags[1], change="an ordinary release")

    world.clock.after(600, release)
    assert await system.engine.run(seconds=2 * 3600, until=lambda: len(system.incidents()) == 2 and system.settled())
    for incident in system.incidents():
        status = incident.status
        assert (status.phase, status.execution.attempts) == (Phase.ESCALATED, []), status.message
        assert "ConfigMap/settings was edited" in status.hypotheses[0].summary


async def test_a_healthy_workload_that_a_person_asks_about_needs_nobody() -> None:
    world = World(4)
    system = RehearsedSystem(world, policies=[build_policy(Mode.APPROVE)])
    service = Service.generate(world, server)
    service.deploy()
    await system.engine.run(seconds=900)
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "namespace": service.namespace, "name": service.name}
    body = {"metadata": {"name": "manual"}, "spec": {"severity": "Warning", "targetRef": target}}
    world.apply(INCIDENT, service.namespace, body)
    status = (await settled(system)).status
    assert (status.phase, status.outcome) == (Phase.CLOSED, Outcome.SELF_HEALED), status.message
    assert status.message.endswith("no action is needed")
    assert (status.mode, status.policy) == ("Approve", "rehearsal")


async def test_a_fix_whose_pods_crash_is_taken_back_long_before_the_window_ends() -> None:
    run = await rehearse("harmful-fix", 1)
    status = run.incident.status
    (attempt,) = status.execution.attempts
    (undone,) = [entry.at for entry in status.timeline if entry.reason == "UndoStarted"]
    assert attempt.finished_at is not None
    assert status.plan is not None
    assert 80 <= (undone - status.verification.started_at).total_seconds() < status.plan.verification.window_seconds / 2  # type: ignore[union-attr]
