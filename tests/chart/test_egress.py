"""NetworkPolicies open the ports that the configured integrations use."""

import json
from pathlib import Path
from typing import Any

import yaml

from charts.helm import template


def egress_ports(folder: Path, policy: str, **values: Any) -> set[int]:
    (folder / "values.yaml").write_text(json.dumps(values))
    text = template("--values", str(folder / "values.yaml"), "--show-only", "templates/network-policies.yaml")
    [spec] = [item["spec"] for item in yaml.safe_load_all(text) if item and item["metadata"]["name"] == policy]
    return {port["port"] for rule in spec["egress"] for port in rule["ports"]}


def test_smtp_and_default_url_ports_are_opened(tmp_path: Path) -> None:
    mail = {"type": "email", "host": "smtp.example", "from": "a@example.com", "to": "b@example.com"}
    destinations = {
        "starttls": mail,
        "tls": mail | {"encryption": "tls"},
        "plain": mail | {"encryption": "none"},
        "custom": mail | {"port": 2525},
        "hook": {"type": "webhook", "url": "http://hooks.example/v1:9"},
    }
    assert egress_ports(tmp_path, "notifications", notifications={"destinations": destinations}) == {
        25,
        80,
        443,
        465,
        587,
        2525,
    }


def test_proxy_ports_are_opened(tmp_path: Path) -> None:
    proxies = {"HTTPS_PROXY": "proxy.example:3128", "http_proxy": "http://u:1@proxy.example:8080/", "NO_PROXY": "a:9"}
    default = egress_ports(tmp_path, "incident-commander")
    assert egress_ports(tmp_path, "incident-commander", extraEnv=proxies) - default == {3128, 8080}
