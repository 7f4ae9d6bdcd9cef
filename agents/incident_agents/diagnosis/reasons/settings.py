"""A program ends since it does not accept its settings: where they stand, and who wrote them last."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.reasons.changes import ago
from incident_agents.diagnosis.reasons.reason import Reason
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.api.statement import CitationKind
from incident_commander.evidence import citing, fields
from incident_commander.evidence.authors import Edit, last_alteration, tool
from incident_commander.evidence.mounts import read_by
from incident_commander.ports import Object

_OF_SETTINGS = re.compile(
    r"\b(?:pars(?:e|er|ing)\b|syntax|unmarshal|ya?ml\b|toml\b|json: |directive|config(?:uration)?\b.{0,60}"
    r"(?:invalid|error|fail|wrong|test)|(?:invalid|bad|wrong|failed|error|unable|cannot|could not)\b.{0,60}config"
    r"|(?:unknown|unrecogni[sz]ed|unsupported|duplicated?|unexpected|invalid)\b.{0,40}"
    r"(?:option|key|field|setting|parameter|property|plugin|block|section|token|character|argument|value|host|listen)"
    r"|(?:only|already) (?:be )?(?:used|defined|specified|declared|set)\b|(?:used|defined|specified|declared) (?:more"
    r" than once|twice|multiple times))",
    re.IGNORECASE,
)
"""What programs of any kind say of their configuration."""
_FILE = re.compile(r"(?<![\w./])(?:/[\w@.-]+)+|[\w-]+\.\w{1,12}\b|\b[A-Z]\w{3,20}file\b")


@dataclass(frozen=True, slots=True)
class _Source:
    """A ConfigMap or Secret that the workload reads. ``folders``: where its containers have it."""

    name: str
    keys: Sequence[str]
    folders: tuple[str, ...]
    is_volume: bool
    object: Object

    @property
    def edit(self) -> Edit | None:
        return last_alteration(self.object)

    def __str__(self) -> str:
        return f"{self.name} ({self.keys[0]})" if len(self.keys) == 1 else self.name

    def is_meant(self, file: str) -> bool:
        """Whether a file that somebody names is one of it."""
        return file.rpartition("/")[2] in self.keys or any(f"{file}/".startswith(f"{at}/") for at in self.folders)


def complained_of(case: Case, finding: Finding) -> Reason | None:
    """What its last words are about: by a file that they name, else the one that was changed last."""
    workload = case.by_ref.get(str(finding.object))
    said = next((one.value for one in finding.evidence if one.kind is CitationKind.LOG), "")
    if workload is None or finding.analyser != "crashes" or _OF_SETTINGS.search(said) is None:
        return None
    known, files = list(_sources(case, workload)), _FILE.findall(said)
    meant = next((source for source in known if any(map(source.is_meant, files))), None)
    source = meant or _newest([one for one in known if one.is_volume])
    if source is None or (meant is None and finding.facts.get("remedy")):
        return None
    if meant is None and source.edit is None and finding.cause is Cause.CRASH_AFTER_ROLLOUT:
        return None  # the revision before ran with the same file
    edit = source.edit
    written = f", which {tool(edit.by)} changed last, {ago(case, edit.at)}," if edit is not None else ""
    tail = f"; {tool(edit.by)} changed it last." if edit is not None else "."
    return Reason(
        f"{source}{written} is not accepted",
        (citing.of_object(source.object, edit.path),) if edit is not None else (),
        ""
        if finding.facts.get("remedy")
        else Remedy(f"Correct or remove in {source} what its last line names{tail}", target=source.name),
        sure=meant is not None,
    )


def _sources(case: Case, workload: Workload) -> Iterator[_Source]:
    spec = fields.mapping(workload.object, "spec", "template", "spec") or fields.mapping(workload.object, "spec")
    mounts = [mount for one in fields.items(spec, "containers") for mount in fields.items(one, "volumeMounts")]
    for kind, name in read_by(spec):
        volumes = {fields.text(volume, "name") for volume in fields.items(spec, "volumes") if _holds(volume, name)}
        folders = (fields.text(mount, "mountPath") for mount in mounts if fields.text(mount, "name") in volumes)
        found = case.find(kind, workload.namespace, name)
        keys = list(fields.mapping(found, "data"))
        places = tuple(place.rstrip("/") for place in folders if place != "/")
        yield _Source(f"{kind.kind} {name}", keys, places, bool(volumes), found or {})


def _holds(volume: object, name: str) -> bool:
    sources = (volume, *fields.items(volume, "projected", "sources"))
    places = (("configMap", "name"), ("secret", "secretName"), ("secret", "name"))
    return any(fields.text(source, *place) == name for source in sources for place in places)


def _newest(known: Sequence[_Source]) -> _Source | None:
    """Changed last; one that nobody has changed since it was made only where it is the only one."""
    edited = [(source.edit.at, n) for n, source in enumerate(known) if source.edit is not None]
    return known[max(edited)[1]] if edited else known[0] if len(known) == 1 else None
