"""Assembly of pasted text into a bundle of objects, logs and evidence gaps."""

import json
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta

from incident_commander._core.ports import LogRef, Object
from incident_commander._core.ports.recording import UNNAMED
from incident_commander._facts.bundles.bundle import Bundle
from incident_commander._facts.bundles.capture_time import find_log_end_time, find_newest_timestamp
from incident_commander._facts.bundles.folder import BundleFileError
from incident_commander._facts.bundles.layout import EXTRA, MANIFEST, VERSION, log_path, objects_path
from incident_commander._facts.bundles.mixed import objects_by_kind
from incident_commander._facts.bundles.pasted import descriptions, implied, logged, reported, selected, tables
from incident_commander._facts.bundles.pasted.commands import Command
from incident_commander._facts.bundles.pasted.completing import (
    assign_single_node,
    complete,
    complete_selected,
    count_ready,
    drop_unknown_port_names,
    drop_unverifiable_selectors,
    mark_completed_job_pods,
    mark_gated_pods,
    mark_unscheduled_pods,
    merge_unnamed_pod,
)
from incident_commander._facts.bundles.pasted.container_names import name_probed_containers
from incident_commander._facts.bundles.pasted.cron_runs import adopt_runs, past_runs
from incident_commander._facts.bundles.pasted.held import MemoryFolder
from incident_commander._facts.bundles.pasted.logs import find_log_command, group_logs, has_log_records, is_log
from incident_commander._facts.bundles.pasted.owners import (
    WORKLOADS,
    adopt,
    assign_to_requested_workload,
    infer_owners,
    infer_owners_from_events,
)
from incident_commander._facts.bundles.pasted.pieces import Form, Piece, iter_pieces
from incident_commander._facts.bundles.pasted.plain import normalise_punctuation, plain_lines
from incident_commander._facts.bundles.pasted.quoted import extract_quoted_events
from incident_commander._facts.bundles.pasted.resources import find_kind, resolve_kind
from incident_commander._facts.bundles.pasted.times import format_timestamp
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.listing import SYSTEM
from incident_commander._facts.kube.pods import containers as containers_of
from incident_commander._facts.kube.pods import is_ready
from incident_commander._facts.logs.failures import match_failure
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.text.decoding import decode_text
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.errors import BundleError

MAX_BYTES = 32 * 1024 * 1024
"""Maximum total input size, enforced by the caller."""
_DEFAULT_NAMESPACE = "default"
_NONE = "No resources found"
"""The kubectl message for an empty list."""
_NAMESPACE_LINE = re.compile(r"""\s*"?[Nn]amespace"?: +"?([a-z0-9-]+)"?,?$""")
_READER = re.compile(r"\b(?:stern|kail|(?:docker|podman|nerdctl|crictl)\b.* logs|(?:cat|tail|less|grep) .*log)\b")
"""Other commands that print the log of a program."""
_TOOL = re.compile(
    r"\b(?:kubectl|oc|helm|helmfile|flux|argocd|kustomize|kubeadm|eksctl|istioctl|terraform|minikube|kind|k3d|k3s)\b"
)
_NO_LOG = re.compile(
    r"Error from server\b.{0,400}(?:/containerLogs/|\bpods/log\b|is waiting to start|previous terminated container"
    r"|container name must be specified|is not valid for pod)"
)
"""Errors from ``kubectl logs`` itself. Other server errors may be log output of a script that runs kubectl."""
_NODE_COMMAND = re.compile(r"\b(?:journalctl|dmesg|systemctl)\b")
_JOURNAL = re.compile(
    r"[A-Z][a-z]{2} [ \d]\d [\d:]{8} \S+ (?:kernel|systemd|kubelet|containerd|dockerd|crio|k3s|rke2|etcd)\b"
)
"""Node journal lines, which are stored as notes."""
_KUBELET = re.compile(
    r"[IWEF]\d{4} [\d:.]+ +\d+ (?:kubelet\w*|kuberuntime_\w+|pod_workers|(?:eviction|image_gc)_manager)\.go:"
)
"""A klog header that names one of the kubelet's source files."""
_REQUESTS = "SIGNERNAME"
"""A column that identifies ``kubectl get csr`` output."""
_MAX_EXCERPT_LENGTH = 80
_MAX_ZONE_OFFSET = timedelta(hours=14)
"""The largest difference that a missing time zone can explain."""
_ORDER = (Form.JSON, Form.YAML, Form.DESCRIPTION, Form.TABLE, Form.SELECTED)
"""Formats from most to least detailed. Earlier ones take precedence."""


