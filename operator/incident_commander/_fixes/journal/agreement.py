"""Find the versions of one object on which both change journals agree. Pure.

The journals must agree on every edit, and on the version before it. They may differ about the scalings between two
edits, because a restart or a limit makes each miss different ones.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from itertools import pairwise
from typing import NamedTuple

from incident_commander._core.ports import Version
from incident_commander._core.ports.change_history import Unavailable
from incident_commander._fixes.journal.journal import is_scaling

_MAX_TIME_SKEW = timedelta(minutes=1)
"""A field removal or scaling has no server timestamp, so each journal records its own time for it."""
_LIMITS = (Unavailable.EVICTED, Unavailable.RATE_LIMIT)

_History = Sequence[Version]
"""One journal's versions of one object, oldest first."""
_Match = tuple[int, int]
"""The index of a version in each history."""


class Agreement(NamedTuple):
    """The newest part of two histories, and the rest of each. All are ordered oldest first."""

    versions: list[Version]
    """The confirmed versions and, as unconfirmed ones, the scalings that only one journal has."""
    first_rest: _History
    second_rest: _History


def find_agreement(first: _History, second: _History) -> Agreement:
    """Align two histories from their newest versions until they disagree.

    A faulty journal can therefore hide versions but cannot reorder them.
    """
    matches = list(_iter_matches(first, second))
    if not matches:
        return Agreement([], first, second)
    unconfirmed = first[matches[0][0] :], second[matches[0][1] :]
    if (later := _list_skipped(*(history[1:] for history in unconfirmed))) and not _has_only_scalings(*unconfirmed):
        return Agreement([], first, second)
    versions = later[::-1]
    for (i, j), older in zip(matches, [*matches[1:], None], strict=True):
        version, skipped = combine_versions(first[i], second[j]), []
        if older is not None:
            steps = first[older[0] : i + 1], second[older[1] : j + 1]
            only_scalings = _has_only_scalings(*steps)
            is_direct = len(steps[0]) == len(steps[1]) == 2 and _has_same_time(first[i], second[j])
            if not is_direct and not only_scalings:
                older = None
            elif only_scalings:
                # If unconfirmed scalings follow, this one must not pass for the object's last change.
                is_doubtful = not is_direct or (later and (i, j) == matches[0])
                gap = version.gap or (Unavailable.UNCONFIRMED if is_doubtful else None)
                version = replace(version, gap=gap, only_scalings=True) if gap else version
                skipped = _list_skipped(*(step[1:-1] for step in steps))
        versions += [version, *reversed(skipped)]
        if older is None:
            break
    return Agreement(_order_times(versions[::-1]), first[:i], second[:j])


def iter_common_versions(first: _History, second: _History) -> Iterator[Version]:
    """Yield the confirmed versions, newest first, until the journals disagree or a limit may have discarded an edit."""
    versions, *rests = find_agreement(first, second)
    if versions and any(rests):
        versions[0] = replace(versions[0], gap=versions[0].gap or Unavailable.UNCONFIRMED)
    for version in (version for version in reversed(versions) if version.confirmed):
        yield version
        if version.gap in _LIMITS and not version.only_scalings:
            return


def get_signature(version: Version) -> tuple[str, str, bool, str]:
    """Return the fields that must be equal for two journals to agree on a version. Observed times may differ."""
    return version.uid, version.digest, version.redacted, version.withheld


def combine_versions(one: Version, other: Version) -> Version:
    """Return what both journals support about one version. Either can prevent a restore, but not widen it."""
    if one is other:
        return one
    # A journal that kept watching covers the other's downtime.
    gap = next((v.gap for v in (one, other) if v.gap in _LIMITS), one.gap and other.gap)
    changed, also_changed = one.changed_redactions, other.changed_redactions
    dated = _select_dated(one, other)
    return replace(
        one,
        at=dated.at,
        order=dated.order,
        by=dated.by,
        content=None if other.content is None else one.content,
        confirmed=True,
        created=one.created and other.created,
        previous=one.previous or other.previous,
        gap=gap if one.created == other.created else Unavailable.UNCONFIRMED,
        reached_rate_limit=one.reached_rate_limit or other.reached_rate_limit,
        changed_redactions=changed if changed == also_changed else None,
        pinned=tuple(path for path in one.pinned if path in other.pinned),
        email_fields=one.email_fields if one.email_fields == other.email_fields else {},
    )


