"""Score the logs of real upgrades: none that changed its schema may count as safe to roll back.

Each case is DIR/NAME/first-start.log, the new version's output from its first start, beside an expected.yaml with
``changesSchema: true`` or ``false``, and optionally the versions in ``from`` and ``to``. The log is served as a kubelet
would serve it, by a pod that has since logged more requests than a tail holds. The product collects and judges it. The
command exits with 1 if a change counts as safe.
"""

import argparse
import asyncio
import sys
from collections.abc import Sequence
from contextlib import closing
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any, cast

import yaml

from incident_agents._diagnosis.engine import build_case
from incident_agents._diagnosis.reasons.migrations import describe_way_back
from incident_commander._core.ports import Clock, Cluster, Object
from incident_commander._facts.collect.gatherer import gather
from incident_commander._facts.collect.scope import DEFAULT_LIMITS, Scope
from incident_commander._facts.kube.image_tags import is_version_jump
from incident_commander._facts.logs.stamps import split_stamp
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef, format_time

_RELEASED_AT = datetime(2026, 1, 1, tzinfo=UTC)
_STARTUP, _UPTIME = timedelta(seconds=30), timedelta(minutes=5)
_TARGET = TargetRef(api_version="apps/v1", kind="Deployment", namespace="bench", name="server")
_SCOPE = Scope((kinds.DEPLOYMENT, kinds.REPLICA_SET, kinds.POD), metrics=False, cluster_context=True)


class _Clock:
    def now(self) -> datetime:
        return _RELEASED_AT + _UPTIME


class _UpgradedCluster:
    """One Deployment whose only pod runs a new image."""

    def __init__(self, lines: Sequence[str]) -> None:
        requests = ["GET /health 200"] * DEFAULT_LIMITS.log_lines
        self._lines = [*_add_times(lines, _RELEASED_AT), *_add_times(requests, _RELEASED_AT + _STARTUP)]
        deployment = _build_object(kinds.DEPLOYMENT, "server", None, 2)
        old, new = (_build_object(kinds.REPLICA_SET, f"server-{n}", deployment, n) for n in (1, 2))
        pod = _build_object(kinds.POD, "server-2-a", new, 2)
        ready = {"type": "Ready", "status": "True", "lastTransitionTime": format_time(_RELEASED_AT + _STARTUP)}
        running = {"name": "server", "ready": True, "state": {"running": {"startedAt": format_time(_RELEASED_AT)}}}
        status = {"phase": "Running", "conditions": [ready], "containerStatuses": [running]}
        self._objects = [deployment, old, new, {**pod, "spec": pod["spec"]["template"]["spec"], "status": status}]

    async def list(self, kind: kinds.Kind, namespace: str | None = None, **_: Any) -> Sequence[Object]:
        return [obj for obj in self._objects if obj["kind"] == kind.kind and namespace in (None, _TARGET.namespace)]

    async def logs(
        self, *_: str, tail_lines: int, limit_bytes: int, timestamps: bool, since: datetime | None, previous: bool
    ) -> str:
        text = "".join(self._lines if since else self._lines[-tail_lines:]).encode()
        return (text[:limit_bytes] if since else text[-limit_bytes:]).decode(errors="replace")


def _add_times(lines: Sequence[str], start: datetime) -> list[str]:
    times = (start + _STARTUP * n / len(lines) for n in range(len(lines)))
    return [f"{at:%Y-%m-%dT%H:%M:%S.%f}000Z {split_stamp(line)[1]}\n" for at, line in zip(times, lines, strict=True)]


def _build_object(kind: kinds.Kind, name: str, owner: Object | None, revision: int) -> Object:
    metadata: dict[str, Any] = {
        "namespace": _TARGET.namespace,
        "name": name,
        "uid": name,
        "creationTimestamp": format_time(_RELEASED_AT - timedelta(days=2 - revision)),
        "annotations": {"deployment.kubernetes.io/revision": str(revision)},
    }
    if owner is not None:
        identity = {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "controller": True}
        metadata["ownerReferences"] = [identity | {key: owner["metadata"][key] for key in ("name", "uid")}]
    template = {"spec": {"containers": [{"name": "server", "image": f"registry.example/server:{revision}.0"}]}}
    return kind.body(metadata=metadata, spec={"template": template})


async def judge_log(text: str) -> str:
    """Return why a rollback after this first start is not automatic, or an empty string if it counts as safe."""
    cluster, clock = cast(Cluster, _UpgradedCluster(text.splitlines())), cast(Clock, _Clock())
    evidence = await gather(_TARGET, cluster=cluster, metrics=None, clock=clock, namespace="bench", scope=_SCOPE)
    with closing(build_case(evidence, None, clock.now())) as case:
        facts = describe_way_back(case, case.by_ref[str(_TARGET)])
    return next((f"{name}: {value}" for name, value in facts.items()), "")


def main(arguments: Sequence[str] | None = None) -> int:
    """Print each case's result and the totals."""
    parser = argparse.ArgumentParser(prog="python -m bench.migration_logs", description=__doc__)
    parser.add_argument("directory", type=Path)
    cases = sorted(path.parent for path in parser.parse_args(arguments).directory.glob("*/first-start.log"))
    if not cases:
        parser.error("the directory has no NAME/first-start.log")
    asks: dict[bool, list[bool]] = {True: [], False: []}
    for case in cases:
        expected = yaml.safe_load((case / "expected.yaml").read_text()) or {}
        changes_schema = expected.get("changesSchema")
        if not isinstance(changes_schema, bool):
            parser.error(f"{case / 'expected.yaml'} needs changesSchema: true or false")
        reason = asyncio.run(judge_log((case / "first-start.log").read_text(errors="replace")))
        if not reason and is_version_jump(str(expected.get("from", "")), str(expected.get("to", ""))):
            reason = "VersionJump"
        asks[changes_schema].append(bool(reason))
        print(f"{case.name:<32} {'change' if changes_schema else 'no change':<10} {reason or 'safe'}")
    print(f"Schema changes that count as safe: {asks[True].count(False)} of {len(asks[True])}")
    print(f"Upgrades without a change that ask: {asks[False].count(True)} of {len(asks[False])}")
    return int(not all(asks[True]))


if __name__ == "__main__":
    sys.exit(main())
