"""A pager has one alert for each Incident, which falls silent when somebody takes care or it is over."""

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import pytest

from incident_commander._adapters.destinations import datadog, jira, opsgenie, pagerduty, slack_app
from incident_commander._core.ports import Destination
from tests.unit.adapters.destinations.products.pagers import Jira, Opsgenie, PagerDuty
from tests.unit.adapters.destinations.products.product import file
from tests.unit.adapters.destinations.test_destinations import KEY, NOTICE


async def tell(to: Destination, events: Sequence[str]) -> None:
    thread = ""
    for event in events:
        thread = await to.send(replace(NOTICE, event=event), KEY, thread)


async def test_pagerduty_has_an_alert_for_the_incident_and_a_change_for_each_write(tmp_path: Path) -> None:
    product = PagerDuty()
    async with product.serving():
        to = pagerduty.DRIVER.make(product.options(tmp_path, product.key))
        became = []
        for event in ("ApprovalRequired", "Claimed", "Acting", "Escalated", "Ended"):
            await tell(to, [event])
            became.append(product.alerts[NOTICE.uid])
    assert became == ["trigger", "acknowledge", "acknowledge", "trigger", "resolve"]
    assert product.changes == ["Applying fix: ImageNotFound, Deployment/web in shop"]


@pytest.mark.parametrize(("made", "driver"), [(Opsgenie, opsgenie.DRIVER), (Jira, jira.DRIVER)])
async def test_opsgenie_and_jira_note_what_happens_after_the_first_call(
    made: type[Opsgenie], driver: opsgenie.Driver[opsgenie.Poster], tmp_path: Path
) -> None:
    product = made()
    async with product.serving():
        to = driver.make(product.options(tmp_path, product.key))
        await tell(to, ["ApprovalRequired", "Escalated", "Claimed", "Acting", "Ended"])
    assert product.alerts == {NOTICE.uid: ["create", "create", "notes", "acknowledge", "notes", "close"]}


async def test_a_new_failure_notifies_although_the_page_was_acknowledged(tmp_path: Path) -> None:
    duty, genie = PagerDuty(), Opsgenie()
    for product, driver in ((duty, pagerduty.DRIVER), (genie, opsgenie.DRIVER)):
        async with product.serving():
            to = driver.make(product.options(tmp_path, product.key))
            await tell(to, ["Escalated", "Claimed"])
            await to.send(replace(NOTICE, event="Escalated", new_failure=True), KEY, NOTICE.uid)
    assert (duty.opened, duty.alerts[NOTICE.uid], genie.alerts[NOTICE.uid][-1]) == (2, "trigger", "unacknowledge")


def test_without_an_address_it_is_the_makers_own(tmp_path: Path) -> None:
    """Nothing is sent: only what would be is looked at."""
    key = file(tmp_path, "x" * 32)
    assert str(pagerduty.DRIVER.check({"routingKeyFile": key})[0]) == "https://events.pagerduty.com"
    assert str(opsgenie.DRIVER.check({"apiKeyFile": key})[0]) == "https://api.opsgenie.com"
    assert str(jira.DRIVER.check({"apiKeyFile": key})[0]) == "https://api.atlassian.com/jsm/ops/integration"
    assert str(datadog.DRIVER.check({"apiKeyFile": key})[0]) == "https://api.datadoghq.com"
    client, *_ = slack_app.DRIVER.check({"tokenFile": key, "channel": "C1"})
    assert client.base_url == "https://slack.com/api/"