@dataclass(slots=True)
class _ParsedObjects:
    objects: dict[tuple[Kind, str, str], Object] = field(default_factory=dict)
    complete: dict[Kind, bool] = field(default_factory=dict)
    """Whether each kind's list is complete."""
    gaps: dict[str, None] = field(default_factory=dict)
    workloads: dict[tuple[Kind, str, str], None] = field(default_factory=dict)
    """Workloads named in ``logs`` commands."""
    unparsed: list[Piece] = field(default_factory=list)
    """Partly parsed output, which is stored as notes."""

    inferred: list[str] = field(default_factory=list)
    """Fields inferred from events, as ``Kind/namespace/name status.conditions``."""

    def set_aside(self, piece: Piece, *, understood: bool = False) -> None:
        """Set aside pasted text that produced no objects, and report an evidence gap unless ``understood``."""
        self.unparsed.append(piece)
        if not understood:
            self.gaps[f"not enough detail, use `kubectl describe`: {_first_line(piece)}"] = None

    def add(self, kind: Kind, objects: Iterable[Object], *, whole: bool) -> None:
        """Add objects, merging those already parsed. ``whole`` means that they come from an unfiltered list."""
        self.complete[kind] = self.complete.get(kind, False) or whole
        for obj in objects:
            known = self.objects.setdefault((kind, fields.namespace(obj), fields.name(obj)), obj)
            complete(known, obj)

    def list_objects(self, kind: Kind) -> list[Object]:
        """Return the parsed objects of a kind."""
        return [obj for (obj_kind, _, _), obj in self.objects.items() if obj_kind is kind]


def build_bundle(contents: Sequence[tuple[str, bytes]], now: datetime) -> Bundle:
    """Build a bundle from named texts. Raises ``BundleError`` if none of the input is recognised."""
    sections = [piece for _, content in contents for piece in iter_pieces(plain_lines(content))]
    named_namespace = _infer_namespace(sections)
    namespace = named_namespace or _DEFAULT_NAMESPACE
    at = _estimate_capture_time(sections, namespace, now)
    parsed = _parse_objects(sections, namespace, at)
    parsed.gaps = dict.fromkeys(describe_invalid_bytes(contents)) | parsed.gaps
    texts = [piece for piece in sections if piece.form is Form.TEXT]
    nodes = [piece for piece in texts if _is_node_log(piece)]
    log_pieces = [piece for piece in texts if _is_log_piece(piece) and piece not in nodes]
    if not log_pieces and not parsed.objects:  # logs may lack timestamps and levels
        errors = [p for p in texts if not nodes and _has_unknown_source(p) and any(map(match_failure, p.lines))]
        log_pieces = [piece for piece in texts if (piece.command is None or piece in errors) and piece not in nodes]
    visited = [piece.command.visited for piece in sections if piece.command and piece.command.visited]
    logs = _collect_logs(log_pieces, visited, parsed, namespace)
    for piece in texts:
        if piece not in log_pieces and piece not in nodes and (piece.command is None or piece.command.verb):
            _add_rest(piece, parsed)
    if not parsed.complete and not logs and not nodes and not any(map(_is_tool_output, [*texts, *parsed.unparsed])):
        raise BundleError(f"the input contains no kubectl output or logs; {'; '.join([*parsed.gaps][:3]) or 'no text'}")
    known = set(parsed.objects)
    typed = (line for piece in texts if _has_unknown_source(piece) for line in piece.lines)
    _add_mentioned_objects(parsed, logs, typed, namespace, at)
    _add_implied(parsed, logs, at)
    name_probed_containers(parsed.list_objects(kinds.POD), parsed.list_objects(kinds.EVENT), logs)
    guessed = [
        f"{kind.kind}/{scope}/{name}" for kind, scope, name in parsed.objects if (kind, scope, name) not in known
    ]
    notes = {
        f"{EXTRA}/pasted-{n}.txt": [*filter(None, [piece.typed]), *piece.lines]
        for n, piece in enumerate([*texts, *parsed.unparsed], 1)
        if piece not in log_pieces
    }
    note_files = {
        name: "\n".join(map(normalise_punctuation, lines)).encode("utf-8", "replace") for name, lines in notes.items()
    }
    files = _build_files(parsed, logs, at, guessed, "" if named_namespace else namespace)
    return Bundle(MemoryFolder(files | note_files, []))


