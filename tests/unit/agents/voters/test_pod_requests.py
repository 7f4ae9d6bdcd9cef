"""The prediction and the diagnosis compute a pod's request as the scheduler does."""

from typing import Any

import pytest

from incident_agents._diagnosis.analysers.admission.quota import _compute_pod_usage
from incident_agents._voters.prediction.capacity import get_requests


def container(request: int | None = None, limit: int | None = None, **fields: str) -> dict[str, Any]:
    amounts = {"requests": request, "limits": limit}
    return {"name": "c", "resources": {k: {"cpu": str(v)} for k, v in amounts.items() if v is not None}, **fields}


SIDECAR = container(2, restartPolicy="Always")


@pytest.mark.parametrize(
    ("spec", "cores"),
    [
        pytest.param({"containers": [container(0, 4), container(None, 1)]}, 1, id="zero is a request"),
        pytest.param({"containers": [container(1)], "resources": {"requests": {"cpu": "3"}}}, 3, id="pod level"),
        pytest.param(
            {"containers": [container(1)], "resources": {"requests": {"memory": "1Gi"}}}, 1, id="per resource"
        ),
        pytest.param({"containers": [container(1)], "overhead": {"cpu": "1"}}, 2, id="overhead"),
        pytest.param({"initContainers": [SIDECAR, container(4)], "containers": [container(1)]}, 6, id="after sidecar"),
        pytest.param({"initContainers": [container(4), SIDECAR], "containers": [container(1)]}, 4, id="before sidecar"),
        pytest.param({"initContainers": [container(1), SIDECAR], "containers": [container(1)]}, 3, id="running"),
    ],
)
def test_effective_request(spec: dict[str, Any], cores: int) -> None:
    assert (get_requests({"spec": spec})["cpu"], _compute_pod_usage({"spec": spec}, "requests.cpu")) == (cores, cores)
