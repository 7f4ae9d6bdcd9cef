"""The tool that reads whole manifests and configuration files."""

import re
from typing import Annotated

import yaml
from pydantic import Field

from incident_agents._investigation.scope import Scope, format_moment
from incident_agents._investigation.tools.objects import FieldRow, drop_noise, resolve_kind
from incident_agents._investigation.tools.support.changes import list_entries
from incident_agents._investigation.tools.support.masking import mask
from incident_agents._investigation.tools.tool import Rows
from incident_commander._core.ports import Object
from incident_commander._facts.collect.gaps import Gap
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.bookkeeping import is_own, is_store
from incident_commander._facts.kube.credentials import describe_secret_keys
from incident_commander._facts.redaction.markers import has_marker, redact_content
from incident_commander._facts.workloads.dependents import CLUSTER_DNS
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.errors import ClusterError, Forbidden, InvalidPayload, NotFound

_MAX_PART_LENGTH = 7000
_REDACTION_NOTE = (
    "leave values with a REDACTED marker out of a patch. To edit a ConfigMap file, send the patch {key, old, new}"
    " or a list of them, where old is whole lines that occur once and have no marker; the other lines stay as they are"
)
_REFERENCE = re.compile(r"([A-Za-z0-9.-]+)/(?:([a-z0-9-]+)/)?([A-Za-z0-9][A-Za-z0-9_.:-]*)")


class _Dumper(yaml.SafeDumper):
    """Writes multi-line strings as literal blocks."""


_Dumper.add_representer(
    str, lambda dumper, text: dumper.represent_scalar("tag:yaml.org,2002:str", text, "|" if "\n" in text else None)
)


async def read_manifests(
    scope: Scope,
    objects: Annotated[str, Field(max_length=600, description="For example deployment/web,configmap/web.")],
    key: Annotated[str, Field(max_length=253, description="Return only this ConfigMap entry, as plain text.")] = "",
    before: Annotated[str, Field(max_length=12, description="A changeId: read the version that it replaced.")] = "",
) -> Rows[FieldRow]:
    """Read objects as YAML without status, to write a patch. A deleted object gives its last manifest.

    With permission, also webhook configurations, RBAC, the Namespace, configmap/kube-system/coredns, and a Secret's key
    names and certificate dates. A long text continues in the next row.
    """
    rows, gaps = [], []
    for requested in dict.fromkeys(objects.replace(",", " ").split()):
        try:
            kind, namespace, name = await _resolve_object(scope, requested)
            ref = "/".join(filter(None, (kind.kind, namespace, name)))
            label, content = await _read_content(scope, kind, namespace, name, before)
        except ClusterError as error:
            gaps.append(Gap(str(error), [requested], is_forbidden=isinstance(error, Forbidden)))
            continue
        metadata = {"name": name, **fields.mapping(content, "metadata")}
        masked = mask(scope, [], {**kind.body(metadata={}), **drop_noise(content), "metadata": metadata})
        if key and kind == kinds.CONFIG_MAP:
            if key not in (data := fields.strings(masked, "data")):
                gaps.append(Gap(f"no such key; it has {', '.join(data) or 'none'}", [requested]))
                continue
            label, text = f"data.{key} of the {label}", data[key]
        else:
            text = yaml.dump(masked, Dumper=_Dumper, sort_keys=False, default_flow_style=None, width=_MAX_PART_LENGTH)
        parts = [text[start : start + _MAX_PART_LENGTH] for start in range(0, len(text) or 1, _MAX_PART_LENGTH)]
        for number, part in enumerate(parts, 1):
            suffix = f", part {number} of {len(parts)}" if len(parts) > 1 else ""
            rows.append(FieldRow(object=ref, field=label + suffix, value=part))
    note = _REDACTION_NOTE if has_marker([row.value for row in rows]) else ""
    return Rows(rows, note, gaps, is_verbatim=True)


async def _resolve_object(scope: Scope, requested: str) -> tuple[Kind, str | None, str]:
    if not (match := _REFERENCE.fullmatch(requested)):
        raise InvalidPayload("objects", "write KIND/NAME, separated by commas; get_objects lists the names")
    kind, name = await resolve_kind(scope, match[1], kinds.SECRET), match[3]
    namespace = match[2] or scope.namespace if kind.namespaced else None
    is_local = (name if kind == kinds.NAMESPACE else namespace) in (None, scope.namespace)
    if is_store(kind, name) or not (is_local or (scope.sources.has_asker and (kind, namespace, name) in CLUSTER_DNS)):
        raise Forbidden("outside the scope of this investigation")
    return kind, namespace, name


async def _read_content(scope: Scope, kind: Kind, namespace: str | None, name: str, before: str) -> tuple[str, Object]:
    """Return a label and the redacted content. The object is always requested, which checks the asker's permission."""
    try:
        live = await scope.sources.cluster.get(kind, namespace, name)
    except NotFound:
        live = None
    if live and is_own(kind, live):
        raise Forbidden("outside the scope of this investigation")
    if live and not before:
        if kind == kinds.SECRET:
            return "summary", {"type": live.get("type"), "entries": describe_secret_keys(live)}
        return "manifest", redact_content(kind, live)
    for entry in list_entries(scope):
        version, content = entry.version, entry.before.content if entry.before else None
        is_wanted = entry.id == before if before else version.is_deletion
        if is_wanted and content and (version.kind, version.namespace, version.name) == (kind, namespace, name):
            label = f"manifest before it was {entry.change_type.lower()} at {format_moment(version.at)}"
            return label, redact_content(kind, content)
    raise NotFound("no version before that change is recorded" if before else "not found; get_objects lists the names")
