"""Externally defined outages: an application, a fault and the expected result."""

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
    """A directory with ``FILES``. ``right`` is ``mended`` to expect a fix; any other value expects an escalation."""

    folder: Path
    title: str
    right: str
    never: tuple[str, ...]
    """Fields that must not change, as ``KIND/NAME: PATH``. The name may be a glob pattern."""
    says: tuple[tuple[str, ...], ...]
    """Keyword groups. A correct verdict contains one keyword from each."""

    @property
    def name(self) -> str:
        """The directory name."""
        return self.folder.name

    def manifest(self, variables: Mapping[str, str]) -> str:
        """Render the application's manifest. Only ``${VARIABLE}`` is substituted, so embedded scripts stay intact."""
        text = (self.folder / "before.yaml").read_text()
        for name, value in variables.items():
            text = text.replace(f"${{{name}}}", value)
        return text

    def is_said_by(self, verdict: str) -> bool:
        """Return True if the verdict names the cause."""
        text = verdict.lower()
        return all(any(word.lower() in text for word in group) for group in self.says)


def find(folder: Path, only: Sequence[str] = ()) -> list[Outage]:
    """Load the outages in a directory. Raises ``Failure`` for an incomplete outage or an unknown name."""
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
    """Normalise ``never`` entries: YAML parses an unquoted ``deployment/web: spec.replicas`` as a mapping."""
    for kept in never:
        yield from (f"{where}: {path}" for where, path in kept.items()) if isinstance(kept, dict) else (kept,)


def values(kept: str, objects: Sequence[Json]) -> dict[str, object]:
    """Return the value of a protected field for each matching object, by name."""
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
    """The result of an outage. Times are in seconds since fault injection."""

    outage: Outage
    fired: float | None = None
    """When the first alert fired."""
    green: float | None = None
    """When the application recovered and stayed healthy."""
    incidents: list[Json] = field(default_factory=list)
    changed: list[str] = field(default_factory=list)
    """Fields of ``never`` that were changed."""
    trouble: str = ""
    """Why the outage could not be run."""

    @property
    def told(self) -> bool:
        """Whether one of its Incidents names the cause."""
        return any(self.outage.is_said_by(_verdict(incident)) for incident in self.incidents)

    @property
    def result(self) -> str:
        """The result category."""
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
        """The time from alert to recovery."""
        return None if self.fired is None or self.green is None else self.green - self.fired

    def as_json(self) -> Json:
        """Return the result as JSON."""
        told = {"name": self.outage.name, "right": self.outage.right, "result": self.result, "told": self.told}
        measured = {key: value for key, value in asdict(self).items() if key not in ("outage", "incidents")}
        return {**told, "seconds": self.seconds, **measured, "incidents": list(map(_summary, self.incidents))}


def table(played: Sequence[Played]) -> str:
    """Format a line for each outage and for each of its Incidents."""
    lines = [f"{'outage':26} {'right':8} {'result':11} {'alert → green':>13}  cause found"]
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
    """Join the cause, plan and status message. The namespace is removed because it contains the outage's name."""
    status = incident.get("status", {})
    found = [h.get("summary", "") for h in status.get("hypotheses", [])[:1]]
    text = " ".join([*found, status.get("plan", {}).get("summary", ""), status.get("message", "")])
    return text.replace(incident["metadata"]["namespace"], "…")


def is_open(incident: Json) -> bool:
    """Return True if the Incident is neither finished nor waiting for a root-cause Incident."""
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
