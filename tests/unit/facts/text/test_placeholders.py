"""Variables fill what a file leaves open, else its defaults do."""

import pytest

from incident_commander._facts.text.placeholders import expand_placeholders, normalise_placeholders, to_env_name


@pytest.mark.parametrize(
    "written",
    [
        "${ORDERS_URL:http://orders:8080}",
        "${ORDERS_URL:-http://orders:8080}",
        "${orders.url:http://orders:8080}",
        "{$ORDERS_URL:http://orders:8080}",
        "${ORDERS_URL:http://${ORDERS_HOST:orders}:8080}",
    ],
)
def test_a_default_counts_until_the_variable_is_set(written: str) -> None:
    assert expand_placeholders(normalise_placeholders(written), {}) == "http://orders:8080"
    assert (
        expand_placeholders(normalise_placeholders(written), {"ORDERS_URL": "http://orders-2:80"})
        == "http://orders-2:80"
    )


def test_what_nobody_fills_stays_open() -> None:
    assert expand_placeholders("${ORDERS_URL}", {}) == "${ORDERS_URL}"


def test_a_property_is_set_by_the_variable_that_spring_binds_to_it() -> None:
    assert to_env_name("clients.orders[0].base-url") == "CLIENTS_ORDERS_0_BASEURL"
