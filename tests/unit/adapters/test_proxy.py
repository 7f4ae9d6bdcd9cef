"""Proxy selection follows the conventions of Kubernetes clients. These tests make no connections."""

import pytest

from incident_commander._adapters.proxy import environment_proxy


@pytest.mark.parametrize(
    ("no_proxy", "host", "direct"),
    [
        ("10.96.0.0/12,.svc", "10.96.0.1:443", True),
        ("10.96.0.0/12,.svc", "10.112.0.1", False),
        ("10.96.0.0/12, .svc", "prometheus.monitoring.svc", True),
        ("10.96.0.0/12,fd00::/108", "[fd00::1]", True),
        ("[fd00::1]:443", "[fd00::1]", True),
        ("*.Corp.example", "chat.corp.example", True),
        ("corp.example", "notcorp.example", False),
        ("chat.example:443", "chat.example", True),
        ("chat.example:8443", "chat.example", False),
        ("other,*", "chat.example", True),
        (",10.0.0.0/99", "10.0.0.1", False),
    ],
)
def test_no_proxy_entries(no_proxy: str, host: str, direct: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("https_proxy", "proxy.example:3128")
    monkeypatch.setenv("no_proxy", no_proxy)
    assert environment_proxy(f"https://{host}/") == (None if direct else "http://proxy.example:3128")
