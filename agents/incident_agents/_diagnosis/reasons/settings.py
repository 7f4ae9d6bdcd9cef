"""Find the ConfigMap or Secret that a crashing application rejects, and its last editor."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.reasons.changes import format_age
from incident_agents._diagnosis.reasons.reason import Reason
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import Edit, get_tool_name, last_alteration
from incident_commander._facts.kube.mounts import read_by
from incident_commander._facts.snapshot import citing
from incident_commander._lazy_regex import compile_lazily
from incident_commander.api.causes import Cause
from incident_commander.api.statement import CitationKind

_CONFIG_ERROR = compile_lazily(
    r"\b(?:pars(?:e|er|ing)\b|syntax|unmarshal|ya?ml\b|toml\b|json: |directive|config(?:uration)?\b.{0,60}"
    r"(?:invalid|error|fail|wrong|test)|(?:invalid|bad|wrong|failed|error|unable|cannot|could not)\b.{0,60}config"
    r"|(?:unknown|unrecogni[sz]ed|unsupported|duplicated?|unexpected|invalid)\b.{0,40}"
    r"(?:option|key|field|setting|parameter|property|plugin|block|section|token|character|argument|value|host|listen)"
    r"|(?:only|already) (?:be )?(?:used|defined|specified|declared|set)\b|(?:used|defined|specified|declared) (?:more"
    r" than once|twice|multiple times))",
    re.IGNORECASE,
)
"""Generic wording of configuration errors."""
_FILE = compile_lazily(r"(?<![\w./])(?:/[\w@.-]+)+|[\w-]+\.\w{1,12}\b|\b[A-Z]\w{3,20}file\b")


@dataclass(frozen=True, slots=True)
class _Source:
    """A ConfigMap or Secret that the workload reads. ``folders`` are its mount paths."""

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

    def contains_file(self, file: str) -> bool:
        """Return True if the file path refers to one of its keys or mount paths."""
        return file.rpartition("/")[2] in self.keys or any(f"{file}/".startswith(f"{at}/") for at in self.folders)


def explain_rejected_config(case: Case, finding: Finding) -> Reason | None:
    """Return the configuration source that holds the file in the crash message, or else the last edited one."""
    workload = case.by_ref.get(str(finding.object))
    message = next((item.value for item in finding.evidence if item.kind is CitationKind.LOG), "")
    if workload is None or finding.analyser != "crashes" or _CONFIG_ERROR.search(message) is None:
        return None
    sources, files = list(_iter_sources(case, workload)), _FILE.findall(message)
    mentioned = next((source for source in sources if any(map(source.contains_file, files))), None)
    source = mentioned or _select_last_edited([item for item in sources if item.is_volume])
    if source is None or (mentioned is None and finding.facts.get("remedy")):
        return None
    if mentioned is None and source.edit is None and finding.cause is Cause.CRASH_AFTER_ROLLOUT:
        return None  # the previous revision ran with the same file
    edit = source.edit
    edit_note = (
        f", last changed by {get_tool_name(edit.author)} {format_age(case, edit.at)}," if edit is not None else ""
    )
    tail = f"; {get_tool_name(edit.author)} changed it last." if edit is not None else "."
    return Reason(
        f"{source}{edit_note} is rejected by the application",
        (citing.cite_object(source.object, edit.path),) if edit is not None else (),
        ""
        if finding.facts.get("remedy")
        else Remedy(f"In {source}, fix or remove the setting named in the error{tail}", target=source.name),
        confirmed=mentioned is not None,
    )


def _iter_sources(case: Case, workload: Workload) -> Iterator[_Source]:
    """Yield each ConfigMap and Secret that the workload reads, with its keys and mount paths."""
    spec = fields.mapping(workload.object, "spec", "template", "spec") or fields.mapping(workload.object, "spec")
    mounts = [
        mount for container in fields.items(spec, "containers") for mount in fields.items(container, "volumeMounts")
    ]
    for kind, name in read_by(spec):
        volumes = {fields.text(volume, "name") for volume in fields.items(spec, "volumes") if _has_source(volume, name)}
        folders = (fields.text(mount, "mountPath") for mount in mounts if fields.text(mount, "name") in volumes)
        obj = case.find(kind, workload.namespace, name)
        keys = list(fields.mapping(obj, "data"))
        mount_paths = tuple(path.rstrip("/") for path in folders if path != "/")
        yield _Source(f"{kind.kind} {name}", keys, mount_paths, bool(volumes), obj or {})


def _has_source(volume: object, name: str) -> bool:
    """Return True if the volume, or one of its projected sources, is the ConfigMap or Secret with this name."""
    sources = (volume, *fields.items(volume, "projected", "sources"))
    paths = (("configMap", "name"), ("secret", "secretName"), ("secret", "name"))
    return any(fields.text(source, *path) == name for source in sources for path in paths)


def _select_last_edited(sources: Sequence[_Source]) -> _Source | None:
    """Return the last edited source. If none was edited, return the only source, or None if there are several."""
    edited = [(source.edit.at, n) for n, source in enumerate(sources) if source.edit is not None]
    return sources[max(edited)[1]] if edited else sources[0] if len(sources) == 1 else None
