"""`make test-jaeger`: send spans to a real Jaeger, collect them, and localise the fault."""

import asyncio
import contextlib
import os
import subprocess
from dataclasses import replace
from datetime import timedelta
from zlib import crc32

import aiohttp
import pytest

from incident_commander._adapters.traces import build_traces
from incident_commander._facts.snapshot.spans import format_otlp
from incident_commander.errors import TracesUnavailable
from incident_commander.settings import Settings
from tests.unit.agents.diagnosis.builders import NOW, NS
from tests.unit.agents.diagnosis.localise.test_localise import build_traced, list_origins
from tests.unit.facts.fakes import FakeCluster
from tests.unit.facts.snapshot.test_traces import collect

FIRST_PORT = 21100
LISTENERS = (
    *("query.http-server", "collector.otlp.http", "query.grpc-server", "collector.otlp.grpc"),
    *("admin.http", "collector.grpc-server", "collector.http-server"),
)


@pytest.fixture
async def jaeger():
    flags = [f"--{name}.host-port=127.0.0.1:{port}" for port, name in enumerate(LISTENERS, FIRST_PORT)]
    env = {"OTEL_TRACES_SAMPLER": "always_off"}
    process = await asyncio.create_subprocess_exec(os.environ["JAEGER"], *flags, env=env, stdout=subprocess.DEVNULL)
    client = build_traces(Settings(jaeger_url=f"http://127.0.0.1:{FIRST_PORT}"))
    yield client
    await client.close()
    process.kill()
    await process.wait()


async def wait_for_spans(jaeger, count):
    for _ in range(150):
        with contextlib.suppress(TracesUnavailable):
            if len(await jaeger.search("s0", NOW - timedelta(hours=1), NOW, 1000)) == count:
                return
        await asyncio.sleep(0.2)
    pytest.fail(f"Jaeger did not return {count} spans")


def with_hex_ids(span):
    own, parent = (f"{crc32(text.encode()):016x}" for text in (span.span_id, span.parent_id))
    return replace(span, trace_id=span.trace_id.zfill(32), span_id=own, parent_id=parent)


async def test_fault_is_localised_from_the_namespaces_own_spans(jaeger):
    await wait_for_spans(jaeger, 0)
    application = build_traced(1, "failed spans", 2, size=7)
    spans = [with_hex_ids(replace(s, namespace="other") if s.service == "s3" else s) for s in application.spans]
    async with aiohttp.request("POST", f"http://127.0.0.1:{FIRST_PORT + 1}/v1/traces", json=format_otlp(spans)) as sent:
        assert sent.status == 200
    await wait_for_spans(jaeger, len(spans))
    assert len({span.trace_id for span in await jaeger.search("s0", NOW - timedelta(hours=1), NOW, 3)}) == 3
    evidence = await collect(FakeCluster(*(o for group in application.objects.values() for o in group)), jaeger)
    assert len(evidence.spans) == sum(span.namespace == NS for span in spans)
    assert list_origins(evidence) == ["s2"]
