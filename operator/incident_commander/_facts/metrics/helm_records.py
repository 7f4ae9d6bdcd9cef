"""Whether a Helm command is still at work, from the versions of its records in kube-state-metrics.

Helm stores each revision in a Secret, which it creates before its first write. After its hooks and its wait, it
rewrites the previous revision as superseded. If it gives up, it rewrites only the new one.
"""

import enum
import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from itertools import pairwise

from incident_commander._core.ports import Metrics, Query
from incident_commander._facts.metrics.secret_versions import SCRAPE_LAG, SECRET_VERSION_METRIC
from incident_commander.errors import MetricsUnavailable

ROLLBACK_DELAY = timedelta(seconds=30)
"""A tool that has given up starts its own rollback within this time."""
MAX_PENDING = timedelta(minutes=15)
"""A release stays pending for ever if the Helm client is killed."""
_STEP_SECONDS = 5
_NAME = re.compile(r"[-a-z0-9.]{1,63}")

type Records = Mapping[int, Sequence[tuple[float, float]]]
"""For each revision, the Unix times and resource versions of its Secret."""


class _State(enum.Enum):
    PENDING = enum.auto()
    ENDED = enum.auto()
    UNKNOWN = enum.auto()


async def read_records(
    metrics: Metrics | None, namespace: str, release: str, wait: timedelta, now: datetime
) -> Records:
    """Return the release's recent history, which is empty if Prometheus cannot tell."""
    if not (_NAME.fullmatch(namespace) and _NAME.fullmatch(release)):
        return {}
    pattern = f"sh.helm.release.v1.{release}.v".replace(".", "[.]") + "[0-9]+"
    promql = f'max by (secret) ({SECRET_VERSION_METRIC}{{namespace="{namespace}",secret=~"{pattern}"}})'
    earliest = (now - max(wait, MAX_PENDING) - 2 * SCRAPE_LAG).timestamp()
    start = datetime.fromtimestamp(earliest - earliest % _STEP_SECONDS, UTC)  # Each poll then sees the same times.
    with suppress(MetricsUnavailable):
        series = await metrics.query_range(Query("helm_records", promql), start, now, _STEP_SECONDS) if metrics else ()
        current = (one for one in series if one.points and one.points[-1][0] > (now - SCRAPE_LAG).timestamp())
        return {int(one.labels["secret"].rpartition("v")[2]): one.points for one in current}
    return {}


def is_helm_running(
    records: Records, written_at: datetime | None, timeout: timedelta, now: datetime, *, has_rolled_out: bool
) -> bool:
    """Return True if a Helm command may be waiting. ``written_at`` is Helm's last write to the failing objects.

    If the records show nothing, every upgrade is assumed to wait for ``timeout``. Once the pods have been ready, a
    rewrite of the new revision may be the start of a post-upgrade hook.
    """
    written, at = written_at.timestamp() if written_at else 0.0, now.timestamp()
    scraped = written + SCRAPE_LAG.total_seconds()
    hooks_until = at if has_rolled_out else scraped
    state, since = _assess_revision(records, max(records), hooks_until, at) if records else (_State.UNKNOWN, 0.0)
    if state is _State.UNKNOWN:
        return at < written + (timeout + ROLLBACK_DELAY).total_seconds()
    if state is _State.PENDING:
        return at < since + (max(timeout, MAX_PENDING) + ROLLBACK_DELAY).total_seconds()
    return at < scraped and since - _STEP_SECONDS < written  # The upgrade that has ended may be an earlier one.


def _assess_revision(records: Records, revision: int, hooks_until: float, now: float) -> tuple[_State, float]:
    """Return the state as of ``now``, and when it was first seen."""
    created = records[revision][0][0]
    earlier = [number for number in records if number < revision]
    superseded = sorted(at for number in earlier for at in _list_changes(records[number]) if created <= at <= now)
    if later := [at for at in superseded if at > created]:
        return _State.ENDED, later[0]
    # Helm also rewrites the new revision for each hook.
    failed = [at for at in _list_changes(records[revision]) if hooks_until < at <= now - ROLLBACK_DELAY.total_seconds()]
    if failed:
        return _State.ENDED, failed[0]
    if not earlier or records[max(earlier)][0][0] >= created:
        return _State.UNKNOWN, created
    if not superseded:
        return _State.PENDING, created
    # Between the same two scrapes, the previous upgrade may have ended and this one begun.
    was_pending = _assess_revision(records, max(earlier), 0, created - 1)[0] is _State.PENDING
    is_ambiguous = was_pending and created in _list_changes(records[max(earlier)])
    return _State.UNKNOWN if is_ambiguous else _State.ENDED, created


def _list_changes(points: Sequence[tuple[float, float]]) -> list[float]:
    return [at for (_, before), (at, after) in pairwise(points) if before != after]
