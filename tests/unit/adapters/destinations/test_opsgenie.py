"""Opsgenie responds with 202 before it creates an alert, so the result is polled."""

from dataclasses import replace
from pathlib import Path

import pytest
from aiohttp import web

from incident_commander._adapters.destinations import DRIVERS
from incident_commander.errors import NotDelivered
from tests.unit.adapters.destinations.products.pagers import Opsgenie
from tests.unit.adapters.destinations.test_destinations import KEY, NOTICE


async def test_failure_after_acceptance_is_reported(tmp_path: Path) -> None:
    async with (server := Opsgenie()).serving():
        failure = web.json_response({"data": {"isSuccess": False, "status": "Team does not exist"}})
        server.statuses = [web.Response(status=404), failure]
        with pytest.raises(NotDelivered, match="Team does not exist") as error:
            await server.reached(DRIVERS, tmp_path).send(replace(NOTICE, test=True), KEY)
    assert error.value.final


async def test_key_without_read_access_still_delivers(tmp_path: Path) -> None:
    async with (server := Opsgenie()).serving():
        server.statuses = [web.json_response({"message": "Forbidden"}, status=403)]
        assert await server.reached(DRIVERS, tmp_path).send(NOTICE, KEY) == NOTICE.uid
