"""Detection of ``kubectl describe`` fragments that were pasted without their header.

The form is that of ``DescribeEvents`` and ``describeContainers`` in
https://github.com/kubernetes/kubernetes/blob/master/staging/src/k8s.io/kubectl/pkg/describe/describe.go
"""

import re
from collections.abc import Sequence
from dataclasses import dataclass

from incident_commander._core.ports.recording import UNNAMED
from incident_commander._facts.bundles.pasted.commands import Command
from incident_commander._facts.bundles.pasted.resources import resolve_kind
from incident_commander._lazy_regex import compile_lazily
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind

_COLUMNS = ("Type", "Reason", "Age", "From", "Message")
_TITLE = compile_lazily(r" *Type +Reason +Age +From +Message")
_ROW = compile_lazily(
    r" *(?P<Type>Normal|Warning) {2,}(?P<Reason>\w+) {2,}(?P<Age>\S+(?: \(x\d+ over \S+\))?) {2,}"
    r"(?P<From>\S+(?:, \S+)?) {2,}(?P<Message>\S.*)"
)
_CONTAINER_FIELD = compile_lazily(
    r"(?P<indent> *)(?:Container ID|Image|Image ID|Ports?|Host Ports?|Command|Args|State|Last State|Ready|"
    r"Restart Count|Limits|Requests|Liveness|Readiness|Startup|Environment|Mounts):(?: .*)?"
)
_FAILED_STATE = compile_lazily(r" *(?:Last )?State: +(?:Terminated|Waiting)")
_FIELDS, _FIELD = re.compile(r"(?:Spec|Status):"), re.compile(r"  [A-Z][A-Za-z ]*:(?:  .*)?")
"""Sections and fields of a custom resource description."""
_CONDITION_FIELD = compile_lazily(
    r" {4}(?:Last (?:Transition|Update) Time|Message|Observed Generation|Reason|Status): +\S.*"
)
_UNKNOWN = "resource"
_KINDS = {
    "Issuer Ref": "certificates",
    "Secret Store Ref": "externalsecrets",
    "Scale Target Ref": "scaledobjects",
    "Chart": "helmreleases",
    "Source Ref": "kustomizations",
}
"""Kinds by a field of their spec."""
_CONDITIONS = {
    ("Type", "Status"): kinds.POD,
    ("Type", "Status", "Reason"): kinds.DEPLOYMENT,
    ("Type", "Status", "Reason", "Message"): kinds.HORIZONTAL_POD_AUTOSCALER,
    ("Type", "Status", "LastHeartbeatTime", "LastTransitionTime", "Reason", "Message"): kinds.NODE,
}
"""Kinds by the columns that their conditions have."""
_PARTS, _NAME, _FIRST = ("Containers:", "Init Containers:"), re.compile(r"  ?[a-z0-9-]+:"), 2
"""A container section is followed by the container's name and then its first field."""
_MIN_CONTAINER_FIELDS, _FIELD_WINDOW_LINES = 3, 14
"""Container fields needed within a window of lines to recognise a container."""
_INDENT, _DEPTH = 2, 4
"""Spaces before an event, and before a field of a container."""
_NAME_WINDOW_LINES = 150
"""Lines to search for the object's name."""
_NAMES = tuple(
    map(
        re.compile,
        (
            r"Successfully assigned (?P<namespace>[a-z0-9-]+)/(?P<name>[a-z0-9.-]+) to",
            r"\b(?P<name>[a-z0-9][a-z0-9.-]*)_(?P<namespace>[a-z0-9-]+)\([0-9a-f-]{32,36}\)",
            r"\bpods? (?:is |called |named )?[\"'`]?(?P<namespace>[a-z0-9-]+)/(?P<name>[a-z0-9][a-z0-9.-]*[a-z0-9])",
            r'\bpod "(?P<name>[a-z0-9][a-z0-9.-]*)_(?P<namespace>[a-z0-9-]+)"',
        ),
    )
)
_CONTAINER = compile_lazily(
    r"(?:[Cc]reated|[Ss]tarted|[Ff]ailed|failed) container:? (?P<made>[a-z0-9-]+)|Container (?P<name>[a-z0-9-]+) "
    r"(?:failed|definition)|spec\.containers\{(?P<field>[^}]+)\}"
)
_SOURCES = {
    "deployment-controller": kinds.DEPLOYMENT,
    "replicaset-controller": kinds.REPLICA_SET,
    "statefulset-controller": kinds.STATEFUL_SET,
    "daemonset-controller": kinds.DAEMON_SET,
    "job-controller": kinds.JOB,
    "cronjob-controller": kinds.CRON_JOB,
    "horizontal-pod-autoscaler": kinds.HORIZONTAL_POD_AUTOSCALER,
    "persistentvolume-controller": kinds.PERSISTENT_VOLUME_CLAIM,
    "service-controller": kinds.SERVICE,
    "node-controller": kinds.NODE,
    "nginx-ingress-controller": kinds.INGRESS,
}
"""Kinds by event source, for sources that report on objects other than pods."""


