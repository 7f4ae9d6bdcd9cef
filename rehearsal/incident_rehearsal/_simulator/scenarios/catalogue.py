"""All scenarios by name."""

from collections.abc import Mapping

from incident_commander.api.incident import Phase
from incident_rehearsal._simulator.scenarios.nodes import DRAIN_BLOCKED, NODE_PRESSURE
from incident_rehearsal._simulator.scenarios.pods import ONE_POD_FAILS
from incident_rehearsal._simulator.scenarios.quiet import HEALTHY, SELF_HEALING
from incident_rehearsal._simulator.scenarios.resources import HARMFUL_FIX, LEAK, LIMIT_TOO_LOW, THROTTLED
from incident_rehearsal._simulator.scenarios.rollouts import (
    BAD_IMAGE,
    BROKEN_EDIT,
    CRASHING_RELEASE,
    REMEMBERED_EDIT,
    STALE_CONFIGURATION,
    UNFIT_RELEASES,
    UNHELPFUL_FIX,
    target_deleted,
)
from incident_rehearsal._simulator.scenarios.scenario import Scenario

SCENARIOS: Mapping[str, Scenario] = {
    scenario.name: scenario
    for scenario in (
        BAD_IMAGE,
        CRASHING_RELEASE,
        *UNFIT_RELEASES,
        BROKEN_EDIT,
        REMEMBERED_EDIT,
        STALE_CONFIGURATION,
        LIMIT_TOO_LOW,
        LEAK,
        THROTTLED,
        ONE_POD_FAILS,
        NODE_PRESSURE,
        DRAIN_BLOCKED,
        UNHELPFUL_FIX,
        HARMFUL_FIX,
        target_deleted(Phase.VOTING),
        target_deleted(Phase.EXECUTING),
        target_deleted(Phase.VERIFYING),
        SELF_HEALING,
        HEALTHY,
    )
}