def describe_invalid_bytes(contents: Sequence[tuple[str, bytes]]) -> Iterator[str]:
    """Yield a gap for each text with invalid bytes. The rest is still read, because a log may contain any bytes."""
    for name, content in contents:
        try:
            decode_text(content.lstrip(b"\0"))
        except UnicodeError as error:
            yield f"some characters of {name} were not read: {error}"


def _collect_logs(
    log_pieces: Sequence[Piece], visited: Sequence[Command], parsed: _ParsedObjects, namespace: str
) -> dict[LogRef, list[str]]:
    """Group pasted log lines by container, and record in ``parsed`` the workloads that their commands name."""
    logs: dict[LogRef, list[str]] = {}
    pods, services = parsed.list_objects(kinds.POD), parsed.list_objects(kinds.SERVICE)
    for piece in log_pieces:
        command = find_log_command(piece.lines, piece.command, () if pods else visited)
        log_namespace = (command and command.namespace) or namespace
        for container, lines in group_logs(piece.lines, command, log_namespace, pods, services).items():
            logs.setdefault(container, []).extend(map(normalise_punctuation, lines))
            if command is not None and (kind := find_kind(command.kind)) in WORKLOADS:
                parsed.workloads[kind, container.namespace, command.name] = None
    return logs


def _add_mentioned_objects(
    parsed: _ParsedObjects, logs: Mapping[LogRef, Sequence[str]], prose: Iterable[str], namespace: str, at: datetime
) -> None:
    """Add Events and Ingresses from controller logs, and Events quoted in prose."""
    events = [event for lines in logs.values() for event in logged.iter_events(lines, at)]
    if not events and not parsed.complete.get(kinds.EVENT):
        unready = [
            pod for pod in parsed.list_objects(kinds.POD) if fields.condition(pod, "Ready").get("status") != "True"
        ]
        if len(unready) == 1 or not parsed.complete.get(kinds.POD):
            events = list(extract_quoted_events(prose, fields.name(unready[0]) if unready else UNNAMED, namespace, at))
    ingresses = [ingress for lines in logs.values() for ingress in logged.iter_ingresses(lines)]
    if events:
        parsed.add(kinds.EVENT, events, whole=False)
    if ingresses and not parsed.complete.get(kinds.INGRESS):
        parsed.add(kinds.INGRESS, ingresses, whole=False)


