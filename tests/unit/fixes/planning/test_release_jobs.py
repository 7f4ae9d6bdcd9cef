"""An init container makes the way back unknown if it ran with new code, or as a migration tool, and can reach data."""

import pytest

from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.planning.approval.release_jobs import explain_release_job
from incident_commander._fixes.planning.approval.writes import Write
from tests.unit.fixes.actions.workloads import NOW
from tests.unit.fixes.guards.scene import policy
from tests.unit.fixes.planning.test_harmful_changes import IMAGE, derive_revert
from tests.unit.fixes.planning.test_intent import roll_out

DSN = {"env": [{"name": "DSN", "value": "postgres://db/orders"}]}
RAN, WAITING = {"terminated": {"exitCode": 0}}, {"waiting": {"reason": "ImagePullBackOff"}}


@pytest.mark.parametrize(
    ("old_image", "init", "state", "asks"),
    [
        ("tools:1", {"image": "tools:2"} | DSN, RAN, True),
        ("web:1.4.0", {"image": "web:1.5.0"}, RAN, True),
        ("flyway:10", {"image": "flyway:10"}, RAN, True),
        ("tools:1", {"image": "tools:2"} | DSN, WAITING, False),
        ("tools:1", {"image": "tools:1"} | DSN, RAN, False),
        ("tools:1", {"image": "tools:2"}, RAN, False),
    ],
    ids=["new code", "the application", "migration tool", "never started", "unchanged", "no access"],
)
def test_init_containers(old_image, init, state, asks):
    target, related = roll_out(*IMAGE)
    (old, new), (pod,), init = related["replicasets.apps"], related["pods"], {"name": "prepare"} | init
    old["spec"]["template"]["spec"]["initContainers"] = [init | {"image": old_image}]
    for spec in (target["spec"]["template"]["spec"], new["spec"]["template"]["spec"], pod["spec"]):
        spec["initContainers"] = [init]
    pod["status"]["initContainerStatuses"] = [{"name": "prepare", "state": state}]
    plan = derive_revert(target, related, policy())
    reason = explain_release_job(Write(plan, plan.steps[0], Situation(target, related), NOW))
    assert ("init container prepare" in (reason or "")) is asks
