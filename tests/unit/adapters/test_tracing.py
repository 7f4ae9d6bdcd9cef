"""Spans as an OTLP/HTTP receiver on loopback decodes them."""

import asyncio
import hashlib
import json
import os
import subprocess
import sys
import threading
import uuid
from collections import Counter
from collections.abc import Iterator
from contextlib import AbstractContextManager
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any

import pytest
import structlog
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest

from incident_commander._adapters.llm import DRIVERS
from incident_commander._adapters.telemetry import otlp
from incident_commander._adapters.telemetry.span_types import IncidentRef
from incident_commander._adapters.telemetry.tracing import get_tracer, trace_call, trace_incident
from incident_commander._processes.runtime.tracing import IncidentTraces, configure_tracing
from incident_commander._processes.runtime.workqueue import Key, WorkQueue
from incident_commander.errors import Unavailable
from tests.unit.adapters.destinations.conftest import nothing_leaves_this_machine
from tests.unit.adapters.llm.products import Bedrock
from tests.unit.adapters.llm.test_models import QUESTION

__all__ = ["nothing_leaves_this_machine"]
INCIDENT = IncidentRef("shop", "web-1", "0a1b2c3d-0000-4000-8000-0a1b2c3d4e5f")
TRACE_ID = hashlib.sha256(INCIDENT.uid.encode()).hexdigest()[:32]