def _add_implied(parsed: _ParsedObjects, logs: Mapping[LogRef, Sequence[str]], at: datetime) -> None:
    """Add objects inferred from logs and events, and the pods' owners."""
    events = parsed.list_objects(kinds.EVENT)
    if not parsed.complete.get(kinds.POD):  # with a complete pod list, pods seen only in events were deleted
        parsed.add(kinds.POD, implied.infer_pods_from_events(events), whole=False)
    parsed.add(kinds.POD, implied.infer_pods_from_logs(logs, at), whole=False)
    for kind, obj in reported.infer_objects_from_events(events):
        _add_reported(parsed, kind, obj, events, at)
    mark_unscheduled_pods(parsed.list_objects(kinds.POD), events)
    mark_gated_pods(parsed.list_objects(kinds.POD), events)
    for workload in parsed.workloads:
        assign_to_requested_workload(parsed.list_objects(kinds.POD), *workload)
    if runs := list(past_runs(parsed.list_objects(kinds.POD))):
        parsed.add(kinds.JOB, runs, whole=parsed.complete[kinds.POD])
    adopt_runs(parsed.list_objects(kinds.JOB))
    adopt(parsed.list_objects(kinds.POD), parsed.objects)
    with_endpoints = {(fields.namespace(obj), fields.name(obj)) for obj in parsed.list_objects(kinds.ENDPOINTS)}
    without_endpoints = [
        obj
        for obj in parsed.list_objects(kinds.SERVICE)
        if (fields.namespace(obj), fields.name(obj)) not in with_endpoints
    ]
    drop_unverifiable_selectors(without_endpoints, parsed.list_objects(kinds.POD), complete=parsed.complete[kinds.POD])
    for kind, owner in [*infer_owners(parsed.list_objects(kinds.POD)), *infer_owners_from_events(events)]:
        if fields.mapping(parsed.objects.get((kind, fields.namespace(owner), fields.name(owner)), {}), "status"):
            owner.pop("status", None)  # keep the reported status, even if it has zero ready replicas
        parsed.add(kind, [owner], whole=parsed.complete[kinds.POD])


def _add_reported(parsed: _ParsedObjects, kind: Kind, obj: Object, events: Sequence[Object], at: datetime) -> None:
    """Add an object inferred from events, unless a complete list omits it or its shown state is newer."""
    shown = parsed.objects.get((kind, fields.namespace(obj), fields.name(obj)))
    if shown is None and parsed.complete.get(kind):
        return
    if shown is not None and not fields.items(shown, "status", "conditions"):
        if kind is kinds.HORIZONTAL_POD_AUTOSCALER and reported.are_warnings_stale(shown, events, at):
            return
        if fields.items(obj, "status", "conditions"):
            parsed.inferred.append(f"{reference(shown)} status.conditions")
    parsed.add(kind, [obj], whole=False)


def _add_rest(piece: Piece, read: _ParsedObjects) -> None:
    """Record text that is not a log as an empty list ("No resources found") or as a gap."""
    kind = find_kind(piece.command.kind) if piece.command is not None else None
    if kind is not None and piece.command is not None and _first_line(piece).startswith(_NONE):
        read.add(kind, [], whole=not piece.command.narrowed)
    elif "".join(piece.lines).strip(". ") != "Events:":
        read.gaps[f"neither kubectl output nor a log: {_first_line(piece)}"] = None


def _is_node_log(piece: Piece) -> bool:
    """Return True if the command or the content shows that the text is a node's journal or kubelet log."""
    head = piece.lines[:3]
    is_kubelet = _has_unknown_source(piece) and any(map(_KUBELET.match, head))
    return is_kubelet or _NODE_COMMAND.search(piece.typed) is not None or any(map(_JOURNAL.match, head))


def _is_log_piece(piece: Piece) -> bool:
    """Return True if the piece is the output of a log command or looks like a log."""
    if piece.command is None:
        return is_log(piece.lines)
    if piece.command.verb == "logs":
        return _NO_LOG.match(next(line for line in piece.lines if line.strip())) is None
    if piece.command.verb:
        return False
    return _READER.search(piece.typed) is not None or (_has_unknown_source(piece) and has_log_records(piece.lines))


def _has_unknown_source(piece: Piece) -> bool:
    """Return True if no command, or only an unknown one, identifies the text."""
    return piece.command is None or (piece.command == Command() and not _is_tool_output(piece))


