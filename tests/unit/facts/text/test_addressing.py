"""Of a ConfigMap's value an address and a port are kept, and nothing that a person wrote for themselves."""

import pytest

from incident_commander._facts.text.addressing import extract_address, extract_address_settings, extract_servers


@pytest.mark.parametrize(
    ("key", "value", "kept"),
    [
        ("DB_PORT", "3306", "3306"),
        ("PIN", "3306", ""),
        ("DB_HOST", "mysql.data.svc", "mysql.data.svc"),
        ("DB_HOST", "mysqll", "mysqll"),
        ("OWNER", "ann", ""),
        ("ORDERS", "orders", "orders"),
        ("brokers", "kafka-0.kafka:9092,kafka-1.kafka:9092", "kafka-0.kafka:9092,kafka-1.kafka:9092"),
        ("url", "jdbc:mysql://mysql:3306/shop?user=ann&password=hunter2", "jdbc:mysql://mysql:3306"),
        ("url", "amqp://ann:hunter2@rabbitmq:5672/%2f", "amqp://rabbitmq:5672"),
        ("note", "ask ann\nhttp://orders", ""),
    ],
)
def test_what_is_kept(key: str, value: str, kept: str) -> None:
    assert extract_address(key, value, {"orders"}) == kept


TOML = """
[redis]
url = "redis://ann:hunter2@cache.data.svc.cluster.local:6379/0"
[postgres]
host = "db"
user = "orders"
[kafka]
bootstrap = ["kafka-0.kafka:9092", "kafka:9092"]
[mail]
server = "smtp.example.com"
"""


def test_of_a_file_the_services_are_kept_that_it_names_as_hosts() -> None:
    services = {"cache", "db", "kafka", "orders"}
    assert extract_servers(TOML, services) == ["cache.data.svc.cluster.local", "db", "kafka"]
    assert extract_servers("orders ship at 10:30 to db, said ann", services) == []
    assert extract_servers('{"spring": {"data": {"mongodb": {"host": "db"}}}}', services) == ["db"]
    assert extract_servers('proxy.server = ("" => (("host" => "orders", "port" => 8080)))', services) == ["orders"]


def test_of_a_file_each_address_is_kept_under_its_key_and_nothing_else() -> None:
    written = (
        "owner: ann\npassword: hunter2\nurl: redis://ann:hunter2@cache:6379/0\nmail: ${MAIL_URL:http://mail:80/x}\n"
    )
    assert extract_address_settings(written, set()) == [
        "set url=redis://cache:6379",
        "set mail=http://mail:80 unless MAIL_URL",
    ]


def test_a_file_without_addresses_tells_nothing() -> None:
    assert extract_address_settings("server: {port: 8080}\nowner: ann\n", {"orders"}) == []