class Receiver(HTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.received = ExportTraceServiceRequest()
        self.available = threading.Event()
        self.available.set()

    @property
    def spans(self) -> list[Any]:
        return [span for batch in self.received.resource_spans for span in batch.scope_spans[0].spans]


class Handler(BaseHTTPRequestHandler):
    server: Receiver

    def do_POST(self) -> None:
        self.server.available.wait(5)
        self.server.received.MergeFromString(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response_only(200)
        self.end_headers()


@pytest.fixture(autouse=True)
def receiver(monkeypatch: pytest.MonkeyPatch) -> Iterator[Receiver]:
    for name in [name for name in os.environ if name.startswith("OTEL_")]:
        monkeypatch.delenv(name)
    monkeypatch.setattr(otlp, "_MAX_FLUSH_SECONDS", 30)
    with Receiver() as server:
        monkeypatch.setenv("OTEL_EXPORTER_OTLP_ENDPOINT", f"http://127.0.0.1:{server.server_port}")
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield server
        server.shutdown()


def enable_tracing() -> AbstractContextManager[None]:
    return configure_tracing(os.environ, "coordinator", "pod-1")


def build_incident(*phases: str) -> dict[str, Any]:
    metadata = {"namespace": "shop", "name": "web-1", "uid": INCIDENT.uid, "creationTimestamp": "2026-01-01T00:00:00Z"}
    return {"metadata": metadata, "status": {"phase": phases[-1], "timeline": [{"phase": phase} for phase in phases]}}


def test_leader_exports_one_root_for_the_spans_of_other_processes(receiver: Receiver) -> None:
    with enable_tracing(), trace_incident("reconcile", INCIDENT):
        pass
    phases = ["Voting", "Resolved", "RollingBack", "Escalated"]
    with enable_tracing():
        for traces in (IncidentTraces(lambda: True), IncidentTraces(lambda: False)):
            for count in range(1, 5):
                traces.begin()
                traces.saw(None, build_incident(*phases[:count]))
            assert traces.find("shop", "web-1") == INCIDENT
            traces.saw("DELETED", build_incident(*phases))
            assert traces.find("shop", "web-1") is None
    child, root = receiver.spans
    assert (child.trace_id.hex(), root.trace_id.hex()) == (TRACE_ID, TRACE_ID)
    assert (child.parent_span_id, root.parent_span_id) == (root.span_id, b"")
    assert root.start_time_unix_nano == 1767225600 * 10**9


async def test_failure_is_logged_with_the_trace_id_and_exported_without_its_message(receiver: Receiver) -> None:
    async def reconcile(namespace: str, name: str) -> None:
        queue.stop()
        with trace_call("call", {}):
            raise Unavailable("hunter2")

    queue = WorkQueue("executor", reconcile, open_span=lambda key: trace_incident("reconcile", INCIDENT))
    queue.add(Key("shop", "web-1"))
    with enable_tracing(), structlog.testing.capture_logs([structlog.contextvars.merge_contextvars]) as logs:
        with trace_call("outside an Incident", {}):
            await asyncio.sleep(0)
        await queue.run()
    assert [record["trace_id"] for record in logs] == [TRACE_ID]
    assert [(span.name, span.status.code) for span in receiver.spans] == [("call", 2), ("reconcile", 2)]
    assert "hunter2" not in str(receiver.received)


async def test_model_span_has_usage_but_no_prompt(receiver: Receiver, tmp_path: Path) -> None:
    async with (bedrock := Bedrock()).serving():
        with enable_tracing(), trace_incident("reconcile", INCIDENT):
            await bedrock.reached(DRIVERS, tmp_path).ask(QUESTION)
    request, chat, _ = receiver.spans
    assert (request.name, request.parent_span_id) == ("aws bedrock-runtime converse", chat.span_id)
    assert {item.key: item.value.string_value or item.value.int_value for item in chat.attributes} == {
        "gen_ai.operation.name": "chat",
        "gen_ai.request.model": bedrock.model,
        "gen_ai.usage.input_tokens": 1000,
        "gen_ai.usage.output_tokens": 100,
        "model.task": QUESTION.task,
    }


def test_standard_variables_sample_whole_traces(receiver: Receiver, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("OTEL_TRACES_SAMPLER", "parentbased_traceidratio")
    monkeypatch.setenv("OTEL_TRACES_SAMPLER_ARG", "0.25")
    monkeypatch.setenv("OTEL_SERVICE_NAME", "renamed")
    with enable_tracing():
        for number in range(200):
            incident = IncidentRef("shop", "web", str(uuid.UUID(int=number, version=4)))
            with trace_incident("reconcile", incident), trace_call("call", {}):
                get_tracer().export_root(incident, None, {})
    sizes = Counter(span.trace_id for span in receiver.spans)
    assert set(sizes.values()) == {3}
    assert 35 < len(sizes) < 65
    assert "renamed" in str(receiver.received.resource_spans[0].resource)


def test_stalled_collector_blocks_neither_work_nor_shutdown(
    receiver: Receiver, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(otlp, "_MAX_FLUSH_SECONDS", 0.01)
    monkeypatch.setenv("OTEL_BSP_MAX_QUEUE_SIZE", "4")
    monkeypatch.setenv("OTEL_BSP_MAX_EXPORT_BATCH_SIZE", "4")
    receiver.available.clear()
    with enable_tracing():
        for _ in range(50):
            with trace_incident("reconcile", INCIDENT):
                pass
    assert not receiver.spans
    [flush] = [thread for thread in threading.enumerate() if thread.name == "flush spans"]
    receiver.available.set()
    flush.join()
    assert 4 <= len(receiver.spans) <= 8


@pytest.mark.parametrize(
    ("variable", "value", "problem"),
    [
        ("OTEL_SDK_DISABLED", "TRUE", ""),
        ("OTEL_TRACES_EXPORTER", "none", ""),
        ("OTEL_TRACES_EXPORTER", "zipkin", "otlp or none"),
        ("OTEL_EXPORTER_OTLP_PROTOCOL", "grpc", "http/protobuf"),
        ("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "hunter2", "TRACES_ENDPOINT is not an http"),
        ("OTEL_EXPORTER_OTLP_HEADERS", "Authorization: Basic hunter2==", "name=value"),
        ("OTEL_BSP_MAX_QUEUE_SIZE", "-1", "max_queue_size"),
    ],
)
def test_settings_that_disable_tracing(
    monkeypatch: pytest.MonkeyPatch, variable: str, value: str, problem: str
) -> None:
    monkeypatch.setenv(variable, value)
    with structlog.testing.capture_logs() as logs, enable_tracing():
        assert get_tracer() is None
    assert [problem in record["problem"] for record in logs] == ([True] if problem else [])
    assert "hunter2" not in json.dumps(logs)


def test_sdk_is_not_imported_when_tracing_is_off() -> None:
    script = (
        "import sys; from incident_commander._processes.runtime.tracing import configure_tracing\n"
        "with configure_tracing({}, 'executor', 'pod-1'): assert 'opentelemetry' not in sys.modules"
    )
    subprocess.run([sys.executable, "-c", script], check=True)
