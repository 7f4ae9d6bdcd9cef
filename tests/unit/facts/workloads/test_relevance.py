"""The voters' check that a plan's object concerns the Incident's target."""

import pytest

from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.relevance import assess_relevance
from tests.unit.agents.diagnosis.analysers.routing.test_rivals import application
from tests.unit.agents.diagnosis.builders import evidence, meta, service


@pytest.mark.parametrize(("backend", "is_relevant"), [("stock", True), ("reports", False)])
def test_the_backend_of_an_ingress_concerns_its_controller_without_any_series(backend, is_relevant):
    spec = {"defaultBackend": {"service": {"name": backend, "port": {"number": 80}}}}
    ingress = {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": meta("shop"), "spec": spec}
    stock = [*application("stock"), service("stock", {"app": "stock"})]
    seen = evidence(*application("traefik"), *stock, ingress)
    assert assess_relevance(seen, build_target_ref(stock[0])).relevant is is_relevant
