"""How full the volume of a claim is: as it was asked for, as somebody recorded it, or as ``df`` printed it."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass
from functools import partial

from incident_agents.diagnosis.case import Case, once
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.series import latest
from incident_commander.ports import Object, Series

BYTES, INODES = "its bytes", "its inodes"

_NAMES = {
    BYTES: (("used", "used_bytes"), ("capacity", "capacity_bytes"), ("available_bytes",)),
    INODES: (("inodes_used",), ("inodes",), ("inodes_free",)),
}
"""What is used, what there is, and what is left: the ends of the names of our queries and of the kubelet's metrics."""
_VOLUME = re.compile(r"(?:kubelet_)?volume_(?:stats_)?(?P<what>\w+)")
_HEAD = re.compile(r"^Filesystem\s.*\bMounted on")
_ROW = re.compile(r"\s(?P<share>\d{1,3})%\s+(?P<path>/\S*)\s*$")

_Cite = Callable[[str], Citation]


@dataclass(frozen=True, slots=True)
class Fill:
    """The used share of ``what``. Not ``measured``: ``what`` is who says that it fills."""

    ratio: float
    cited: Citation
    what: str
    measured: bool = True

    @property
    def words(self) -> str:
        """How full it is, as far as that is known."""
        return f": {self.ratio:.0%} of {self.what}" if self.measured else f", says {self.what}"


def fills(case: Case, claim: Object, paths: Collection[str]) -> list[Fill]:
    """Of bytes and of inodes, as far as each is known. ``paths``: where pods have the volume."""
    found = {one.what: one for one in (*_printed(case, claim, paths), *_measured(case, claim))}
    return list(found.values())


def _measured(case: Case, claim: Object) -> Iterator[Fill]:
    name = fields.name(claim)
    known = _figures(case).get(("", name), {}) | _figures(case).get((fields.namespace(claim), name), {})
    for what, names in _NAMES.items():
        used, whole, left = (next((known[one] for one in alike if one in known), None) for alike in names)
        if whole is None and used is not None and left is not None:
            whole = used[0] + left[0], left[1]
        if used is None and whole is not None and left is not None:
            used = whole[0] - left[0], left[1]
        if used is not None and whole is not None and whole[0] > 0:
            unit = what.removeprefix("its ")
            yield Fill(used[0] / whole[0], used[1](f"{used[0]:.0f} of {whole[0]:.0f} {unit} ({name})"), what)
    if (share := known.get("inodes_ratio")) is not None:
        yield Fill(share[0], share[1](f"{share[0]:.3f} ({name})"), INODES)


@once
def _figures(case: Case) -> dict[tuple[str, str], dict[str, tuple[float, _Cite]]]:
    """The last ones, by namespace and claim: those before may be of the time before it was grown or cleared."""
    found: dict[tuple[str, str], dict[str, tuple[float, _Cite]]] = {}
    for name, series, cite in _series(case):
        named, claim = _VOLUME.fullmatch(name), series.labels.get("persistentvolumeclaim")
        if named is not None and claim and (value := latest(series.points, case.now.timestamp(), 1)) is not None:
            found.setdefault((series.labels.get("namespace", ""), claim), {})[named["what"]] = value, cite
    return found


def _series(case: Case) -> Iterator[tuple[str, Series, _Cite]]:
    for file, group in case.evidence.series.items():
        yield from ((one.labels.get("__name__") or file, one, partial(citing.of_series, file, one)) for one in group)
    for key, measured in case.evidence.metrics.items():
        yield from ((key, one, partial(citing.of_metric, measured.query)) for one in measured.series)


def _printed(case: Case, claim: Object, paths: Collection[str]) -> Iterator[Fill]:
    """A row is the claim's by the name of its volume, or by a path at which no other claim is known to be."""
    volume = fields.text(claim, "spec", "volumeName")
    for note in case.evidence.notes:
        what = ""
        for line in note.lines:
            if _HEAD.match(line):
                what = INODES if "IUse" in line or "Inodes" in line else BYTES
            elif what and (row := _ROW.search(line)) and ((volume and volume in line) or row["path"] in paths):
                yield Fill(int(row["share"]) / 100, citing.of_note(note, line), what)
