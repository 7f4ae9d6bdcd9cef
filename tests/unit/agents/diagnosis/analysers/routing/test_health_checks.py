"""Load balancers that ask pods for something else than their probes do."""

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.custom_resources.builders import resource
from tests.unit.agents.diagnosis.shop import Shop, shop

BACKENDS = {"ingress.kubernetes.io/backends": '{"k8s1-7a-shop-web-80-c1": "UNHEALTHY"}'}


def entrance() -> Shop:
    made = shop()
    path = {"path": "/", "backend": {"service": {"name": "web", "port": {"number": 80}}}}
    spec = {"rules": [{"host": "shop.example", "http": {"paths": [path]}}]}
    status = {"loadBalancer": {"ingress": [{"ip": "192.0.2.7"}]}}
    made.more.append(
        resource("networking.k8s.io/v1", "Ingress", "front", spec=spec, status=status, annotations=BACKENDS)
    )
    return made


def test_where_nobody_set_a_path_the_root_is_asked() -> None:
    top = entrance().diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.GATEWAY_MISROUTED, "Ingress/shop/front")
    assert "its health check requests / " in top.summary
    assert "BackendConfig" in top.facts["remedy"]


def test_a_path_that_is_set_is_to_be_corrected_where_it_stands() -> None:
    made = entrance()
    made.services["web"]["metadata"]["annotations"] = {"cloud.google.com/backend-config": '{"default": "front"}'}
    made.more.append(
        resource("cloud.google.com/v1", "BackendConfig", "front", spec={"healthCheck": {"requestPath": "/status"}})
    )
    top = made.diagnose().hypotheses[0]
    assert str(top.object) == "BackendConfig/shop/front"
    assert "spec.healthCheck.requestPath" in top.facts["remedy"]
