"""A Service and the log of its program, pasted together by somebody who does not reach it."""

import pytest

from incident_commander.api.causes import Cause
from tests.unit.facts.bundles.test_pasted import found

SERVICE = """apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector:
    app: web
  ports:
  - port: 80
    targetPort: 8080

$ kubectl logs web
"""


@pytest.mark.parametrize(
    ("line", "cause"),
    [
        ("INFO: Uvicorn running on http://0.0.0.0:8000 (Press CTRL+C to quit)", Cause.SERVICE_WRONG_PORT),
        ("Listening on http://localhost:8080/", Cause.APPLICATION_ERROR),
        ("INFO: Uvicorn running on http://0.0.0.0:8080 (Press CTRL+C to quit)", Cause.UNKNOWN),
    ],
    ids=["elsewhere", "for itself alone", "as it should"],
)
def test_where_it_listens_is_compared_with_where_the_service_leads(line: str, cause: Cause) -> None:
    assert found(f"{SERVICE}{line}\n").cause is cause
