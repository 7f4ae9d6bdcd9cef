"""The blast radius is checked again on the live objects."""

from incident_commander._fixes.guards.blast_radius import check_blast_radius
from incident_commander._fixes.planning.blast_radius import StepImpact
from tests.unit.fixes.guards.scene import scene, workload


def test_a_warning_that_was_added_after_the_vote_stops_a_restart():
    assert check_blast_radius(scene(impact=StepImpact(interrupted=[workload()]))).allowed
    target = workload()
    target["metadata"]["annotations"] = {"note": "Do not restart during the import"}
    verdict = check_blast_radius(scene(target=target, impact=StepImpact(interrupted=[target])))
    assert (verdict.allowed, verdict.reason) == (False, "RestartUnwanted")
