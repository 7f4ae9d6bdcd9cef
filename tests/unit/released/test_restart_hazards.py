"""Images that a restart could replace."""

import pytest

from incident_commander._compat.restart_hazards import find_restart_hazard
from incident_commander.api import kinds


@pytest.mark.parametrize("key", ["containers", "initContainers"])
@pytest.mark.parametrize(
    ("image", "is_hazard"),
    [("web:latest", True), ("registry:5000/web", True), ("web:1.2", False), ("web:latest@sha256:ab", False)],
)
def test_the_latest_tag_is_a_hazard_unless_pinned(key: str, image: str, is_hazard: bool) -> None:
    spec = {"template": {"spec": {key: [{"name": "web", "image": image}]}}}
    assert bool(find_restart_hazard(kinds.DEPLOYMENT.body(metadata={"name": "web"}, spec=spec))) is is_hazard
