"""A pull request is superseded only by a deployed revision without the fault."""

from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from incident_commander._processes.executor.gitops.requests import Requests
from tests.unit.fixes.actions.workloads import container, template, workload
from tests.unit.fixes.gitops.test_change import roll_back

GOOD, BAD = {"args": ["good"], "workingDir": "/1"}, {"args": ["bad"], "workingDir": "/2"}


@pytest.mark.parametrize(
    ("good", "deployed", "is_superseded"),
    [
        (GOOD, {"workingDir": "/3"}, False),
        (GOOD, {"workingDir": "/3", "args": ["better"]}, True),
        (GOOD | {"image": "web:1"}, {"workingDir": "/3"}, False),
        (GOOD | {"image": "web:1"}, {"image": "web:3"}, True),
    ],
)
async def test_revision_must_change_every_suspect_field_or_the_image(good, deployed, is_superseded):
    step = SimpleNamespace(**dict(roll_back(good, BAD)), undo_operations=[None])
    live = workload(spec={"template": template(container() | BAD | deployed)})
    requests = Requests(SimpleNamespace(resolve=AsyncMock(return_value=(live, SimpleNamespace(revision="new")))))
    status = SimpleNamespace(execution=SimpleNamespace(source=SimpleNamespace(revision="old")))
    attempt = SimpleNamespace(steps=[step], has_drift=True)
    assert bool(await requests.find_replacement(SimpleNamespace(status=status), attempt)) is is_superseded
