"""Samples from before the onset show which errors of a busy log are chronic."""

import asyncio
from copy import deepcopy
from datetime import timedelta
from functools import cache

from incident_agents._diagnosis.engine import build_case
from incident_commander._facts.bundles.recorder import RecordingCluster
from incident_commander._facts.bundles.replay import read_evidence
from incident_commander._facts.bundles.writer import build_record, write_bundle
from incident_commander._facts.logs.rates import MessageHistory, Trend, mask_variables
from incident_commander._facts.redaction.redactor import Redactor
from tests.unit.facts.snapshot.test_traces import NOW, NS, POD, REVISION, WEB, FakeCluster, collect

RARE, FREQUENT, NEW = "ERROR cannot refresh font cache 7", "WARN slow client 3", "ERROR checkout has no price list"
SERVED = "INFO GET /cart 200 " + "x" * 100


@cache
def write_second(ago, has_errors):
    errors = [RARE] * (ago % 45 == 2) + [FREQUENT] * 3 + [NEW] * (ago < 60) if has_errors else []
    return "".join(f"{NOW - timedelta(seconds=ago):%FT%T}.000000000Z {line}\n" for line in errors + [SERVED] * 200)


class Kubelet(FakeCluster):
    has_errors, bytes_read = True, 0

    async def logs(self, *where, previous, tail_lines, limit_bytes, timestamps=False, since=None):
        first = int((NOW - since).total_seconds()) if since else 3
        text = "".join(write_second(ago, self.has_errors) for ago in range(first, 0, -1)[: limit_bytes // 30_000 + 1])
        text = (
            text[:limit_bytes] if since else write_second(5, self.has_errors) + write_second(4, self.has_errors) + text
        )
        self.bytes_read += len(text)
        return text


async def test_a_rare_error_is_chronic_at_200_lines_a_second(tmp_path):
    cluster = RecordingCluster(Kubelet(WEB, REVISION, POD))
    live = await collect(cluster, None)
    record = build_record(cluster, None, captured_at=NOW, namespaces=[NS], source="test")
    write_bundle(tmp_path / "bundle", record, Redactor())
    assert sum(len(log.lines) for log in live.baseline_logs) < 1000
    for evidence in live, await asyncio.to_thread(read_evidence, tmp_path / "bundle"):
        listen = build_case(evidence, None, NOW).listen
        history = MessageHistory([*map(listen, evidence.logs)], [*map(listen, evidence.baseline_logs)], NOW)
        trends = [
            history.count(mask_variables(m)).assess_trend(NOW.timestamp() - 60) for m in (RARE, FREQUENT, SERVED, NEW)
        ]
        assert trends == [Trend.CHRONIC, Trend.CHRONIC, Trend.CHRONIC, Trend.RISEN]


async def test_a_log_without_errors_is_not_searched():
    cluster = Kubelet(WEB, REVISION, POD)
    cluster.has_errors = False
    await collect(cluster, None)
    assert cluster.bytes_read < 300_000


async def test_a_remaining_pod_of_the_previous_revision_is_sampled():
    replicas = [deepcopy(POD) for _ in range(15)]
    for n, pod in enumerate(replicas):
        pod["metadata"] |= {
            "name": f"web-{n:02}",
            "uid": str(n),
            "creationTimestamp": f"{NOW - timedelta(hours=n):%FT%TZ}",
        }
        pod["metadata"].setdefault("labels", {})["pod-template-hash"] = "old" if n == 14 else "new"
    evidence = await collect(Kubelet(WEB, REVISION, *replicas), None)
    assert "web-14" in {log.pod for log in evidence.baseline_logs} - {log.pod for log in evidence.logs}