def is_paste(content: bytes) -> bool:
    """Return True if the content has kubectl's tables or descriptions, or log records."""
    pieces = iter_pieces(plain_lines(content))
    return any(piece.form in (Form.TABLE, Form.DESCRIPTION) or has_log_records(piece.lines) for piece in pieces)


def _is_tool_output(piece: Piece) -> bool:
    """Return True if the piece is output of a cluster management tool, typically an error."""
    return _TOOL.search(piece.typed) is not None or _REQUESTS in piece.lines[0].split()


def _first_line(piece: Piece) -> str:
    return next(line.strip() for line in piece.lines if line.strip())[:_MAX_EXCERPT_LENGTH]


def _infer_namespace(sections: Sequence[Piece]) -> str | None:
    """Infer the default namespace from commands, else from objects. Tables and logs do not show it."""
    commands = [piece.command for piece in sections if piece.command is not None]
    # If only some commands name kube-system, the others target a different namespace.
    unscoped_kinds = (find_kind(command.kind) for command in commands if not command.namespace)
    elsewhere = any(kind is not None and kind.namespaced for kind in unscoped_kinds)
    from_commands = (command.namespace for command in commands if not (elsewhere and command.namespace == SYSTEM))
    from_output = (_NAMESPACE_LINE.match(line) for piece in sections if piece.form in _ORDER for line in piece.lines)
    return next(
        (name for name in (*from_commands, *(line[1] for line in from_output if line is not None)) if name),
        None,
    )


def _estimate_capture_time(sections: Sequence[Piece], namespace: str, now: datetime) -> datetime:
    """Estimate the capture time from the newest timestamp and the ages of pods and Jobs with known start times."""
    objects = _parse_objects([piece for piece in sections if piece.form is not Form.TABLE], namespace, now)
    events = objects.list_objects(kinds.EVENT)
    ends = [find_log_end_time("\n".join(piece.lines[-50:])) for piece in sections if piece.form is Form.TEXT]
    known = [obj for kind in objects.complete if kind is not kinds.EVENT for obj in objects.list_objects(kind)]
    newest = find_newest_timestamp(known, [], {}, [at for at in ends if at is not None], now)
    unzoned = (find_log_end_time("\n".join(p.lines[-50:]), any_zone=True) for p in sections if p.form is Form.TEXT)
    later = max((at for at in unzoned if at is not None and at < now), default=None)
    if later is not None and (now - later > _MAX_ZONE_OFFSET if newest is None else later - newest > _MAX_ZONE_OFFSET):
        newest = later
    runs = (*objects.list_objects(kinds.POD), *objects.list_objects(kinds.JOB))
    started = {fields.name(obj): fields.moment(obj, "status", "startTime") for obj in runs}
    for event in events:
        start = started.get(fields.text(event, "involvedObject", "name"))
        since = fields.moment(event, "firstTimestamp")
        if (
            fields.text(event, "reason") in ("Scheduled", "SuccessfulCreate")
            and start is not None
            and since is not None
        ):
            newest = max(newest or start, start + (now - since))
    lower_bounds = (
        newest,
        *_estimate_from_ages(sections, objects, namespace, now),
        *_estimate_from_probes(objects, now),
    )
    return min(max(filter(None, lower_bounds), default=now), now)


def _estimate_from_probes(saved: _ParsedObjects, now: datetime) -> Iterator[datetime]:
    """Yield lower bounds for the capture time: a pod has run at least as long as its probes have failed."""
    for event in saved.list_objects(kinds.EVENT):
        namespace, name = (fields.text(event, "involvedObject", key) for key in ("namespace", "name"))
        pod, since = saved.objects.get((kinds.POD, namespace, name)), fields.moment(event, "firstTimestamp")
        # Only described events have relative ages; YAML and JSON events have absolute times.
        if pod is None or since is None or event.get("reason") != "Unhealthy" or fields.created(event) is not None:
            continue
        containers = list(containers_of(pod))
        starts = [fields.moment(pod, "status", "startTime")]
        if not any(container.restarts for container in containers):  # else it may be an earlier run that was probed
            runs = (fields.moment(container.status, "state", "running", "startedAt") for container in containers)
            starts.append(min(filter(None, runs), default=None))
        yield from (start + (now - since) for start in starts if start is not None)


