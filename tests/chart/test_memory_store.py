"""The coordinator gets the memory store's configuration, credentials and egress."""

import yaml

from charts.helm import template


def test_an_external_store_is_mounted_and_reachable() -> None:
    store = '{"type": "opensearch", "url": "https://search:9200", "passwordFile": {"name": "login", "key": "key"}}'
    rendered = template("--set-json", f"memory.store={store}")
    objects = {(obj["kind"], obj["metadata"]["name"]): obj for obj in yaml.safe_load_all(rendered) if obj}
    options = yaml.safe_load(objects["ConfigMap", "memory-store"]["data"]["store.yaml"])
    assert options["passwordFile"] == "/var/run/incident-commander/memory/store/passwordFile"
    assert {"port": 9200, "protocol": "TCP"} in objects["NetworkPolicy", "memory"]["spec"]["egress"][0]["ports"]
    assert "memory/store.yaml" in str(objects["Deployment", "coordinator"])


def test_a_local_store_is_mounted_in_one_pod() -> None:
    assert template("--set", "memory.volumeClaim=past").count("claimName: past") == 1
