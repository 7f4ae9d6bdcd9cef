"""PVC usage from live queries, recorded series or ``df`` output."""

import re
from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass
from functools import partial

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_commander._core.ports import Object, Series
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.series import get_recent_median
from incident_commander._facts.snapshot import citing
from incident_commander.api.statement import Citation

BYTES, INODES = "its bytes", "its inodes"

_NAMES = {
    BYTES: (("used", "used_bytes"), ("capacity", "capacity_bytes"), ("available_bytes",)),
    INODES: (("inodes_used",), ("inodes",), ("inodes_free",)),
}
"""Query and kubelet metric name suffixes for used, total and free capacity."""
_VOLUME = re.compile(r"(?:kubelet_)?volume_(?:stats_)?(?P<what>\w+)")
_HEAD = re.compile(r"^Filesystem\s.*\bMounted on")
_ROW = re.compile(r"\s(?P<share>\d{1,3})%\s+(?P<path>/\S*)\s*$")

_Cite = Callable[[str], Citation]


@dataclass(frozen=True, slots=True)
class VolumeUsage:
    """The used ratio of ``resource`` (bytes or inodes).

    If not ``measured``, ``resource`` names the reporting source.
    """

    ratio: float
    citation: Citation
    resource: str
    measured: bool = True

    @property
    def description(self) -> str:
        """A message suffix with the usage, or with its source if it was not measured."""
        return f": {self.ratio:.0%} of {self.resource}" if self.measured else f", according to {self.resource}"


def read_volume_usage(case: Case, claim: Object, paths: Collection[str]) -> list[VolumeUsage]:
    """Return a PVC's byte and inode usage, where known. ``paths`` are its mount paths in pods."""
    by_resource = {
        fill.resource: fill for fill in (*_usage_from_df(case, claim, paths), *_usage_from_metrics(case, claim))
    }
    return list(by_resource.values())


def _usage_from_metrics(case: Case, claim: Object) -> Iterator[VolumeUsage]:
    """Yield a PVC's byte and inode usage from kubelet stats. Any two of used, total and free are enough."""
    name = fields.name(claim)
    stats = _latest_stats(case).get(("", name), {}) | _latest_stats(case).get((fields.namespace(claim), name), {})
    for what, names in _NAMES.items():
        used, total, free = (
            next((stats[suffix] for suffix in suffixes if suffix in stats), None) for suffixes in names
        )
        if total is None and used is not None and free is not None:
            total = used[0] + free[0], free[1]
        if used is None and total is not None and free is not None:
            used = total[0] - free[0], free[1]
        if used is not None and total is not None and total[0] > 0:
            unit = what.removeprefix("its ")
            yield VolumeUsage(used[0] / total[0], used[1](f"{used[0]:.0f} of {total[0]:.0f} {unit} ({name})"), what)
    if (ratio := stats.get("inodes_ratio")) is not None:
        yield VolumeUsage(ratio[0], ratio[1](f"{ratio[0]:.3f} ({name})"), INODES)


@cached_per_case
def _latest_stats(case: Case) -> dict[tuple[str, str], dict[str, tuple[float, _Cite]]]:
    """Return the latest volume stats by namespace and PVC. Older samples may predate an expansion or cleanup."""
    stats: dict[tuple[str, str], dict[str, tuple[float, _Cite]]] = {}
    for name, series, cite in _series(case):
        match, claim = _VOLUME.fullmatch(name), series.labels.get("persistentvolumeclaim")
        if (
            match is not None
            and claim
            and (value := get_recent_median(series.points, case.now.timestamp(), 1)) is not None
        ):
            stats.setdefault((series.labels.get("namespace", ""), claim), {})[match["what"]] = value, cite
    return stats


def _series(case: Case) -> Iterator[tuple[str, Series, _Cite]]:
    """Yield the metric name, series and citation builder of every saved and queried series."""
    for file, group in case.evidence.series.items():
        yield from (
            (series.labels.get("__name__") or file, series, partial(citing.cite_series, file, series))
            for series in group
        )
    for key, measured in case.evidence.metrics.items():
        yield from ((key, series, partial(citing.cite_metric, measured.query)) for series in measured.series)


def _usage_from_df(case: Case, claim: Object, paths: Collection[str]) -> Iterator[VolumeUsage]:
    """Parse a PVC's usage from ``df`` output, matching rows by volume name or unambiguous mount path."""
    volume = fields.text(claim, "spec", "volumeName")
    for note in case.evidence.notes:
        resource = ""
        for line in note.lines:
            if _HEAD.match(line):
                resource = INODES if "IUse" in line or "Inodes" in line else BYTES
            elif resource and (row := _ROW.search(line)) and ((volume and volume in line) or row["path"] in paths):
                yield VolumeUsage(int(row["share"]) / 100, citing.cite_note(note, line), resource)
