"""What an Incident costs to read: the requests of our processes until the patch, and the bytes of its record."""

import json
from collections import Counter
from contextvars import ContextVar

from incident_agents._voters.judge import JudgingAgent
from incident_commander.api.kinds import INCIDENT
from incident_commander.api.role import Role
from incident_rehearsal._simulator.cluster import RehearsedCluster
from tests.simulation.run import COMPONENTS, rehearse

ALL, OF_A_VOTER = 348, 52
"""Until the patch."""
BYTES = 51_000
"""Of the record as JSON when everything is over."""


async def test_until_the_patch_are_few_and_the_record_is_short() -> None:
    run = await rehearse("bad-image", 5)
    patched = run.workload_writes()[0].at
    asked = Counter(
        entry.call.user.removeprefix(COMPONENTS)
        for entry in run.system.world.audit.entries
        if entry.call.user.startswith(COMPONENTS) and entry.at <= patched
    )
    voters = {role: asked[f"agent-{role}"] for role in Role if role is not Role.DIAGNOSIS}
    assert max(voters.values()) <= OF_A_VOTER, voters
    assert asked.total() <= ALL, asked
    (stored,) = run.system.world.api.store.scan(INCIDENT)
    assert len(json.dumps(stored, separators=(",", ":"))) <= BYTES


async def test_no_vote_repeats_a_request(monkeypatch):
    requests, votes = ContextVar("requests"), {}
    vote = JudgingAgent.vote

    async def record_vote(agent, case, plan):
        token = requests.set(Counter())
        ballot = await vote(agent, case, plan)
        votes[agent.role] = requests.get()
        requests.reset(token)
        return ballot

    def count(read):
        def counted(cluster, *args, **options):
            requests.get(Counter())[*args, *options.values()] += 1
            return read(cluster, *args, **options)

        return counted

    monkeypatch.setattr(JudgingAgent, "vote", record_vote)
    for verb in ("get", "list"):
        monkeypatch.setattr(RehearsedCluster, verb, count(getattr(RehearsedCluster, verb)))
    await rehearse("bad-image", 5)
    assert {role: max(counts.values()) for role, counts in votes.items()} == dict.fromkeys(Role, 1)
