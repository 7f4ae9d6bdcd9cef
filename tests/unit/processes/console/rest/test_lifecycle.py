"""An outage on the simulator, handled only through the REST API."""

from typing import Any

from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.scenarios.catalogue import SCENARIOS
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.unit.processes.console.rest.harness import Identity, connect, fetch, read_problem


def list_enabled(detail: dict[str, Any]) -> list[str]:
    assert all(bool(item["disabledReason"]) != item["enabled"] for item in detail["decisions"])
    return [item["action"] for item in detail["decisions"] if item["enabled"]]


async def test_approve_verify_play_back_undo_and_trigger() -> None:
    world = World(3)
    system = RehearsedSystem(world, policies=[build_policy(Mode.APPROVE)])
    SCENARIOS["crashing-release"].prepare(world)

    async def run_until(phase: Phase) -> None:
        assert await system.engine.run(
            seconds=3600, until=lambda: any(incident.status.phase is phase for incident in system.incidents())
        )

    await run_until(Phase.AWAITING_APPROVAL)
    (incident,) = system.incidents()
    namespace, path = incident.metadata.namespace, f"/api/v1/incidents/{incident.key}"
    client = connect(Identity(world.cluster("ann"), namespaces=[namespace]), world.clock.now, metrics=world.metrics())
    detail = await fetch(client, path)
    assert list_enabled(detail) == ["Approve", "Reject", "Claim", "Snooze", "Note"]
    assert detail["summary"]["needsAttention"]

    body = {"uid": detail["summary"]["uid"], "planDigest": detail["decisions"][0]["planDigest"]}
    for stale in ({"uid": "other"}, {"planDigest": "sha256:" + "0" * 64}):
        assert read_problem(await client.post(f"{path}/approve", json=body | stale)) == (409, "StaleRequest")
    world.label(kinds.NAMESPACE, None, namespace, {"incidentcommander.io/managed": "false"})
    assert read_problem(await client.post(f"{path}/approve", json=body)) == (409, "PlanRefused")
    world.label(kinds.NAMESPACE, None, namespace, {"incidentcommander.io/managed": "true"})
    assert system.incidents()[0].spec.approval is None
    target = {"kind": "Deployment", "namespace": namespace, "name": incident.spec.target_ref.name}
    assert read_problem(await client.post("/api/v1/incidents/trigger", json=target)) == (409, "AlreadyOpen")

    assert (await client.post(f"{path}/approve", json=body)).status_code == 200
    assert read_problem(await client.post(f"{path}/reject", json=body)) == (409, "AlreadyDecided")
    await run_until(Phase.RESOLVED)
    assert system.incidents()[0].status.approval.decided_by == "ann"

    evidence = await fetch(client, f"{path}/evidence")
    assert evidence["logs"]
    assert {len(line["values"]) for line in evidence["plots"][0]["series"]} == {len(evidence["plots"][0]["timestamps"])}
    assert (await fetch(client, f"{path}/changes"))["items"][0]["isRelated"]
    votes = await fetch(client, f"{path}/votes")
    assert votes["result"] == "Verified"
    assert [vote["envelope"] for vote in votes["envelopes"]] == [
        vote.envelope for vote in system.incidents()[0].status.consensus.votes
    ]
    tree = (await fetch(client, f"{path}/reasoning"))["tree"]
    assert (
        " ".join(node["stage"] for node in tree if node["chosen"])
        == "alert hypothesis plan vote approval guard execution verification result"
    )
    frames = (await fetch(client, f"{path}/playback"))["frames"]
    assert [frame["at"] for frame in frames] == sorted(frame["at"] for frame in frames)
    assert all(frame["approvals"] >= frame["quorum"] for frame in frames if frame["certified"])
    assert (frames[0]["approvals"], frames[-1]["certified"], frames[-1]["outcome"]) == (0, True, "Remediated")
    assert (await client.get(f"{path}/report?format=pdf")).content.startswith(b"%PDF")
    assert [item["spec"]["mode"] for item in (await fetch(client, "/api/v1/policies"))["items"]] == ["Approve"]

    assert "Undo" in list_enabled(await fetch(client, path))
    assert (await client.post(f"{path}/undo", json=body)).status_code == 200
    await run_until(Phase.ESCALATED)
    assert (await fetch(client, path))["attempts"][0]["outcome"] == "Undone"

    created = await client.post("/api/v1/incidents/trigger", json=target)
    assert created.status_code == 201
    await system.engine.run(seconds=120)
    similar = await fetch(client, f"/api/v1/incidents/{namespace}/{created.json()['name']}/similar")
    assert incident.metadata.name in [item["name"] for item in similar["items"]]
