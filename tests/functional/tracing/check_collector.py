"""`make test-tracing`: nine operator processes on a real API server export to a real OpenTelemetry Collector."""

import hashlib
import json
import os
import signal
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from bench.messages import POLICY, inbox
from incident_commander.api import kinds
from incident_commander.settings import PREFIX
from tests.controlplane import Assets
from tests.controlplane.stub_prometheus import StubPrometheus
from tests.functional.house import COMPONENTS, House, at_work
from tests.functional.operator.case import Case, remedied_once
from tests.ports import free_port

SECRET = "hunter2-in-a-url"


@dataclass
class Installation:
    house: House
    prometheus: StubPrometheus
    collector: subprocess.Popen[bytes]
    output: Path

    def remediate(self) -> str:
        """Run an Incident to its verified fix, and return its trace ID."""
        case = Case(self.house, self.prometheus)
        case.fire()
        remedied_once(case)
        return hashlib.sha256(self.house.incident(case.namespace)["metadata"]["uid"].encode()).hexdigest()[:32]

    def read_spans(self) -> Iterator[dict[str, Any]]:
        for line in self.output.read_text().split("\n")[:-1]:
            for batch in json.loads(line)["resourceSpans"]:
                resource = {item["key"]: item["value"].get("stringValue") for item in batch["resource"]["attributes"]}
                yield from (span | {"service": resource["service.name"]} for span in batch["scopeSpans"][0]["spans"])


@pytest.fixture
def installation(control_plane_assets: Assets, tmp_path: Path) -> Iterator[Installation]:
    endpoint = f"127.0.0.1:{free_port()}"
    output, models = tmp_path / "spans.jsonl", tmp_path / "models.yaml"
    config = {
        "receivers": {"otlp": {"protocols": {"http": {"endpoint": endpoint}}}},
        "exporters": {"file": {"path": str(output)}},
        "service": {"pipelines": {"traces": {"receivers": ["otlp"], "exporters": ["file"]}}},
    }
    # The Collector responds with 404, so the model call fails with a secret in its URL.
    model = {"type": "openai-compatible", "url": f"http://{endpoint}/{SECRET}", "model": "small"}
    price = {"inputPrice": 1, "outputPrice": 1, "priceDate": "2026-12-22"}
    models.write_text(json.dumps({"models": {"small": model | price}}))
    with ExitStack() as stack:
        command = [os.environ["OTELCOL"], "--config=env:CONFIG"]
        collector = stack.enter_context(subprocess.Popen(command, env={"CONFIG": json.dumps(config)}))
        stack.callback(collector.kill)
        prometheus, webhook = stack.enter_context(StubPrometheus()), stack.enter_context(inbox())
        settings = webhook.settings(tmp_path) | {
            "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT": f"http://{endpoint}/v1/traces",
            "OTEL_BSP_SCHEDULE_DELAY": "500",
            f"{PREFIX}LANGUAGE_MODELS_FILE": str(models),
        }
        url = prometheus.url.replace("//", f"//user:{SECRET}@")
        house = stack.enter_context(at_work(control_plane_assets, url, tmp_path, forked=True, settings=settings))
        house.plane.request("POST", kinds.NOTIFICATION_POLICY.path(), POLICY)
        yield Installation(house, prometheus, collector, output)


def test_incident_is_one_trace_across_all_processes(installation: Installation) -> None:
    house, trace_id = installation.house, installation.remediate()
    kinds_of_span = {"incident", "create", "reconcile", "kubernetes", "prometheus", "chat", "notify"}
    house.wait("all spans", lambda: kinds_of_span <= {span["name"].split()[0] for span in installation.read_spans()})
    house.end()
    installation.collector.terminate()
    installation.collector.wait()

    spans = list(installation.read_spans())
    print(f"{len(spans)} spans")
    assert {span["traceId"] for span in spans} == {trace_id}
    assert {span["service"] for span in spans} == set(COMPONENTS)
    span_ids = {span["spanId"] for span in spans}
    assert [span["name"] for span in spans if span.get("parentSpanId") not in span_ids] == ["incident"]
    assert ("executor", "kubernetes PATCH deployments") in {(span["service"], span["name"]) for span in spans}
    assert not [secret for secret in (SECRET, house.token(), "Bearer", "http://") if secret in json.dumps(spans)]
    for component in ("gateway", "coordinator", "executor", "agent-diagnosis"):
        assert f'"trace_id": "{trace_id}"' in (house.folder / f"{component}.log").read_text(), component


def test_fix_and_shutdown_succeed_while_the_collector_hangs(installation: Installation) -> None:
    installation.collector.send_signal(signal.SIGSTOP)
    installation.remediate()
    processes = list(installation.house.processes.values())
    installation.house.end()
    assert {process.returncode for process in processes} == {0}
