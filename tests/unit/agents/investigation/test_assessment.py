"""The state and the objects of each kind of row."""

from datetime import timedelta

import pytest

from incident_agents._investigation.assessment import Context, assess_row
from tests.unit.agents.investigation.harness import NOW

API, JOB, CONFIG, NODE = REFS = ("Deployment/shop/api", "Job/shop/api-seed", "ConfigMap/shop/api", "Node/n1")
CONTEXT = Context(REFS, NOW, [NOW - timedelta(minutes=20)], NOW - timedelta(minutes=50))


def ago(minutes):
    return f"{NOW - timedelta(minutes=minutes):%FT%TZ}"


@pytest.mark.parametrize(
    ("row", "state"),
    [
        ({"healthy": False}, "Abnormal"),
        ({"status": "unknown"}, "Neutral"),
        ({"text": "ERROR disk full", "first": ago(40), "last": ago(1)}, "Abnormal"),
        ({"text": "ERROR disk full", "time": ago(40)}, "Neutral"),
        ({"text": "ERROR disk full", "time": f"after {ago(40)}"}, "Neutral"),
        ({"text": "ERROR disk full", "time": ""}, "Abnormal"),
        ({"text": "INFO finished with 0 errors", "time": ago(1)}, "Neutral"),
        ({"text": '10.0.0.1 - - "GET / HTTP/1.1" 503 2', "time": ago(1)}, "Abnormal"),
        ({"reason": "BackOff", "type": "Warning", "time": ago(1)}, "Abnormal"),
        ({"reason": "Pulled", "type": "Normal", "time": ago(1)}, "Neutral"),
        ({"change": "created", "time": ago(25)}, "Changed"),
        ({"change": "created", "time": ago(50)}, "Neutral"),
        ({"change": "edited", "edit": True, "time": ago(50)}, "Changed"),
        ({"change": "edited", "edit": True, "time": ago(300)}, "Neutral"),
        ({"change": "edited", "edit": True, "time": ago(2)}, "Neutral"),
        ({"series": "up", "change": "", "last": ago(0)}, "Neutral"),
        ({"series": "up", "change": "from 1 to 0", "changedAt": ago(21), "last": ago(0)}, "Changed"),
        ({"operation": "GET", "errors": 0, "change": "", "last": ago(0)}, "Neutral"),
        ({"operation": "GET", "errors": 3, "change": "", "last": ago(0)}, "Abnormal"),
        ({"summary": "its changes may be noise", "significant": False}, "Neutral"),
        ({"summary": "it changed at the onset", "significant": True}, "Changed"),
        ({"field": "data", "value": "ERROR"}, "Neutral"),
    ],
)
def test_state(row, state):
    assert assess_row(row, CONTEXT).state == state


@pytest.mark.parametrize(
    ("row", "objects"),
    [
        ({"source": "api-7d8f-x2x9k/app (previous)", "text": "ERROR api-seed failed on node n1"}, {API}),
        ({"source": "api-seed-x2x9k/app", "text": "ERROR"}, {JOB}),
        (
            {"object": "ReplicaSet/shop/api-7d8f", "reason": "Failed", "message": "no key in ConfigMap shop/api"},
            {API, CONFIG},
        ),
        ({"series": "cpu{pod=api-7d8f-x2x9k, node=n1}"}, {API}),
        ({"series": "load{node=n1}"}, {NODE}),
        ({"series": "requests{service=api}"}, {API}),
        ({"operation": "GET", "source": "web", "peer": "api.shop"}, {API}),
    ],
)
def test_objects(row, objects):
    assert set(assess_row(row, CONTEXT).objects) & set(REFS) == objects
