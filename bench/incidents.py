"""Measures alert-to-patch latency and the cost of an incident.

All nine processes run against a real API server and controllers with a simulated kubelet (see tests/controlplane). The
POST is timed here; other timestamps come from the audit log on the same machine.
"""

import contextlib
import tempfile
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from statistics import median
from typing import Any

from bench.figures import percentile
from bench.messages import GOAL_P95_SECONDS, POLICY, inbox
from bench.proc import cpu_seconds, resident_mib
from incident_commander.api import kinds
from incident_commander.api.names import OPERATOR_NAMESPACE
from tests.controlplane import Assets, ControlPlane, find_or_build
from tests.controlplane.stub_prometheus import StubPrometheus
from tests.functional.house import House, alert, at_work

Say = Callable[[str], None]
_ALERT = "KubeContainerWaiting"
_IDLE_SECONDS = 20.0
GOAL_P50_SECONDS, GOAL_P99_SECONDS, GOAL_WRITES = 1.0, 2.0, 25
AT_ONCE, GOAL_AT_ONCE = 20, 3.0
"""The number of concurrent Incidents, and the goal for the last patch as a multiple of single-Incident latency."""


def run(*, incidents: int, say: Say) -> dict[str, Any]:
    """Run the benchmark. Raises RuntimeError without an API server, and TimeoutError if an Incident stalls."""
    assets = find_or_build(progress=say)
    if not isinstance(assets, Assets):
        raise RuntimeError(f"no API server: {assets}")
    with tempfile.TemporaryDirectory() as folder, StubPrometheus() as prometheus, inbox() as webhook:
        say("starting nine processes")
        with at_work(assets, prometheus.url, Path(folder), settings=webhook.settings(Path(folder))) as house:
            house.plane.request("POST", kinds.NOTIFICATION_POLICY.path(), POLICY)
            time.sleep(_IDLE_SECONDS)
            memory = {name: resident_mib(process.pid) for name, process in house.processes.items()}
            first = mended(house, prometheus, "bench-first")["seconds"]
            say(f"warm-up incident (cold API server caches): {first:.2f} s")
            runs = []
            for number in range(incidents):
                runs.append(mended(house, prometheus, f"bench-{number}"))
                say(f"incident {number + 1} of {incidents}: {runs[-1]['seconds']:.2f} s, {runs[-1]['writes']} writes")
            delays = list(webhook.seconds)
            say(f"{len(delays)} messages, max delay {max(delays, default=0):.2f} s")
            together = _measure_concurrent(house.plane, house, prometheus)
            say(f"{AT_ONCE} concurrent incidents: last patch after {together:.2f} s")
    seconds = [sample["seconds"] for sample in runs]
    writes = [sample["writes"] for sample in runs]
    result = {
        "incidents": incidents,
        "first_seconds": round(first, 3),
        "alert_to_patch_p50_seconds": round(median(seconds), 3),
        "alert_to_patch_p99_seconds": round(percentile(seconds, 99), 3),
        "messages": len(delays),
        "event_to_message_p95_seconds": round(percentile(delays, 95), 3),
        "at_once": AT_ONCE,
        "at_once_last_patch_seconds": round(together, 3),
        "at_once_times_one_alone": round(together / median(seconds), 2),
        "api_writes_median": median(writes),
        "api_writes_max": max(writes),
        "dry_runs_max": max(sample["dry_runs"] for sample in runs),
        "cpu_seconds_to_patch_median": {
            name: round(median(sample["cpu"][name] for sample in runs), 2) for name in memory
        },
        "api_requests_median": {name: median(sample["requests"][name] for sample in runs) for name in sorted(memory)},
        "idle_rss_mib": memory,
    }
    result["met"] = (
        result["alert_to_patch_p50_seconds"] <= GOAL_P50_SECONDS
        and result["alert_to_patch_p99_seconds"] <= GOAL_P99_SECONDS
        and max(writes) <= GOAL_WRITES
        and result["event_to_message_p95_seconds"] <= GOAL_P95_SECONDS
        and result["at_once_times_one_alone"] <= GOAL_AT_ONCE
    )
    return result


def _measure_concurrent(plane: ControlPlane, house: House, prometheus: StubPrometheus) -> float:
    """Return the seconds from the first of many concurrent POSTs to the last patch."""
    names = [f"bench-together-{number}" for number in range(AT_ONCE)]
    for name in names:
        break_release(plane, house, prometheus, name)
    since, sent = plane.audit_position(), datetime.now(UTC)
    with ThreadPoolExecutor(AT_ONCE) as pool:
        list(pool.map(lambda name: house.post([alert(_ALERT, name, "web")], group_key=name), names))
    for name in names:
        house.wait("the patch", partial(_has_executed, house, name), seconds=180)
    return max(float(_read_audit(plane, name, since, sent)["seconds"]) for name in names)


