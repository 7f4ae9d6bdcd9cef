"""A certificate is refused: who has to do what about it."""

from typing import Any

import pytest

from incident_commander._facts.snapshot.evidence import Note
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import ago, crash_looping, log
from tests.unit.agents.diagnosis.custom_resources.builders import resource
from tests.unit.agents.diagnosis.shop import shop

EXPIRED = "ERROR cannot sign: x509: certificate has expired or is not yet valid"


@pytest.mark.parametrize(
    ("renewed", "again"), [({"minutes": 30}, True), ({"days": 9}, False)], ids=["since it started", "before"]
)
def test_a_program_that_goes_on_with_the_old_one_is_to_read_the_new_one(renewed: dict[str, Any], again: bool) -> None:
    made = shop()
    pod = made.pods["orders"]
    pod["status"]["startTime"] = ago(days=3)
    pod["spec"]["volumes"] = [{"name": "tls", "secret": {"secretName": "orders-tls"}}]
    status = {"notBefore": ago(**renewed), "notAfter": ago(days=-60)}
    made.more.append(
        resource("cert-manager.io/v1", "Certificate", "orders", spec={"secretName": "orders-tls"}, status=status)
    )
    made.logs = [log(pod, *[EXPIRED] * 5, container="orders")]
    top = made.diagnose().hypotheses[0]
    assert top.cause is Cause.TLS_CERTIFICATE_INVALID
    assert ("kubectl rollout restart deployment/orders" in top.facts.get("remedy", "")) is again


def test_a_single_refusal_that_ends_a_program_is_traced_to_a_search_domain() -> None:
    made = shop()
    pod = made.pods["orders"]
    pod["status"]["containerStatuses"] = [crash_looping("orders")]
    said = 'FATAL Get "https://api.stripe.com/v1": x509: certificate is valid for *.lab.acme.net, not api.stripe.com'
    made.logs = [log(pod, said, container="orders", previous=True)]
    resolver = Note("resolv.conf", ("search shop.svc.cluster.local lab.acme.net",))
    assert (
        "first looked up as api.stripe.com.lab.acme.net"
        in made.diagnose(notes=[resolver]).hypotheses[0].facts["remedy"]
    )
    assert "search domains" in made.diagnose().hypotheses[0].facts["remedy"]


@pytest.mark.parametrize(
    ("who", "helps"), [("ERROR cannot sign", "ipAddresses"), ("ERROR Failed to scrape node", "serverTLSBootstrap")]
)
def test_a_certificate_without_the_address_has_a_wrong_name_and_what_a_product_needs_comes_first(
    who: str, helps: str
) -> None:
    made = shop()
    said = f"{who}: x509: cannot validate certificate for 10.0.3.9 because it doesn't contain any IP SANs"
    made.logs = [log(made.pods["orders"], *[said] * 5, container="orders")]
    found = next(h for h in made.diagnose().hypotheses if "problem" in h.facts)
    assert found.facts["problem"] == "Name"
    assert helps in found.facts["remedy"]
