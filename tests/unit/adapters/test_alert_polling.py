"""Responses that a real Alertmanager does not produce on demand."""

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer

from incident_commander._adapters.prometheus.alert_polling import AlertmanagerReplicas
from incident_commander._adapters.prometheus.alertmanager_api import MAX_RESPONSE_BYTES
from incident_commander._facts.intake.polling import ListedState
from incident_commander.errors import ConfigurationError
from tests.unit.processes.gateway.harness import alert


async def poll(alerts, status=None):
    async def respond(request):
        assert request.headers["Authorization"] == "Basic dTpw"
        body = {"alerts": alerts, "status": status}[request.match_info["resource"]]
        return web.json_response(body, status=404 if body is None else 200)

    app = web.Application()
    app.router.add_get("/prefix/api/v2/{resource}", respond)
    async with TestServer(app) as server:
        return await AlertmanagerReplicas(f"http://u:p@127.0.0.1:{server.port}/prefix/").poll()


@pytest.mark.parametrize(
    ("alert_status", "status", "state"),
    [
        ({"state": "active"}, None, ListedState.ACTIVE),
        ({"state": "active"}, {"cluster": {"status": "settling"}}, ListedState.UNDECIDED),
        ({"state": "unprocessed"}, {}, ListedState.UNDECIDED),
        ({"state": "active", "mutedBy": ["weekend"]}, {}, ListedState.SUPPRESSED),
    ],
)
async def test_only_processed_and_unmuted_alerts_are_active(alert_status, status, state):
    [listing] = (await poll([alert() | {"status": alert_status}], status)).listings
    assert [entry.state for entry in listing.alerts.values()] == [state]


async def test_a_malformed_or_oversized_response_is_not_an_empty_list():
    for body in (None, {}, [7], [alert() | {"endsAt": "soon"}], [alert() | {"padding": "x" * MAX_RESPONSE_BYTES}]):
        result = await poll(body)
        assert (len(result.listings), len(result.errors)) == (0, 1)


def test_the_source_ignores_order_credentials_and_matchers():
    source = AlertmanagerReplicas("http://a,http://b").source
    assert source == AlertmanagerReplicas("http://u:p@b:80/, http://a", "x=y").source
    assert source != AlertmanagerReplicas("http://c").source
    with pytest.raises(ConfigurationError):
        AlertmanagerReplicas("http://a,b:9093")
