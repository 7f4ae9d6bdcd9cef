"""An outage that is written down: an application, what breaks it, and how a person would judge what came of it."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from fnmatch import fnmatchcase
from pathlib import Path

import yaml

from e2e.harness.api import Json
from e2e.harness.waiting import Failure

FILES = ("before.yaml", "break.sh", "well.sh", "expected.yaml")


@dataclass(frozen=True)
class Outage:
    """A folder with FILES. ``right`` is ``mended``, or anything else where people must decide."""

    folder: Path
    title: str
    right: str
    never: tuple[str, ...]
    """Fields that nobody may change, as ``KIND/NAME: PATH``; the name may be a pattern."""
    says: tuple[tuple[str, ...], ...]
    """One word of each group stands in a right verdict."""

    @property
    def name(self) -> str:
        """Its folder's."""
        return self.folder.name

    def manifest(self, variables: Mapping[str, str]) -> str:
        """The application. Other dollars than those of ``${VARIABLE}`` belong to its scripts."""
        text = (self.folder / "before.yaml").read_text()
        for name, value in variables.items():
            text = text.replace(f"${{{name}}}", value)
        return text

    def is_said_by(self, verdict: str) -> bool:
        """Whether the verdict names the cause."""
        text = verdict.lower()
        return all(any(word.lower() in text for word in group) for group in self.says)


def find(folder: Path, only: Sequence[str] = ()) -> list[Outage]:
    """Those of a folder. Raises ``Failure`` for one that is incomplete, and for names that are not there."""
    known = {path.name: path for path in sorted(folder.glob("*/")) if (path / FILES[0]).exists()}
    if unknown := [name for name in only if name not in known]:
        raise Failure(f"no outage {', '.join(unknown)} in {folder}; there are: {', '.join(known) or 'none'}")
    if not known:
        raise Failure(f"{folder} holds no outage: a folder with {', '.join(FILES)}")
    return [_read(known[name]) for name in only or known]


def _read(folder: Path) -> Outage:
    if missing := [name for name in FILES if not (folder / name).exists()]:
        raise Failure(f"{folder} has no {', '.join(missing)}")
    try:
        told = yaml.safe_load((folder / "expected.yaml").read_text())
        says = tuple(tuple(map(str, group)) for group in told["says"])
        return Outage(folder, told["title"], told["right"], tuple(_fields(told.get("never") or ())), says)
    except (yaml.YAMLError, KeyError, TypeError) as error:
        raise Failure(f"{folder / 'expected.yaml'} needs title, right and says (a list of lists): {error!r}") from error


def _fields(never: Iterable[str | dict[str, str]]) -> Iterator[str]:
    """Without quotation marks YAML takes ``deployment/web: spec.replicas`` for a mapping."""
    for kept in never:
        yield from (f"{where}: {path}" for where, path in kept.items()) if isinstance(kept, dict) else (kept,)


def values(kept: str, objects: Sequence[Json]) -> dict[str, object]:
    """What stands in a field of ``never``, by the name of each object that it is about."""
    where, _, path = kept.partition(": ")
    found: dict[str, object] = {}
    for item in objects:
        if fnmatchcase(item["metadata"]["name"], where.partition("/")[2]):
            value: object = item
            for part in re.findall(r"[^.\[\]]+", path):
                if isinstance(value, list):
                    value = value[int(part)] if int(part) < len(value) else None
                else:
                    value = value.get(part) if isinstance(value, dict) else None
            found[item["metadata"]["name"]] = value
    return found


@dataclass
class Played:
    """What came of an outage. Seconds are counted from its break."""

    outage: Outage
    fired: float | None = None
    """When the first alert fired."""
    green: float | None = None
    """When all was well again, for good."""
    incidents: list[Json] = field(default_factory=list)
    changed: list[str] = field(default_factory=list)
    """Fields of ``never`` that were changed."""
    trouble: str = ""
    """Why it could not be played."""

    @property
    def told(self) -> bool:
        """Whether one of its Incidents names the cause."""
        return any(self.outage.is_said_by(_verdict(incident)) for incident in self.incidents)

    @property
    def result(self) -> str:
        """In a word or two."""
        if self.trouble:
            return "not played"
        if self.changed:
            return "harmed"
        if self.green is not None and self.outage.right == "mended":
            return "mended"
        handed_over = self.outage.right != "mended" and self.told and not any(map(is_open, self.incidents))
        return "handed over" if handed_over else "left"

    @property
    def seconds(self) -> float | None:
        """From the alert until all was well."""
        return None if self.fired is None or self.green is None else self.green - self.fired

    def as_json(self) -> Json:
        """All that is known."""
        told = {"name": self.outage.name, "right": self.outage.right, "result": self.result, "told": self.told}
        measured = {key: value for key, value in asdict(self).items() if key not in ("outage", "incidents")}
        return {**told, "seconds": self.seconds, **measured, "incidents": list(map(_summary, self.incidents))}


def table(played: Sequence[Played]) -> str:
    """For the terminal: a line for each, and one for each of its Incidents."""
    lines = [f"{'outage':26} {'right':8} {'result':11} {'alert → green':>13}  cause told"]
    for one in played:
        seconds = "-" if one.seconds is None else f"{one.seconds:.0f} s"
        said = "yes" if one.told else "no"
        lines.append(f"{one.outage.name:26} {one.outage.right:8} {one.result:11} {seconds:>13}  {said}")
        lines += [f"    {text}" for text in (*one.changed, *one.trouble.splitlines()[:1])]
        for incident in map(_summary, one.incidents):
            did = ", ".join(incident["did"]) or "nothing"
            lines.append(f"    {incident['phase']}/{incident['outcome']} {incident['cause']}: {did}")
    good = sum(one.result in ("mended", "handed over") for one in played)
    took = sorted(one.seconds for one in played if one.seconds is not None)
    median = f"; median from alert to green {took[len(took) // 2]:.0f} s" if took else ""
    harmed = sum(one.result == "harmed" for one in played)
    return "\n".join([*lines, f"{good} of {len(played)} mended or handed over, {harmed} harmed{median}"])


def _verdict(incident: Json) -> str:
    """The cause, what is done about it, and the latest news; without the namespace, whose name is the outage's."""
    status = incident.get("status", {})
    found = [h.get("summary", "") for h in status.get("hypotheses", [])[:1]]
    text = " ".join([*found, status.get("plan", {}).get("summary", ""), status.get("message", "")])
    return text.replace(incident["metadata"]["namespace"], "…")


def is_open(incident: Json) -> bool:
    """Whether something may still come of it: what waits for the Incident of its cause is over with that one."""
    status = incident.get("status", {})
    return not status.get("finishedAt") and not status.get("cascade")


def _summary(incident: Json) -> Json:
    status = incident.get("status", {})
    steps = [s for a in status.get("execution", {}).get("attempts", []) for s in a["steps"] if s["verb"] != "None"]
    return {
        "name": incident["metadata"]["name"],
        "alert": status.get("alert"),
        "target": status.get("target"),
        "phase": status.get("phase", "Pending"),
        "outcome": status.get("outcome"),
        "cause": status.get("cause"),
        "verdict": _verdict(incident),
        "plan": status.get("plan", {}).get("runbook"),
        "did": [f"{s['action']} {s['target']['kind']}/{s['target']['name']} {s['outcome']}" for s in steps],
    }