def _iter_matches(first: _History, second: _History) -> Iterator[_Match]:
    """Yield the versions that both histories have, newest first, skipping only changes of the replica count.

    A version can match twice: a journal notices nothing if an object was scaled up and back during its downtime.
    """
    i, j = len(first) - 1, len(second) - 1
    precedes_match = precedes_edit = False
    while i >= 0 and j >= 0:
        one, other = first[i], second[j]
        is_first_scaled, is_second_scaled = _has_same_settings_before(first, i), _has_same_settings_before(second, j)
        # Only its content matters for the version that a revert restores.
        if get_signature(one) == get_signature(other) and (precedes_match or _has_same_time(one, other)):
            yield i, j
            precedes_match, precedes_edit = is_first_scaled == is_second_scaled, False
            if not is_first_scaled and not is_second_scaled:
                i, j, precedes_edit = i - 1, j - 1, True
            else:
                i, j = i - is_first_scaled, j - is_second_scaled
        elif precedes_edit or not (is_first_scaled or is_second_scaled):
            return
        else:
            is_first_newer = (_get_latest_time(one), one.order) >= (_get_latest_time(other), other.order)
            i, j = (i - 1, j) if is_first_scaled and (is_first_newer or not is_second_scaled) else (i, j - 1)
            precedes_match = False


def _has_same_settings_before(history: _History, index: int) -> bool:
    return index > 0 and _has_same_settings(history[index - 1], history[index])


def _has_same_settings(before: Version, after: Version) -> bool:
    """Return True if the stored contents differ in nothing but the replica count."""
    return before.uid == after.uid and is_scaling(before.content, after.content)


def _has_only_scalings(first: _History, second: _History) -> bool:
    """Return True if only the replica count changed in these parts of both histories, including in their gaps."""
    steps = list(pairwise(first)), list(pairwise(second))
    for before, after in (*steps[0], *steps[1]):
        is_hidden_edit = after.changed_redactions or (after.gap is None and before.digest == after.digest)
        if is_hidden_edit or not _has_same_settings(before, after):
            return False
        if after.gap is not Unavailable.GAP and _may_hide_edit(before, after):
            return False
    # A journal that kept watching covers the other's downtime.
    return any(pairs and not any(_may_hide_edit(*pair) for pair in pairs) for pairs in steps)


def _may_hide_edit(before: Version, after: Version) -> bool:
    """Return True if versions are missing between the two, and the object was edited after the first."""
    return after.gap is not None and (after.edited_at or after.at) > before.at


def _list_skipped(first: _History, second: _History) -> list[Version]:
    """Return the scalings that the journals did not match, oldest first."""
    known = set(map(get_signature, first))
    skipped = [*first, *(version for version in second if get_signature(version) not in known)]
    return [replace(v, confirmed=False, only_scalings=True) for v in sorted(skipped, key=lambda version: version.at)]


def _order_times(versions: list[Version]) -> list[Version]:
    """Make the times ascend, because they come from both journals. An unconfirmed time never moves a confirmed one."""
    for index in range(1, len(versions)):
        if not versions[index].confirmed and versions[index].at < versions[index - 1].at:
            versions[index] = replace(versions[index], at=versions[index - 1].at)
    for index in reversed(range(len(versions) - 1)):
        if versions[index].at > versions[index + 1].at:
            versions[index] = replace(versions[index], at=versions[index + 1].at)
    return versions


def _has_same_time(one: Version, other: Version) -> bool:
    """Return True if both times can be right. A listed version was written between ``at`` and ``listed_at``."""
    return max(one.at, other.at) <= min(map(_get_latest_time, (one, other))) + _MAX_TIME_SKEW


def _get_latest_time(version: Version) -> datetime:
    return max(version.at, version.listed_at or version.at)


def _select_dated(one: Version, other: Version) -> Version:
    """Return the copy with the better time. A journal that missed a change can only have dated it too early."""
    is_exact = one.listed_at is None and abs(one.at - other.at) <= _MAX_TIME_SKEW
    return one if is_exact else max(other, one, key=lambda version: version.at)
