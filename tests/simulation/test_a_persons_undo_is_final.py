"""What a person took back is not done again, however long the alert fires, and the next Incident says why."""

from incident_commander._core.ports import PatchType
from incident_commander.api import kinds
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.names import ANNOTATION_ALLOWED_SINCE
from incident_rehearsal._simulator.objects import kube_time
from tests.simulation.run import Run, rehearse, workload_patches

PERSON = "ann@example.org"
HOURS = 2 * 3600


async def mended() -> Run:
    run = await rehearse("bad-image", 5)
    assert run.incident.status.outcome is Outcome.REMEDIATED
    assert workload_patches(run) == 1
    return run


async def later_incidents(run: Run, seconds: float = HOURS) -> list[Incident]:
    first = run.incidents[0].metadata.uid
    await run.system.engine.run(seconds=seconds)
    return [incident for incident in run.incidents if incident.metadata.uid != first]


async def ask_to_undo(run: Run) -> None:
    incident = run.incident
    undo = {"planDigest": incident.status.execution.attempts[-1].plan_digest, "requester": PERSON}
    namespace, name = incident.metadata.namespace, incident.metadata.name
    await run.system.world.cluster(PERSON).patch(
        kinds.INCIDENT, namespace, name, {"spec": {"undo": undo}}, patch_type=PatchType.MERGE
    )


def says_why(incidents: list[Incident]) -> bool:
    return any("UndoneByPerson" in i.status.model_dump_json() or "undid the" in i.status.message for i in incidents)


async def test_an_undo_that_was_asked_for_until_the_person_allows_it_again() -> None:
    run = await mended()
    await ask_to_undo(run)
    again = await later_incidents(run)
    assert run.stage.template() == run.before
    assert workload_patches(run) == 2
    assert again
    assert says_why(again), [i.status.message for i in again]
    assert all(i.status.phase in (Phase.ESCALATED, Phase.CLOSED) for i in again)


async def test_what_was_changed_back_by_hand() -> None:
    run = await mended()
    stage, world = run.stage, run.system.world
    stored = world.api.get(kinds.DEPLOYMENT, stage.namespace, stage.name)
    world.edit(kinds.DEPLOYMENT, stage.namespace, stage.name, spec={**stored["spec"], "template": run.before[1]})
    again = await later_incidents(run)
    assert run.stage.template() == run.before
    assert workload_patches(run) == 1
    assert says_why(again), [i.status.message for i in again]


async def test_it_acts_again_once_the_person_allows_it() -> None:
    run = await mended()
    await ask_to_undo(run)
    await run.system.engine.run(seconds=60)
    stage, world = run.stage, run.system.world
    note = {"metadata": {"annotations": {ANNOTATION_ALLOWED_SINCE: kube_time(world.clock.now())}}}
    person = world.cluster(PERSON)
    await person.patch(kinds.DEPLOYMENT, stage.namespace, stage.name, note, patch_type=PatchType.MERGE)
    await later_incidents(run)
    assert stage.healthy()
    assert workload_patches(run) == 3
