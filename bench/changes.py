"""Measures the cost and retention of the change journal with 5,000 continuously changing objects."""

import asyncio
import json
import os
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable, Sequence
from datetime import datetime, timedelta
from typing import Any

from bench.proc import resident_mib
from incident_commander._core.ports import Object, Version
from incident_commander._fixes.journal.journal import Journal
from incident_commander._fixes.journal.memory import Memory
from incident_commander._fixes.journal.store import Store
from incident_commander.api.kinds import CONFIG_MAP, DEPLOYMENT, Kind
from incident_commander.api.meta import format_time
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.role import Role
from incident_rehearsal._simulator.clock import EPOCH
from incident_rehearsal._simulator.journals import ConfigMaps
from incident_rehearsal._simulator.store import Store as Etcd

OBJECTS = 5000
EVERY = timedelta(minutes=10)
FLUSH = timedelta(seconds=30)
GOAL_CPU, GOAL_WRITES, GOAL_MIB, GOAL_RESIDENT = 0.05, 3.0, 2.5, 100.0


def run(*, say: Callable[[str], None], hours: float = 2.0) -> dict[str, Any]:
    """Run the benchmark in a subprocess to isolate its memory use."""
    say(f"{OBJECTS:,} objects that each change every {EVERY.seconds // 60} minutes, for {hours:g} hours")
    done = subprocess.run([sys.executable, "-m", "bench.changes", str(hours)], stdout=subprocess.PIPE, check=False)
    if done.returncode:
        raise RuntimeError(f"the journal benchmark exited with {done.returncode}")
    found: dict[str, Any] = json.loads(done.stdout)
    return found


async def _measure(hours: float, load: float = 1.0) -> dict[str, Any]:
    """Run for ``hours`` of simulated time, at ``load`` times the usual rate of changes."""
    etcd = Etcd()
    cluster: Any = ConfigMaps(etcd)
    journal, store = Journal(), Store(cluster, OPERATOR_NAMESPACE, Role.DETECTION)
    before = resident_mib(os.getpid())
    began = time.process_time()
    for number in range(OBJECTS):
        journal.record_object(*_build_object(number, 0, EPOCH), EPOCH, listed=True)
    listed = time.process_time() - began
    now, changes, writes = EPOCH, 0, 0
    began = time.process_time()
    longest = 0.0
    while now < EPOCH + timedelta(hours=hours):
        now += FLUSH
        for _ in range(int(load * OBJECTS) * FLUSH // EVERY):
            number, turn = changes % OBJECTS, changes // OBJECTS + 1
            journal.record_object(*_build_object(number, turn, now), now)
            changes += 1
        flushed = time.process_time()
        writes += await store.append(journal.take(now), now)
        longest = max(longest, time.process_time() - flushed)
    seconds = time.process_time() - began
    resident = resident_mib(os.getpid()) - before
    read = time.process_time()
    reader = Memory(cluster, lambda: now, OPERATOR_NAMESPACE)
    await reader.since("team-7", now - timedelta(days=1))
    read = time.process_time() - read
    lookup = time.process_time()
    await reader.versions(CONFIG_MAP, "team-7", "service-7")
    lookup = time.process_time() - lookup
    remembered = await Memory(cluster, lambda: now, OPERATOR_NAMESPACE).since(None, now - timedelta(days=1))
    return {
        "changes": changes,
        "cpu_share": round(seconds / (now - EPOCH).total_seconds(), 4),
        "list_cpu_seconds": round(listed, 2),
        "longest_write_cpu_seconds": round(longest, 2),
        "writes_a_minute": round(writes / ((now - EPOCH).total_seconds() / 60), 2),
        "stored_mib": round(store.stored_bytes / 2**20, 2),
        "resident_mib": round(resident, 1),
        "objects_with_what_they_were": _count_restorable(remembered),
        "complete_minutes": round((now - (store.complete_since or EPOCH)).total_seconds() / 60),
        "read_cpu_seconds": round(read, 2),
        "lookup_cpu_seconds": round(lookup, 3),
    }


def _count_restorable(versions: Sequence[Version]) -> int:
    """Count the objects whose previous version is stored."""
    return sum(count > 1 for count in Counter((v.kind, v.name) for v in versions).values())


def _build_object(number: int, turn: int, now: datetime) -> tuple[Kind, Object]:
    """Build a typical Deployment or ConfigMap of 1 to 4 kB in which one value changes per turn."""
    name = f"service-{number}"
    edit = {"manager": "helm", "operation": "Update", "time": format_time(now), "fieldsV1": {"f:spec": {}}}
    meta: Object = {"name": name, "namespace": f"team-{number % 50}", "uid": f"uid-{number}", "managedFields": [edit]}
    meta |= {"creationTimestamp": "2025-01-01T00:00:00Z", "labels": {"app": name, "team": f"team-{number % 50}"}}
    if number % 2:
        lines = [f"{name}.option.{line}: {hash((number, line)) % 1000}" for line in range(40)]
        return CONFIG_MAP, {"metadata": meta, "data": {"app.yaml": "\n".join([*lines, f"pool: {turn}"])}}
    env = [{"name": f"OPTION_{n}", "value": f"{name}-{hash((number, n)) % 1000}"} for n in range(15)]
    container: Object = {"name": "app", "image": f"registry.example.com/{name}:1.{turn}", "env": env}
    container["resources"] = {"requests": {"cpu": "100m", "memory": "128Mi"}, "limits": {"memory": "256Mi"}}
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}}
    return DEPLOYMENT, {"metadata": meta, "spec": {"replicas": 2, "template": template}}


if __name__ == "__main__":
    print(json.dumps(asyncio.run(_measure(*map(float, sys.argv[1:])))))
