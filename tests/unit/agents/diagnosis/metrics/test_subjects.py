"""Whom a series is about."""

import pytest

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.metrics.subjects import Subjects
from tests.unit.agents.diagnosis.builders import NOW
from tests.unit.agents.diagnosis.shop import shop


def test_a_series_that_names_nobody_is_about_nobody_though_a_pod_has_no_address_yet() -> None:
    made = shop()
    made.pods["orders"]["status"].pop("podIP", None)
    subjects = Subjects(Case(made.evidence(), None, NOW))
    assert subjects.resolve({"code": "200"}) == ""
    assert (
        subjects.resolve({"instance": f"{made.pods['orders']['metadata']['name']}:metrics"}) == "Deployment/shop/orders"
    )


@pytest.mark.parametrize(
    "labels",
    [
        {"dimension_PodName": "orders", "dimension_Namespace": "shop", "dimension_ClusterName": "eu-1"},
        {"pod_name": "orders", "namespace": "shop", "cluster_name": "eu-1"},
        {"pod_name": "orders-6d4b75cb6d-abcde", "namespace_name": "shop", "container_name": "orders"},
    ],
    ids=["CloudWatch by YACE", "CloudWatch", "Google Cloud"],
)
def test_what_clouds_measure_names_its_pod_in_their_own_words(labels: dict[str, str]) -> None:
    assert Subjects(Case(shop().evidence(), None, NOW)).resolve(labels) == "Deployment/shop/orders"