def _estimate_from_ages(
    sections: Sequence[Piece], saved: _ParsedObjects, namespace: str, now: datetime
) -> Iterator[datetime]:
    """Yield capture times by adding a pod's age in a table to its creation, start or restart timestamp."""
    listed = _parse_objects(
        [piece for piece in sections if saved.list_objects(kinds.POD) and piece.form is Form.TABLE], namespace, now
    )
    # A pod may have waited for a node, so the age of its Scheduled Event dates its start better.
    events = saved.list_objects(kinds.EVENT)
    scheduled = {fields.text(event, "involvedObject", "name") for event in events if event.get("reason") == "Scheduled"}
    for pod in saved.list_objects(kinds.POD):
        row = listed.objects.get((kinds.POD, fields.namespace(pod), fields.name(pod)), {})
        get_time = fields.created if fields.text(pod, "metadata", "deletionTimestamp") else _get_last_restart
        if (at := get_time(pod)) is not None and (since := get_time(row)) is not None:
            yield at + (now - since)
        elif not is_ready(pod) and fields.name(pod) not in scheduled:
            at, since = fields.created(pod) or fields.moment(pod, "status", "startTime"), fields.created(row)
            yield from [at + (now - since)] if at and since else []


def _get_last_restart(pod: Object) -> datetime | None:
    finish_times = (
        fields.moment(status, "lastState", "terminated", "finishedAt")
        for status in fields.items(pod, "status", "containerStatuses")
    )
    return max(filter(None, finish_times), default=None)


def _parse_objects(sections: Sequence[Piece], namespace: str, at: datetime) -> _ParsedObjects:
    """Parse pasted tables, descriptions and manifests into objects, and infer fields that kubectl omits."""
    parsed = _ParsedObjects()
    for piece in sorted((p for p in sections if p.form in _ORDER), key=lambda p: _ORDER.index(p.form)):
        command = piece.command
        scope = (command.namespace or command.default_namespace if command is not None else "") or namespace
        if piece.form is Form.TABLE:
            kind, rows = tables.parse_table_objects(piece.lines, command, scope, at)
            if kind is None:
                parsed.set_aside(piece)
            else:
                is_filtered = kind is kinds.POD and not {"READY", "RESTARTS"} <= set(piece.lines[0].split())
                parsed.add(kind, rows, whole=not (is_filtered or (command and command.narrowed)))
        elif piece.form is Form.DESCRIPTION:
            requested = resolve_kind(command.kind) if command is not None else None
            name = command.described_name if command is not None else ""
            objects, unsupported = descriptions.parse_described_objects(
                [normalise_punctuation(line) for line in piece.lines], requested, name, scope, at
            )
            if unsupported:
                parsed.gaps[f"cannot parse this description, use -o yaml: {unsupported}"] = None
            for obj in objects:
                type_meta = obj["apiVersion"], obj["kind"]
                obj_kind = kinds.find_kind(*type_meta) or kinds.custom_kind(
                    *type_meta, namespaced=bool(fields.namespace(obj))
                )
                if obj_kind is not None:
                    parsed.add(
                        obj_kind,
                        [obj],
                        whole=command is not None and not command.narrowed and obj_kind is not kinds.EVENT,
                    )
        elif piece.form is Form.SELECTED and command is not None:
            _add_selected(piece, command, parsed, scope)
        else:
            _add_manifests(piece, parsed, scope)
    if fragment := parsed.objects.get((kinds.POD, namespace, UNNAMED)):
        listed = [pod for pod in parsed.list_objects(kinds.POD) if pod is not fragment]
        if merge_unnamed_pod(fragment, listed, parsed.list_objects(kinds.EVENT)):
            del parsed.objects[kinds.POD, namespace, UNNAMED]
    pods = parsed.list_objects(kinds.POD)
    adopt(pods, parsed.objects)
    mark_completed_job_pods(pods)
    count_ready([*parsed.list_objects(kinds.REPLICA_SET), *parsed.list_objects(kinds.STATEFUL_SET)], pods)
    drop_unknown_port_names(parsed.list_objects(kinds.SERVICE), pods, parsed.list_objects(kinds.DEPLOYMENT))
    assign_single_node(pods, parsed.list_objects(kinds.NODE) if parsed.complete.get(kinds.NODE) else [])
    return parsed


