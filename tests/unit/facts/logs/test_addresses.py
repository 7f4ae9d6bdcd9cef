"""Hosts in lines and in settings."""

import pytest

from incident_commander._facts.logs.addresses import Address, parse_config_addresses, parse_error_addresses

HOST = "rates.shop.svc.cluster.local"


@pytest.mark.parametrize("written", [f"{HOST}.:8080", f"http://{HOST}.:8080/v1"])
def test_an_absolute_name_is_the_same_host_on_the_same_port(written):
    line = f"ERROR request to {written} failed: [Errno -2] Name or service not known"
    assert list(parse_error_addresses(line)) == parse_config_addresses(written) == [Address(HOST, 8080)]


def test_so_it_is_without_a_port() -> None:
    assert parse_config_addresses(f"{HOST}.") == [Address(HOST, None)]
    assert parse_config_addresses("Done.") == []
