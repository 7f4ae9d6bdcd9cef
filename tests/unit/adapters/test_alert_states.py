"""Silences are read from Alertmanager's API."""

from aiohttp import test_utils, web

from incident_commander._adapters.prometheus.alertmanager import fetch_alert_states


async def test_suppressed_alerts_are_listed_and_only_silences_are_flagged() -> None:
    async def alerts(request: web.Request) -> web.Response:
        assert request.query["silenced"] == request.query["inhibited"] == "true"
        statuses = {"a": {"silencedBy": ["id"]}, "b": {"silencedBy": [], "inhibitedBy": ["a"]}}
        return web.json_response([{"fingerprint": key, "status": status} for key, status in statuses.items()])

    app = web.Application()
    app.router.add_get("/api/v2/alerts", alerts)
    async with test_utils.TestServer(app) as server:
        assert await fetch_alert_states(str(server.make_url("/"))) == {"a": True, "b": False}
