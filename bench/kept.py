"""Measures how thousands of retained Incidents affect memory, start-up time and remediation latency.

One remediated Incident is copied with different workloads and timestamps, so the copies have a realistic size and enter
the guards' history. The processes start twice: before any copy is archived, as after an upgrade, and after all are. The
coordinator runs a retention sweep at start-up and hourly; latency is measured during and after a sweep.
"""

import contextlib
import json
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path
from statistics import median
from typing import Any
from urllib.parse import quote

import yaml

from bench.incidents import break_release
from bench.proc import peak_mib
from incident_commander._facts.intake.naming import target_hash
from incident_commander._facts.kube.fields import parse_moment
from incident_commander._processes.coordinator.retention import MORE_SECONDS
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef, format_time
from incident_commander.api.names import LABEL_TARGET_HASH, NOT_ARCHIVED
from tests.controlplane import Assets, find_or_build
from tests.controlplane.stub_prometheus import StubPrometheus
from tests.functional.house import ROOT, House, alert, at_work, writes_to
from tests.functional.installed import Installed, install

GOAL_TIMES = 1.2
"""The maximum slowdown relative to no retained Incidents."""
_ALERT = "KubeContainerWaiting"
_TIMEOUT_SECONDS = 1200
"""Generous, because after an upgrade each process first reads every unarchived Incident."""
_RUNS = 7
_DAYS = 29
_BINDINGS = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings"
_MERGE = "application/merge-patch+json"


def run(*, count: int, say: Callable[[str], None]) -> dict[str, Any]:
    """Run the benchmark. Raises RuntimeError without an API server, and TimeoutError if a step stalls."""
    assets = find_or_build(progress=say)
    if not isinstance(assets, Assets):
        raise RuntimeError(f"no API server: {assets}")
    with (
        tempfile.TemporaryDirectory() as folder,
        StubPrometheus() as prometheus,
        at_work(assets, prometheus.url, Path(folder)) as house,
    ):
        house.settings = {"INCIDENT_COMMANDER_KEEP_COUNT": "0"}
        sample = _remediate_sample(house, prometheus)
        states = {"none": _measure_restart(house, prometheus, "none", say)}
        house.end()
        _fill(house, sample, count, say)
        states["upgraded"] = _measure_restart(house, prometheus, "upgraded", say)
        house.wait("all are archived", lambda: _are_archived(house, count), seconds=300 + count / 4)
        states["archived"] = _measure_restart(house, prometheus, "archived", say)
        house.wait("the sweep is over", lambda: _is_sweep_done(house), seconds=_TIMEOUT_SECONDS)
        later = [_measure_patch(house, prometheus, f"later-{number}") for number in range(_RUNS)]
    return {
        "incidents": count,
        "kib_each": round(len(json.dumps(sample, separators=(",", ":"))) / 1024),
        "limits_mib": _limits(list(house.ports)),
        "later_patch_seconds": round(median(later), 2),
        **states,
    }


def _remediate_sample(house: House, prometheus: StubPrometheus) -> dict[str, Any]:
    """Remediate one Incident and return it."""
    name = "sample"
    _measure_patch(house, prometheus, name)
    prometheus.firing.discard((_ALERT, name, "web"))
    found: dict[str, Any] = house.wait("the end", lambda: _get_finished(house, name), seconds=120)
    for told in found["spec"]["alerts"]:
        told |= {"status": "resolved", "endsAt": found["status"]["finishedAt"]}
    return found


def _get_finished(house: House, namespace: str) -> dict[str, Any] | None:
    incident = house.incident(namespace)
    return incident if incident and incident.get("status", {}).get("finishedAt") else None


def _measure_restart(
    house: House, prometheus: StubPrometheus, state: str, say: Callable[[str], None]
) -> dict[str, Any]:
    """Restart all processes, then measure several remediations immediately."""
    house.end()
    began = time.monotonic()
    house.start()
    ready = time.monotonic() - began
    seconds = [_measure_patch(house, prometheus, f"{state}-{number}") for number in range(_RUNS)]
    peaks = {name: peak_mib(process.pid) for name, process in house.processes.items()}
    say(f"{state}: ready after {ready:.1f} s, patched after {seconds} s, peaks in MiB: {peaks}")
    patches = {"patch_seconds": round(median(seconds), 2), "first_patch_seconds": round(seconds[0], 2)}
    return {"ready_seconds": round(ready, 1), **patches, "peak_mib": peaks}


