"""An Incident keeps the path from its alert to the suspect, from the diagnosis to the outcome."""

from incident_commander._reporting.views.detail import build_detail
from incident_commander.api import kinds
from incident_commander.api.statement import Certainty
from tests.simulation.test_last_working_state import Site, describe


async def test_the_path_ends_at_the_edited_config_map_and_survives_the_fix():
    site = Site()
    await site.run(lambda s: s.patch(kinds.CONFIG_MAP, data={"BACKEND": "none"}), Site.restart, pause=5)
    path = build_detail(site.incident).path
    assert [(n.kind, n.name, n.health, n.change and n.change.kind, n.relation) for n in path] == [
        ("Deployment", "web", "Degraded", None, "calls"),
        ("Deployment", "api", "Degraded", "Restarted", "uses"),
        ("ConfigMap", "api", None, "Edited", ""),
    ], describe(site.incident.status)
    assert "BACKEND" not in str(path)

    await site.approve("RevertChange ConfigMap/api", "RestartRollout Deployment/api")
    assert site.incident.status.hypotheses[0].explanation.certainty is Certainty.CONFIRMED
    assert build_detail(site.incident).path == path
