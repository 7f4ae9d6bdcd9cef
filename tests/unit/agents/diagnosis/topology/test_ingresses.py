"""Which Ingresses route to a Service."""

import pytest

from incident_agents._diagnosis.topology.ingresses import find_ingresses_for
from incident_commander.api import kinds
from tests.unit.agents.diagnosis.builders import NS, service
from tests.unit.cli.diagnose.test_people import case

BACKEND = {"service": {"name": "web"}}


@pytest.mark.parametrize(
    "spec", [{"defaultBackend": BACKEND}, {"rules": [{"http": {"paths": [{"backend": BACKEND}]}}]}]
)
def test_a_path_or_the_default_backend_routes_within_the_namespace(spec) -> None:
    own, foreign = (kinds.INGRESS.body(metadata={"name": "web", "namespace": ns}, spec=spec) for ns in (NS, "other"))
    assert list(find_ingresses_for(case(own, foreign), service("web", {}))) == [own]
    assert not list(find_ingresses_for(case(own), service("db", {})))
