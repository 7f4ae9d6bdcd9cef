"""DiagnosisRules that match everything change no diagnosis, vote, write, verification or page."""

from typing import Any

import pytest

from incident_commander.api import kinds
from incident_rehearsal._simulator.system import RehearsedSystem
from tests.simulation.run import hold, rehearse


async def run_with_rules(scenario: str, **spec: Any) -> tuple[Any, Any]:
    def install(system: RehearsedSystem) -> None:
        for namespace in list(system.world.api.store.scan(kinds.NAMESPACE)):
            for source in ("Log", "Event", "Condition"):
                body = {
                    "metadata": {"name": source.lower()},
                    "spec": {"source": source, "meaning": "Roll back.", **spec},
                }
                system.world.apply(kinds.DIAGNOSIS_RULE, namespace["metadata"]["name"], body)

    run = await rehearse(scenario, 1, disturb=install, paging=True)
    hold(run)
    status = run.incidents[0].status.to_json()
    return status.pop("ruleMatches", None), (status, len(run.workload_writes()), run.stage.template())


@pytest.mark.parametrize("scenario", ["crashing-release", "unhelpful-fix"])
async def test_only_the_matches_differ(scenario: str) -> None:
    matches, expected = await run_with_rules(scenario, pattern="(invalid")
    assert matches is None
    for ignore in (False, True):
        matches, result = await run_with_rules(scenario, pattern=".", ignore=ignore)
        assert {match["noise"] for match in matches} == {ignore}
        assert result == expected