def break_release(plane: ControlPlane, house: House, prometheus: StubPrometheus, namespace: str) -> None:
    """Release an image that cannot be pulled; its alert fires."""
    house.namespace(namespace)
    house.policy(namespace, namespace, limits={"maxPerHour": 1000, "maxConcurrent": 100})
    house.deploy(namespace, "web", replicas=2)
    house.wait("the first release is ready", lambda: _is_ready(plane, namespace))
    house.release(namespace, "web", "app:missing")
    house.wait("the bad release is seen", lambda: _is_broken(plane, namespace))
    prometheus.firing.add((_ALERT, namespace, "web"))


def _has_executed(house: House, namespace: str) -> bool:
    return _phase(house, namespace) not in ("", "Pending", "Diagnosing", "Planning", "Voting", "Executing")


def mended(house: House, prometheus: StubPrometheus, namespace: str) -> dict[str, Any]:
    """Deploy a bad release, wait for its rollback and return the measurements."""
    plane = house.plane
    break_release(plane, house, prometheus, namespace)
    since, sent, spent = plane.audit_position(), datetime.now(UTC), _read_cpu_seconds(house)
    house.post([alert(_ALERT, namespace, "web")], group_key=namespace)
    house.wait("the patch", lambda: _has_executed(house, namespace))
    cpu = {name: after - spent[name] for name, after in _read_cpu_seconds(house).items()}
    prometheus.firing.discard((_ALERT, namespace, "web"))
    house.wait("the end", lambda: _phase(house, namespace) in ("Resolved", "Escalated", "Closed"))
    incident = house.incident(namespace)
    assert incident is not None
    outcome = incident["status"].get("outcome")
    if outcome != "Remediated":
        story = "\n".join(f"  {entry['reason']}: {entry['message']}" for entry in incident["status"]["timeline"])
        raise RuntimeError(f"{namespace} ended as {outcome}:\n{story}")
    return {**_read_audit(plane, namespace, since, sent), "cpu": cpu}


def _read_cpu_seconds(house: House) -> dict[str, float]:
    return {name: cpu_seconds(process.pid) for name, process in house.processes.items()}


def _read_audit(plane: ControlPlane, namespace: str, since: int, sent: datetime) -> dict[str, Any]:
    """Return the patch latency and the operator's successful writes in the namespace.

    ``requests`` counts all requests per process, except watches and Lease requests.
    """
    writes = dry_runs = 0
    requests: Counter[str] = Counter()
    patched: datetime | None = None
    for entry in plane.audit_entries(since=since):
        reference = entry.get("objectRef") or {}
        user = entry["user"]["username"]
        ours = user.startswith(f"system:serviceaccount:{OPERATOR_NAMESPACE}:")
        if ours and entry["verb"] != "watch" and reference.get("resource") != "leases":
            requests[user.rpartition(":")[2]] += 1
        if not ours or reference.get("namespace") != namespace or entry["verb"] in ("get", "list", "watch"):
            continue
        if (entry.get("responseStatus") or {}).get("code", 0) >= 300:
            continue
        if "dryRun=" in entry["requestURI"]:
            dry_runs += 1
            continue
        writes += 1
        if reference.get("resource") == "deployments":
            patched = datetime.fromisoformat(entry["stageTimestamp"])
    if patched is None:
        raise RuntimeError(f"{namespace}: no patch in the audit log")
    return {"seconds": (patched - sent).total_seconds(), "writes": writes, "dry_runs": dry_runs, "requests": requests}


def _is_ready(plane: ControlPlane, namespace: str) -> bool:
    status = plane.request("GET", f"/apis/apps/v1/namespaces/{namespace}/deployments/web").get("status", {})
    return bool(status.get("readyReplicas") == 2)


def _is_broken(plane: ControlPlane, namespace: str) -> bool:
    pods = plane.request("GET", f"/api/v1/namespaces/{namespace}/pods")["items"]
    states = [c.get("state", {}) for p in pods for c in p.get("status", {}).get("containerStatuses", [])]
    return any("waiting" in state for state in states)


def _phase(house: House, namespace: str) -> str:
    with contextlib.suppress(KeyError):
        incident = house.incident(namespace)
        return str(incident["status"]["phase"]) if incident else ""
    return ""
