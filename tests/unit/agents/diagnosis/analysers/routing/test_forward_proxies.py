"""HTTP proxies through which workloads call others."""

import pytest

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import log, told
from tests.unit.agents.diagnosis.shop import Shop, shop

ABROAD = 'Post "https://api.example.com/v1/charges": '
REFUSED = "HTTPSConnectionPool(host='api.example.com', port=443): Max retries exceeded with url: / (Caused by "


def speaks(line: str, *, times: int = 20) -> Shop:
    """``orders`` has a proxy, and says that until now."""
    made = shop()
    pod = made.pods["orders"]
    pod["spec"]["containers"][0]["env"].append({"name": "HTTPS_PROXY", "value": "http://10.0.7.9:3128"})
    said = [f"2026-03-03T11:59:{n:02d}Z ERROR charge failed: {line}" for n in range(times)]
    made.logs = [log(pod, *["2026-03-03T11:58:00Z INFO served"] * 10, *said, container="orders")]
    return made


@pytest.mark.parametrize(
    ("line", "how"),
    [
        (f"{ABROAD}proxyconnect tcp: dial tcp 10.0.7.9:3128: i/o timeout", "does not respond"),
        (f"{REFUSED}ProxyError('Unable to connect to proxy', OSError('Connection refused')))", "does not respond"),
        (f"{REFUSED}ProxyError('Cannot connect.', OSError('Tunnel connection failed: 407 Proxy')))", "refuses"),
        ("tunneling socket could not be established, cause=connect ECONNREFUSED 10.0.7.9:3128", "does not respond"),
        ('Unable to tunnel through proxy. Proxy returns "HTTP/1.1 403 Forbidden"', "refuses"),
        ("curl: (56) Received HTTP code 403 from proxy after CONNECT", "refuses"),
    ],
)
def test_a_call_that_ends_at_the_proxy_is_not_blamed_on_whom_it_was_for(line: str, how: str) -> None:
    found = speaks(line).diagnose()
    top = found.hypotheses[0]
    assert (top.cause, top.facts["dependency"]) == (Cause.DEPENDENCY_DOWN, "10.0.7.9:3128"), told(found)
    assert how in top.summary
    assert all(h.facts.get("dependency") != "api.example.com" for h in found.hypotheses)


def test_a_service_that_is_called_through_the_proxy_is_named_with_what_to_set() -> None:
    line = 'Get "http://db.shop.svc:3306/": proxyconnect tcp: dial tcp 10.0.7.9:3128: i/o timeout'
    assert "db is in the cluster, and belongs in NO_PROXY" in speaks(line).diagnose().hypotheses[0].summary


def test_a_single_call_that_the_proxy_lost_is_no_cause() -> None:
    found = speaks(f"{ABROAD}proxyconnect tcp: EOF", times=1).diagnose()
    assert all(h.confidence < 50 for h in found.hypotheses), told(found)


def test_a_proxy_within_the_cluster_is_not_to_be_called_without_itself() -> None:
    made = speaks('Get "https://api.example.com": proxyconnect tcp: dial tcp: connect to db:3306: i/o timeout')
    made.pods["orders"]["spec"]["containers"][0]["env"][-1]["value"] = "http://db:3306"
    assert all("NO_PROXY" not in h.summary for h in made.diagnose().hypotheses)
