"""A file that is never updated, and a program that asks where nobody is any more."""

import pytest

from incident_commander._facts.redaction.trim import trim
from incident_commander.api.causes import Cause
from incident_commander.api.kinds import CONFIG_MAP
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import ago, log, meta
from tests.unit.agents.diagnosis.shop import shop

LOST = (
    "2026/03/03 11:58:53 [error] 30#30: *88 connect() failed (113: Host is unreachable) while connecting to upstream, "
    'client: 10.244.2.32, request: "GET /a HTTP/1.1", upstream: "http://10.20.4.15:8080/a", host: "web"'
)


def asks(present: str, **mount: str) -> Hypothesis:
    """``present``: where the configuration leads now."""
    made = shop()
    text = f"server {{\n  listen 8000;\n  location / {{ proxy_pass http://{present}:8080; }}\n}}\n"
    config = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta("web-conf"), "data": {"default.conf": text}}
    made.more.append(trim(CONFIG_MAP, config, ()))
    spec = made.pods["web"]["spec"]
    spec["volumes"] = [{"name": "conf", "configMap": {"name": "web-conf"}}]
    spec["containers"][0]["volumeMounts"] = [{"name": "conf", "mountPath": "/etc/nginx/conf.d/default.conf", **mount}]
    made.logs.append(log(made.pods["web"], *[LOST] * 12, container="web"))
    return made.diagnose().hypotheses[0]


def test_it_has_to_be_started_anew() -> None:
    top = asks("10.20.7.21", subPath="default.conf")
    assert (top.cause, str(top.object)) == (Cause.CONFIGURATION_CHANGED, "Deployment/shop/web")
    assert "still call 10.20.4.15" in top.summary
    assert "kubectl rollout restart deployment/web -n shop" in top.facts["remedy"]


@pytest.mark.parametrize(
    ("present", "mount"),
    [("10.20.4.15", {"subPath": "default.conf"}), ("10.20.7.21", {})],
    ids=["its configuration says the same", "the file is updated by itself"],
)
def test_else_a_restart_changes_nothing(present: str, mount: dict[str, str]) -> None:
    assert asks(present, **mount).cause is not Cause.CONFIGURATION_CHANGED


@pytest.mark.parametrize(("now", "restarted"), [("orders:8080", True), ("orders-old:8080", False)])
def test_pods_that_are_not_ready_for_a_service_that_their_configuration_has_given_up_are_restarted(now, restarted):
    made = shop()
    edited = meta("web-env", managedFields=[{"manager": "kubectl-patch", "time": ago(seconds=10)}])
    made.more.append(trim(CONFIG_MAP, CONFIG_MAP.body(metadata=edited, data={"ORDERS_ADDR": now}), ()))
    made.pods["web"]["spec"]["containers"][0] |= {"env": [], "envFrom": [{"configMapRef": {"name": "web-env"}}]}
    made.restarts("web")
    made.logs.append(log(made.pods["web"], *["ERROR GET http://orders-old:8080/: no such host"] * 5, container="web"))
    top = made.diagnose().hypotheses[0]
    assert ("still call orders-old" in top.summary) is restarted
    assert ("rollout restart" in top.facts.get("remedy", "")) is restarted