@dataclass(frozen=True, slots=True)
class Fragment:
    """A fragment's inferred command, missing header lines and lost indentation (``lost_indent``)."""

    command: Command
    headers: tuple[str, ...]
    lost_indent: int = 0


def find_fragment(lines: Sequence[str], index: int, command: Command | None) -> Fragment | None:
    """Return the description fragment that starts at line ``index``, if any.

    ``command`` is the directly preceding command. With it, a single field is enough, as in ``grep`` output.
    """
    line, rest = lines[index], lines[index : index + _NAME_WINDOW_LINES]
    title = _TITLE.fullmatch(line) or (
        line == "Events:" and len(rest) > 1 and rest[1].startswith(" ") and _TITLE.fullmatch(rest[1])
    )
    row = _ROW.fullmatch(line) if not title else None
    if title or row is not None:
        moved = _INDENT if line != "Events:" and not line.startswith(" ") else 0
        above = ["Events:"] if line != "Events:" else []
        titles = [" " * moved + _build_heading(row)] if row is not None else []
        return Fragment(_infer_command(lines, rest), (*above, *titles), moved)
    if _FIELDS.fullmatch(line) and len(rest) > 1 and _FIELD.fullmatch(rest[1]):
        keys = {item.strip().partition(":")[0] for item in rest}
        word = next((word for key, word in _KINDS.items() if key in keys), _UNKNOWN)
        return Fragment(Command("describe", word, UNNAMED, narrowed=True), ())
    if line == "Conditions:" and len(rest) > 1 and (kind := _CONDITIONS.get(tuple(rest[1].split()))) is not None:
        return Fragment(_infer_command(lines, rest) if kind is kinds.POD else _describe_unnamed(kind), ())
    if line in _PARTS and len(rest) > _FIRST and _NAME.fullmatch(rest[1]) and _CONTAINER_FIELD.fullmatch(rest[_FIRST]):
        return Fragment(_infer_command(lines, rest), ())
    kind = resolve_kind(command.kind) if command is not None else None
    if command is not None and kind is not None and kind not in kinds.ALL and _CONDITION_FIELD.fullmatch(line):
        return Fragment(command, ("Status:", "  Conditions:"))
    field = _CONTAINER_FIELD.fullmatch(line)
    near = (
        [item for item in map(_CONTAINER_FIELD.fullmatch, rest[:_FIELD_WINDOW_LINES]) if item is not None]
        if field is not None
        else []
    )
    if field is None or sum(item["indent"] == field["indent"] for item in near) < (
        1 if kind is kinds.POD or _FAILED_STATE.fullmatch(line) else _MIN_CONTAINER_FIELDS
    ):
        return None
    name_match = next((match for item in rest if (match := _CONTAINER.search(item)) is not None), None)
    name = next((item for item in name_match.groups() if item), UNNAMED) if name_match is not None else UNNAMED
    moved = max(0, _DEPTH - len(field["indent"]))
    return Fragment(_infer_command(lines, rest), ("Containers:", f"  {name}:"), moved)


def _build_heading(row: re.Match[str]) -> str:
    """Build a table heading aligned with an event row."""
    text = ""
    for name in _COLUMNS:
        text = text.ljust(row.start(name)) + name
        text += "  "
    return text.rstrip()


def _infer_command(lines: Sequence[str], rest: Sequence[str]) -> Command:
    """Infer the ``kubectl describe`` command for a fragment.

    The kind is Pod unless an event source implies another.
    """
    rows = [row for row in map(_ROW.fullmatch, rest) if row is not None]
    kind = next((_SOURCES[row["From"]] for row in rows if row["From"] in _SOURCES), kinds.POD)
    if any(row["Reason"] == "ProvisioningFailed" for row in rows):  # the source is named after the CSI driver
        kind = kinds.PERSISTENT_VOLUME_CLAIM
    if kind is not kinds.POD:
        return _describe_unnamed(kind)
    texts = "\n".join(rest), "\n".join(lines[:_NAME_WINDOW_LINES])
    pod = next((match for text in texts for pattern in _NAMES if (match := pattern.search(text)) is not None), None)
    name, namespace = (pod["name"], pod["namespace"]) if pod is not None else (UNNAMED, "")
    return Command("describe", kind.resource, name, namespace, narrowed=True)


def _describe_unnamed(kind: Kind) -> Command:
    """Build a ``kubectl describe`` command with a placeholder name, for output that names no object."""
    return Command("describe", kind.resource, UNNAMED, narrowed=True)