def _add_selected(piece: Piece, command: Command, parsed: _ParsedObjects, namespace: str) -> None:
    """Merge selected fields. Built-in objects must already exist, or their other fields would appear unset."""
    kind, merged = resolve_kind(command.kind), False
    if kind is None:
        parsed.set_aside(piece)
        return
    for obj in selected.parse_objects([normalise_punctuation(line) for line in piece.lines], command):
        obj["metadata"] = ({"namespace": namespace} if kind.namespaced else {}) | obj["metadata"]
        known = parsed.objects.get((kind, fields.namespace(obj), fields.name(obj)))
        if known is not None:
            complete_selected(known, obj)
        elif kind not in kinds.ALL:
            parsed.add(kind, [obj | {"apiVersion": kind.api_version, "kind": kind.kind}], whole=False)
        merged = merged or known is not None or kind not in kinds.ALL
    parsed.set_aside(piece, understood=merged)


def _add_manifests(piece: Piece, parsed: _ParsedObjects, namespace: str) -> None:
    """Add objects from YAML or JSON, defaulting to ``namespace``."""
    text = "\n".join(piece.lines)
    name = f"pasted.{piece.form.value.lower()}"
    # JSON strings contain no raw newlines, so wrapped lines can be rejoined.
    unwrapped = ["".join(piece.lines)] if piece.form is Form.JSON else []
    for variant in (text, normalise_punctuation(text), *unwrapped):
        try:
            saved = objects_by_kind(name, variant.encode())
        except BundleFileError as error:
            failed = str(error)
            continue
        for kind, objects in saved.by_kind.items():
            for obj in objects if kind.namespaced else ():
                obj["metadata"] = {"namespace": namespace} | fields.mapping(obj, "metadata")
            narrowed = piece.command is not None and piece.command.narrowed
            parsed.add(kind, objects, whole=not (saved.truncated or narrowed) and len(objects) != 1)
        parsed.gaps |= dict.fromkeys(f"unsupported kind: {kind}" for kind in saved.unsupported_kinds)
        return
    parsed.gaps[failed] = None


def _build_files(
    parsed: _ParsedObjects,
    logs: Mapping[LogRef, Sequence[str]],
    at: datetime,
    guessed: Sequence[str],
    assumed_namespace: str,
) -> dict[str, bytes]:
    """Serialise pasted objects and logs, with a manifest, as bundle file contents by path."""
    manifest = {
        "version": VERSION,
        "capturedAt": format_timestamp(at),
        "partial": [kind.resource for kind, whole in parsed.complete.items() if not whole],
        "assumedNamespace": assumed_namespace,
        "implied": [*guessed, *parsed.inferred],
        "gaps": list(parsed.gaps),
    }
    files = {MANIFEST: json.dumps(manifest).encode()}
    for kind in parsed.complete:
        files[objects_path(kind)] = json.dumps({"items": parsed.list_objects(kind)}).encode()
    for source, lines in logs.items():
        files[log_path(source)] = "\n".join(lines).encode("utf-8", "replace")
    return files
