"""Sinks of audit events come from a file, and whatever is wrong in it is said at the start, with its name."""

from pathlib import Path

import pytest

from incident_commander._adapters.event_sinks import DRIVERS
from incident_commander._processes.runtime.event_sinks import load_sinks, parse_sinks
from incident_commander.errors import ConfigurationError

ARN = "arn:aws:dynamodb:eu-central-1:123456789012:table/incidents"


def test_each_has_its_driver_and_what_it_is_told(tmp_path: Path) -> None:
    file = tmp_path / "sinks.yaml"
    file.write_text(f"table: {{type: dynamodb, table: '{ARN}'}}\narchive: {{type: file, path: {tmp_path}/e.jsonl}}")
    found = load_sinks(file)
    assert {name: one.driver.name for name, one in found.items()} == {"table": "dynamodb", "archive": "file"}
    assert [one.make() for one in found.values()]
    assert load_sinks(None) == {}


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("a: {type: kafka}", "a is of type 'kafka'; valid types: dynamodb, kinesis, s3, postgresql, file"),
        ("\n".join(f"s{n}: {{type: file}}" for n in range(5)), "at most 4"),
        ("a: {type: dynamodb, table: incidents}", "must be an ARN such as arn:aws:dynamodb:"),
        ("a: {type: kinesis}", "stream is ''"),
        ("a: {type: s3, bucket: b, region: Frankfurt}", "region is 'Frankfurt'"),
        ("a: {type: s3, bucket: b, region: eu-central-1, lockDays: ever}", "lockDays is 'ever'"),
        ("a: {type: file, path: events.jsonl}", "it must be absolute"),
        ("a: {type: postgresql, url: 'mysql://db/audit'}", "must be like postgresql://"),
        ("a: {type: postgresql, url: 'postgresql://db/audit', table: 'a; drop'}", "table is 'a; drop'"),
    ],
)
def test_a_mistake_is_told_before_anything_is_sent(text: str, said: str) -> None:
    with pytest.raises(ConfigurationError) as refused:
        [one.make() for one in parse_sinks(text).values()]
    assert said in str(refused.value)


def test_what_the_chart_asks_for_is_what_each_cannot_do_without() -> None:
    told = {"table": ARN, "stream": ARN.replace("dynamodb", "kinesis").replace("table", "stream"), "bucket": "b"}
    told |= {"region": "eu-central-1", "url": "postgresql://db/audit", "path": "/tmp/events"}
    for driver in DRIVERS.values():
        options = {name.partition("|")[0]: told[name.partition("|")[0]] for name in driver.needs}
        driver.check(options)
        assert options
        for name in options:
            with pytest.raises(ConfigurationError, match=name):
                driver.check({key: value for key, value in options.items() if key != name})


def test_a_password_in_an_address_is_not_repeated() -> None:
    with pytest.raises(ConfigurationError) as refused:
        parse_sinks("a: {type: postgresql, url: 'postgresl://me:hunter2@db/audit'}")["a"].make()
    assert "hunter2" not in str(refused.value)