def _measure_patch(house: House, prometheus: StubPrometheus, namespace: str) -> float:
    """Return the seconds from an alert's POST to the remediating patch."""
    break_release(house.plane, house, prometheus, namespace)
    since, sent = house.plane.audit_position(), datetime.now(UTC)
    house.post([alert(_ALERT, namespace, "web")], group_key=namespace)
    written = partial(writes_to, house.plane, namespace, "deployments", since)
    patch = house.wait("the patch", lambda: next(written(), None), seconds=_TIMEOUT_SECONDS)
    return (datetime.fromisoformat(patch["stageTimestamp"]) - sent).total_seconds()


def _fill(house: House, sample: dict[str, Any], count: int, say: Callable[[str], None]) -> None:
    """Store copies of a finished Incident, half of them in the namespaces that are measured next."""
    began = time.monotonic()
    plane = house.plane
    places = [f"{state}-{number}" for state in ("upgraded", "archived", "later") for number in range(_RUNS)]
    for name in ("kept", *places):
        house.namespace(name)
    # The admission policies let only the operator's components write status.
    for binding in plane.request("GET", _BINDINGS)["items"]:
        plane.request("DELETE", f"{_BINDINGS}/{binding['metadata']['name']}")
    time.sleep(5)

    def store(number: int) -> None:
        namespace = "kept" if number % 2 else places[number // 2 % len(places)]
        text = json.dumps(sample).replace('"namespace": "sample"', f'"namespace": "{namespace}"')
        copied = json.loads(text.replace('"name": "web"', f'"name": "web-{number}"'))
        body = _shift_timestamps(copied, -timedelta(days=_DAYS) * (number + 1) / count)
        labels = {LABEL_TARGET_HASH: target_hash(TargetRef.model_validate(body["spec"]["targetRef"]))}
        annotations = body["metadata"].get("annotations", {})
        body["metadata"] = {"name": f"kept-{number}", "labels": labels, "annotations": annotations}
        administrator.request("POST", kinds.INCIDENT.path(namespace), body)
        path = f"{kinds.INCIDENT.path(namespace, f'kept-{number}')}/status"
        administrator.request("PATCH", path, {"status": body["status"]}, _MERGE)

    with contextlib.closing(Installed(plane)) as installed, ThreadPoolExecutor(4) as pool:
        administrator = installed.administrator()
        for number, _ in enumerate(pool.map(store, range(count)), 1):
            if number % 1000 == 0:
                say(f"{number} Incidents stored")
    install(plane)
    say(f"filled in {time.monotonic() - began:.0f} s")


def _shift_timestamps(value: Any, by: timedelta) -> Any:
    """Shift every timestamp in a JSON value, except inside signed payloads."""
    if isinstance(value, dict):
        return {key: _shift_timestamps(part, by) for key, part in value.items()}
    if isinstance(value, list):
        return [_shift_timestamps(part, by) for part in value]
    moment = parse_moment(value) if isinstance(value, str) and len(value) < 40 else None
    return format_time(moment + by) if moment is not None else value


def _are_archived(house: House, count: int) -> bool:
    """Return True once all Incidents except the last hour's are archived."""
    time.sleep(10)
    query = f"limit={10 + count // 500}&labelSelector={quote(NOT_ARCHIVED)}"
    return not house.plane.request("GET", f"{kinds.INCIDENT.path(None)}?{query}")["metadata"].get("continue")


def _is_sweep_done(house: House) -> bool:
    """Return True if no cluster-wide Incident LIST occurs for longer than a sweep's pause."""
    since = house.plane.audit_position()
    time.sleep(MORE_SECONDS + 2)
    listed = (entry["requestURI"] for entry in house.plane.audit_entries(since) if entry["verb"] == "list")
    return not any(uri.startswith(f"{kinds.INCIDENT.path(None)}?") for uri in listed)


def _limits(names: list[str]) -> dict[str, int]:
    """Return the chart's memory limit for each process in MiB."""
    values = yaml.safe_load((ROOT / "charts/incident-commander/values.yaml").read_text())
    found = {}
    for name in names:
        part = "agents" if name.startswith("agent-") else name
        found[name] = int(values[part]["resources"]["limits"]["memory"].removesuffix("Mi"))
    return found
