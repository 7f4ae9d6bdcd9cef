"""The manifests and the scoring of the outage benchmark."""

from unittest.mock import AsyncMock

import pytest

from e2e.harness.waiting import Failure
from e2e.recovery.traffic.cases import Source, Version, list_outages
from e2e.recovery.traffic.outages import Trial, find_outage, format_report, select_outages
from e2e.recovery.traffic.service import Response, Service


async def test_only_the_cases_source_is_scraped():
    expected = {Source.APPLICATION: ["orders-api"], Source.CALLER: ["storefront"], Source.PROBE: ["blackbox"]}
    for case in list_outages():
        service = Service(AsyncMock(), case, "shop")
        await service.deploy("metrics")
        if case.source is Source.PROBE:
            await service.deploy_probe()
        applied = [m for call in service.stack.api.apply.call_args_list for m in call.args[0] if m["kind"] == "Service"]
        scraped = [m["metadata"]["name"] for m in applied if m["spec"]["ports"][-1]["name"] != "admin"]
        assert scraped == expected.get(case.source, [])


def test_an_outage_ends_after_its_last_error():
    slow, failed = [(Version.SLOW, "slow")] * 40, [(Version.INITIAL, "HTTP 500"), ("", "TimeoutError")]
    responses = [Response(at, *response) for at, response in enumerate(slow + failed + slow)]
    outages = [find_outage(responses[:count], Version.INITIAL) for count in (40, 50, 82)]
    assert outages == [{}, {"failed": 40}, {"failed": 40, "recovered": 42}]


def test_a_premature_report_or_a_missing_page_fails():
    times = {"released": 0, "failed": 5, "recovered": 80}
    trials = [Trial(f"at-{at}", Source.PROBE, times=times | {"reported": at}) for at in (70, 170)]
    trials += [Trial("undo", Source.APPLICATION, True, times | page) for page in ({}, {"paged": 75})]
    assert [trial.has_passed for trial in trials] == [False, True, False, True]
    assert format_report(trials).count("FAILED at-") == 1


def test_cases_are_selected_by_a_part_of_their_name():
    names = [case.name for case in select_outages(["traefik", "broken"], 300)]
    assert names == ["broken-rollback-application-100ms", "outage-traefik-23ms"]
    assert select_outages([], 300)[1:] == list_outages()
    with pytest.raises(Failure, match="no case matches nginx; choose from broken-rollback"):
        select_outages(["probe", "nginx"], 300)
