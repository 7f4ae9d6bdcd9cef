"""Refused connections to localhost."""

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import crash_looping, log, running
from tests.unit.agents.diagnosis.shop import shop
from tests.unit.released.detectors.calling import detect

REFUSED = 'connect() failed (111: Connection refused) while connecting to upstream, upstream: "http://127.0.0.1:3000/"'


def test_server_does_not_listen_on_loopback() -> None:
    cluster = shop()
    cluster.pods["web"]["status"]["containerStatuses"].append(running("proxy"))
    cluster.pods["web"]["spec"]["containers"].append({"name": "proxy", "image": "nginx:1.29"})
    cluster.logs.append(log(cluster.pods["web"], *[f"[error] {REFUSED}"] * 5, container="proxy"))
    assert all(
        h.cause is not Cause.APPLICATION_ERROR for h in detect("routing.within_pods:refused_within", cluster.evidence())
    )
    cluster.logs.append(log(cluster.pods["web"], "- Local:        http://web-6d4b75cb6d-abcde:3000", container="web"))
    (finding,) = detect("routing.within_pods:refused_within", cluster.evidence())
    assert (finding.cause, str(finding.object)) == (Cause.APPLICATION_ERROR, "Deployment/shop/web")
    assert "0.0.0.0" in finding.facts["remedy"]


def test_localhost_instead_of_a_service() -> None:
    cluster = shop("mongo:8", 27017)
    cluster.pods["web"]["status"]["containerStatuses"] = [crash_looping("web")]
    line = "FATAL connect ECONNREFUSED 127.0.0.1:27017"
    cluster.logs.append(log(cluster.pods["web"], line, container="web", previous=True))
    (finding,) = detect("routing.within_pods:refused_within", cluster.evidence())
    assert (finding.cause, finding.facts["expected"]) == (Cause.DEPENDENCY_ADDRESS_WRONG, "db:27017")
