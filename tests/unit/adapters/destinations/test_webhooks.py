"""Signed events, cards and topics: what is special about each."""

from pathlib import Path

import pytest

from incident_commander._adapters.destinations import cloudevents, sns, teams
from incident_commander.errors import ConfigurationError
from tests.unit.adapters.destinations.products.amazon import Sns
from tests.unit.adapters.destinations.products.product import file
from tests.unit.adapters.destinations.test_destinations import KEY, NOTICE


def test_an_office_connector_is_refused_since_it_is_no_more(tmp_path: Path) -> None:
    with pytest.raises(ConfigurationError, match="create a workflow"):
        teams.DRIVER.check({"urlFile": file(tmp_path, "https://acme.webhook.office.com/webhookb2/abc")})


@pytest.mark.parametrize("secret", ["whsec_c2hvcnQ=", "whsec_not base64", "whsec_" + "A" * 100])
def test_a_secret_that_signs_badly_is_refused(secret: str, tmp_path: Path) -> None:
    with pytest.raises(ConfigurationError, match="24 to 64 bytes"):
        cloudevents.DRIVER.check({"url": "https://x.example", "secretFile": file(tmp_path, secret)})


async def test_a_fifo_topic_can_keep_the_order_and_drop_what_it_has(tmp_path: Path) -> None:
    product = Sns()
    product.topic += ".fifo"
    async with product.serving():
        await sns.DRIVER.make(product.options(tmp_path, product.key)).send(NOTICE, KEY)
    (told,) = product.published
    assert (told["MessageGroupId"], told["MessageDeduplicationId"]) == (NOTICE.uid, KEY)
    assert told["MessageAttributes.entry.1.Value.StringValue"] == "ApprovalRequired"


@pytest.mark.parametrize("topic", ["incidents", "arn:aws:sqs:eu-central-1:123456789012:incidents"])
def test_what_is_no_topic_is_refused(topic: str) -> None:
    with pytest.raises(ConfigurationError, match="not the ARN of an SNS topic"):
        sns.DRIVER.check({"topic": topic})
