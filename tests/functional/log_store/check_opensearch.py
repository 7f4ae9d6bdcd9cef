"""`make test-opensearch`: the adapter and doctor's check against a real OpenSearch. The records are model-written."""

import json
import os
import shutil
import subprocess
import tempfile
import time
from contextlib import suppress
from dataclasses import replace
from datetime import timedelta
from pathlib import Path

import httpx
import pytest

from incident_commander._adapters.logs.store import CONVENTIONS
from incident_commander._cli.checks.log_store import check_known_pod
from incident_commander._core.ports import LogRef
from incident_commander._core.ports.log_store import LogQuery
from incident_commander._processes.runtime.log_store import parse_log_store
from incident_commander.errors import LogsUnavailable
from tests.conda import install_packages
from tests.functional.log_store.check_victorialogs import FILTERS, LINES, NOW
from tests.ports import free_port
from tests.unit.adapters.test_log_stores import RECORDS

QUERY = LogQuery("shop", NOW - timedelta(hours=1), NOW)
KEYWORDS = {"dynamic_templates": [{"strings": {"match_mapping_type": "string", "mapping": {"type": "keyword"}}}]}


@pytest.fixture(scope="module")
def client():
    port = os.environ.get("OPENSEARCH_PORT") or free_port()
    settings = [f"http.port={port}", "transport.port=0", "network.host=127.0.0.1", "discovery.type=single-node"]
    settings.append("cluster.routing.allocation.disk.threshold_enabled=false")
    with tempfile.TemporaryDirectory(prefix="opensearch-") as folder:
        # OpenSearch writes to its installation and refuses to run as root.
        unused = shutil.ignore_patterns(
            "include", "share", "fonts", "jmods", "src.zip", "ingest-geoip", "transport-grpc"
        )
        shutil.copytree(install_packages("opensearch==3.5.0"), folder, symlinks=True, ignore=unused, dirs_exist_ok=True)
        Path(folder, "libexec/opensearch/plugins").mkdir(exist_ok=True)
        user = "nobody" if os.geteuid() == 0 else None
        if user:
            subprocess.run(["chown", "-hR", user, folder], check=True)
        env = {
            "PATH": os.defpath,
            "OPENSEARCH_JAVA_HOME": f"{folder}/lib/jvm",
            "OPENSEARCH_JAVA_OPTS": "-Xms512m -Xmx512m -XX:TieredStopAtLevel=1",
            "OPENSEARCH_TMPDIR": folder,
        }
        command = [f"{folder}/libexec/opensearch/bin/opensearch", *(f"-E{setting}" for setting in settings)]
        with (
            subprocess.Popen(command, env=env, user=user, cwd=folder) as server,
            httpx.Client(base_url=f"http://127.0.0.1:{port}", timeout=60, trust_env=False) as http,
        ):
            try:
                deadline = time.monotonic() + 300
                while not is_ready(http):
                    assert time.monotonic() < deadline, "OpenSearch did not start"
                    assert server.poll() is None, "OpenSearch exited"
                    time.sleep(1)
                yield http
            finally:
                server.kill()


def is_ready(client):
    with suppress(httpx.TransportError):
        return client.get("/_cluster/health?wait_for_status=yellow").is_success
    return False


@pytest.fixture
def load(client):
    def load_documents(documents, mappings=None):
        client.put("/logs-test", json={"mappings": mappings or {}}).raise_for_status()
        for document in documents:
            client.post("/logs-test/_doc", json={"@timestamp": NOW.isoformat(), **document}).raise_for_status()
        client.post("/logs-test/_refresh").raise_for_status()
        return parse_log_store(json.dumps({"type": "opensearch", "url": str(client.base_url)}))

    yield load_documents
    client.delete("/logs-test")


@pytest.mark.parametrize("mappings", [{}, KEYWORDS], ids=["dynamic", "keyword"])
@pytest.mark.parametrize("names", CONVENTIONS, ids=lambda names: names.namespace)
async def test_each_convention_is_detected_and_filtered(load, names, mappings):
    documents = [
        {"@timestamp": (NOW - timedelta(minutes=age)).isoformat(), "message": text}
        | dict(zip(names, origin, strict=True))
        for age, text, origin in LINES
    ]
    store = load(documents, mappings)
    for change, expected in FILTERS:
        assert [line.text for line in await store.search(replace(QUERY, **change))] == expected, change
    assert (await check_known_pod(store, LogRef("shop", "unshipped", "app"), NOW)).verdict == "WARN"


@pytest.mark.parametrize(("record", "text"), RECORDS)
async def test_the_line_is_rebuilt_from_a_shippers_record(load, record, text):
    store = load([record])
    assert [line.text for line in await store.search(QUERY)] == [text]
    assert (await check_known_pod(store, LogRef("shop", "web-1", "app"), NOW)).verdict == ("OK" if text else "WARN")


async def test_an_empty_index_does_not_fail_the_search(client, load):
    store = load([RECORDS[0][0]])
    client.put("/logs-next").raise_for_status()
    assert len(await store.search(QUERY)) == 1


async def test_a_missing_index_is_an_error(client):
    store = parse_log_store(f"{{type: opensearch, url: '{client.base_url}', index: absent-*}}")
    with pytest.raises(LogsUnavailable, match="no such index"):
        await store.search(QUERY)
