"""A bundle of what was pasted: objects by their kinds, logs by their containers, and what could not be known."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta

from incident_commander.adapters.bundle.bundle import Bundle
from incident_commander.adapters.bundle.capture_time import end_of, newest_fact
from incident_commander.adapters.bundle.folder import Broken
from incident_commander.adapters.bundle.layout import EXTRA, MANIFEST, VERSION, log_path, objects_path
from incident_commander.adapters.bundle.mixed import objects_by_kind
from incident_commander.adapters.bundle.pasted import descriptions, implied, logged, reported, selected, tables
from incident_commander.adapters.bundle.pasted.commands import Command
from incident_commander.adapters.bundle.pasted.completing import (
    complete,
    complete_selected,
    count_ready,
    settle_jobs,
    settle_nodes,
    settle_ports,
    settle_selectors,
    tell_gated,
    tell_unscheduled,
)
from incident_commander.adapters.bundle.pasted.cron_runs import adopt_runs, past_runs
from incident_commander.adapters.bundle.pasted.held import Held
from incident_commander.adapters.bundle.pasted.logs import asker, is_log, logs_of
from incident_commander.adapters.bundle.pasted.owners import WORKLOADS, adopt, adopt_asked, named_owners, refused_owners
from incident_commander.adapters.bundle.pasted.pieces import Form, Piece, pieces
from incident_commander.adapters.bundle.pasted.plain import plain_lines, straight
from incident_commander.adapters.bundle.pasted.quoted import quoted_in
from incident_commander.adapters.bundle.pasted.resources import named, resource
from incident_commander.adapters.bundle.pasted.times import stamp
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.errors import BundleError
from incident_commander.evidence import fields
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.listing import SYSTEM
from incident_commander.evidence.pods import containers as containers_of
from incident_commander.ports import LogPlace, Object
from incident_commander.ports.recording import UNNAMED

MAX_BYTES = 32 * 1024 * 1024
"""Of all that is pasted at once; whoever reads it keeps to that."""
_DEFAULT = "default"
_NONE = "No resources found"
"""What kubectl says of a kind of which there is none."""
_PLACE = re.compile(r"""\s*"?[Nn]amespace"?: +"?([a-z0-9-]+)"?,?$""")
_READER = re.compile(r"\b(?:stern|kail|(?:docker|podman|nerdctl|crictl)\b.* logs|(?:cat|tail|less|grep) .*log)\b")
"""Other commands that print the log of a program."""
_TOOL = re.compile(
    r"\b(?:kubectl|oc|helm|helmfile|flux|argocd|kustomize|kubeadm|eksctl|istioctl|terraform|minikube|kind|k3d|k3s)\b"
)
_NO_LOG = re.compile(
    r"Error from server\b.{0,400}(?:/containerLogs/|\bpods/log\b|is waiting to start|previous terminated container"
    r"|container name must be specified|is not valid for pod)"
)
"""What ``kubectl logs`` says in place of a log. Other errors of the server may be the log of a script that asks it."""
_OF_NODE = re.compile(r"\b(?:journalctl|dmesg|systemctl)\b")
_JOURNAL = re.compile(
    r"[A-Z][a-z]{2} [ \d]\d [\d:]{8} \S+ (?:kernel|systemd|kubelet|containerd|dockerd|crio|k3s|rke2|etcd)\b"
)
"""What a node says of itself: it is kept as a note."""
_REQUESTS = "SIGNERNAME"
"""A column of ``kubectl get csr``, which tells who waits for a certificate."""
_SHOWN = 80
_ZONES = timedelta(hours=14)
"""A log that names no zone is later than what has happened elsewhere, where no zone explains it."""
_ORDER = (Form.JSON, Form.YAML, Form.DESCRIPTION, Form.TABLE, Form.SELECTED)
"""What tells most of an object comes first; it is kept."""


@dataclass(slots=True)
class _Read:
    objects: dict[tuple[Kind, str, str], Object] = field(default_factory=dict)
    asked: dict[Kind, bool] = field(default_factory=dict)
    """Whether all of a kind was asked for."""
    gaps: dict[str, None] = field(default_factory=dict)
    workloads: dict[tuple[Kind, str, str], None] = field(default_factory=dict)
    """Those whose logs were asked for."""
    left: list[Piece] = field(default_factory=list)
    """Outputs that may say more than the objects that are made of them. They are kept as notes."""

    inferred: list[str] = field(default_factory=list)
    """Fields of objects that are shown, which only their events tell of: ``Kind/namespace/name status.conditions``."""

    def leave(self, piece: Piece, *, understood: bool = False) -> None:
        self.left.append(piece)
        if not understood:
            self.gaps[f"too little to go by, `kubectl describe` tells more: {_first(piece)}"] = None

    def add(self, kind: Kind, objects: Iterable[Object], *, whole: bool) -> None:
        self.asked[kind] = self.asked.get(kind, False) or whole
        for one in objects:
            known = self.objects.setdefault((kind, fields.namespace(one), fields.name(one)), one)
            complete(known, one)

    def of(self, kind: Kind) -> list[Object]:
        return [one for (of, _, _), one in self.objects.items() if of is kind]


def pasted(contents: Sequence[tuple[str, bytes]], now: datetime) -> Bundle:
    """A bundle of texts, each with its name. Raises ``BundleError`` where nothing in them is understood."""
    found = [piece for _, content in contents for piece in pieces(plain_lines(content))]
    namespace = _namespace(found)
    at = _captured(found, namespace, now)
    read = _objects(found, namespace, at)
    texts = [piece for piece in found if piece.form is Form.TEXT]
    nodes = [piece for piece in texts if _OF_NODE.search(piece.typed) or any(map(_JOURNAL.match, piece.lines[:3]))]
    said = [piece for piece in texts if _wanted(piece) and piece not in nodes]
    if not said and not read.objects:  # a program need not write times or levels
        said = [piece for piece in texts if piece.command is None and piece not in nodes]
    visited = [piece.command.visited for piece in found if piece.command and piece.command.visited]
    logs = _logs(said, visited, read, namespace)
    for piece in texts:
        if piece not in said and piece not in nodes and (piece.command is None or piece.command.verb):
            _add_rest(piece, read)
    if not read.asked and not logs and not nodes and not any(map(_is_answer, [*texts, *read.left])):
        raise BundleError(f"nothing here is an output of kubectl or a log; {'; '.join([*read.gaps][:3]) or 'no text'}")
    known = set(read.objects)
    typed = (line for piece in texts if piece.command is None for line in piece.lines)
    _add_told(read, logs, typed, namespace, at)
    _add_implied(read, logs, at)
    guessed = [f"{kind.kind}/{place}/{name}" for kind, place, name in read.objects if (kind, place, name) not in known]
    notes = {
        f"{EXTRA}/pasted-{n}.txt": [*filter(None, [piece.typed]), *piece.lines]
        for n, piece in enumerate([*texts, *read.left], 1)
        if piece not in said
    }
    kept = {name: "\n".join(map(straight, lines)).encode("utf-8", "replace") for name, lines in notes.items()}
    return Bundle(Held(_files(read, logs, at, guessed) | kept, []))


def _logs(said: Sequence[Piece], visited: Sequence[Command], read: _Read, namespace: str) -> dict[LogPlace, list[str]]:
    logs: dict[LogPlace, list[str]] = {}
    pods, services = read.of(kinds.POD), read.of(kinds.SERVICE)
    for piece in said:
        command = asker(piece.lines, piece.command, () if pods else visited)
        place = (command and command.namespace) or namespace
        for container, lines in logs_of(piece.lines, command, place, pods, services).items():
            logs.setdefault(container, []).extend(map(straight, lines))
            if command is not None and (kind := named(command.kind)) in WORKLOADS:
                read.workloads[kind, container.namespace, command.name] = None
    return logs


def _add_told(
    read: _Read, logs: Mapping[LogPlace, Sequence[str]], typed: Iterable[str], namespace: str, at: datetime
) -> None:
    """What controllers log of others, and what somebody quotes in his own words."""
    events = [event for lines in logs.values() for event in logged.events_in(lines, at)]
    if not events and not read.asked.get(kinds.EVENT):
        sick = [pod for pod in read.of(kinds.POD) if fields.condition(pod, "Ready").get("status") != "True"]
        if len(sick) == 1 or not read.asked.get(kinds.POD):
            events = list(quoted_in(typed, fields.name(sick[0]) if sick else UNNAMED, namespace, at))
    ingresses = [one for lines in logs.values() for one in logged.ingresses_in(lines)]
    if events:
        read.add(kinds.EVENT, events, whole=False)
    if ingresses and not read.asked.get(kinds.INGRESS):
        read.add(kinds.INGRESS, ingresses, whole=False)


def _add_implied(read: _Read, logs: Mapping[LogPlace, Sequence[str]], at: datetime) -> None:
    """Those that logs and events speak of, and the owners of pods."""
    events = read.of(kinds.EVENT)
    if not read.asked.get(kinds.POD):  # else those that only events know are gone
        read.add(kinds.POD, implied.of_events(events), whole=False)
    read.add(kinds.POD, implied.of_logs(logs, at), whole=False)
    for kind, one in reported.of_events(events):
        _add_reported(read, kind, one, events, at)
    tell_unscheduled(read.of(kinds.POD), events)
    tell_gated(read.of(kinds.POD), events)
    for workload in read.workloads:
        adopt_asked(read.of(kinds.POD), *workload)
    if runs := list(past_runs(read.of(kinds.POD))):
        read.add(kinds.JOB, runs, whole=read.asked[kinds.POD])
    adopt_runs(read.of(kinds.JOB))
    adopt(read.of(kinds.POD), read.objects)
    told = {(fields.namespace(one), fields.name(one)) for one in read.of(kinds.ENDPOINTS)}
    alone = [one for one in read.of(kinds.SERVICE) if (fields.namespace(one), fields.name(one)) not in told]
    settle_selectors(alone, read.of(kinds.POD), whole=read.asked[kinds.POD])
    for kind, owner in [*named_owners(read.of(kinds.POD)), *refused_owners(events)]:
        if fields.mapping(read.objects.get((kind, fields.namespace(owner), fields.name(owner)), {}), "status"):
            owner.pop("status", None)  # its own count of none that are ready holds
        read.add(kind, [owner], whole=read.asked[kinds.POD])


def _add_reported(read: _Read, kind: Kind, one: Object, events: Sequence[Object], at: datetime) -> None:
    """What events say of an object, unless a list of all lacks it, or what is shown of it is newer."""
    shown = read.objects.get((kind, fields.namespace(one), fields.name(one)))
    if shown is None and read.asked.get(kind):
        return
    if shown is not None and not fields.items(shown, "status", "conditions"):
        if kind is kinds.HORIZONTAL_POD_AUTOSCALER and reported.fell_silent(shown, events, at):
            return
        if fields.items(one, "status", "conditions"):
            read.inferred.append(f"{reference(shown)} status.conditions")
    read.add(kind, [one], whole=False)


def _add_rest(piece: Piece, read: _Read) -> None:
    """A text that is no log: that there is nothing of a kind, or what nobody understands."""
    kind = named(piece.command.kind) if piece.command is not None else None
    if kind is not None and piece.command is not None and _first(piece).startswith(_NONE):
        read.add(kind, [], whole=not piece.command.narrowed)
    else:
        read.gaps[f"neither an output of kubectl nor a log: {_first(piece)}"] = None


def _wanted(piece: Piece) -> bool:
    """Whether a text is a log: what kubectl logs printed, or what looks like one."""
    if piece.command is None:
        return is_log(piece.lines)
    if piece.command.verb == "logs":
        return _NO_LOG.match(next(line for line in piece.lines if line.strip())) is None
    return not piece.command.verb and _READER.search(piece.typed) is not None


def _is_answer(piece: Piece) -> bool:
    """Whether it is what a program says to somebody who changes a cluster: why it refused, mostly."""
    return _TOOL.search(piece.typed) is not None or _REQUESTS in piece.lines[0].split()


def _first(piece: Piece) -> str:
    return next(line.strip() for line in piece.lines if line.strip())[:_SHOWN]


def _namespace(found: Sequence[Piece]) -> str:
    """That of the commands, else of what is described or saved: tables and logs do not name it."""
    commands = [piece.command for piece in found if piece.command is not None]
    # Who names kube-system in some commands alone has asked for the other things elsewhere.
    kinds_asked = (named(command.kind) for command in commands if not command.namespace)
    elsewhere = any(kind is not None and kind.namespaced for kind in kinds_asked)
    asked = (command.namespace for command in commands if not (elsewhere and command.namespace == SYSTEM))
    told = (_PLACE.match(line) for piece in found if piece.form in _ORDER for line in piece.lines)
    return next((name for name in (*asked, *(line[1] for line in told if line is not None)) if name), _DEFAULT)


def _captured(found: Sequence[Piece], namespace: str, now: datetime) -> datetime:
    """When it was: by the newest time in it, and by how long ago a pod or Job began whose start is known."""
    objects = _objects([piece for piece in found if piece.form is not Form.TABLE], namespace, now)
    events = objects.of(kinds.EVENT)
    ends = [end_of("\n".join(piece.lines[-50:])) for piece in found if piece.form is Form.TEXT]
    known = [one for kind in objects.asked if kind is not kinds.EVENT for one in objects.of(kind)]
    newest = newest_fact(known, [], {}, [at for at in ends if at is not None], now)
    somewhere = (end_of("\n".join(p.lines[-50:]), any_zone=True) for p in found if p.form is Form.TEXT)
    later = max((at for at in somewhere if at is not None and at < now), default=None)
    if later is not None and (now - later > _ZONES if newest is None else later - newest > _ZONES):
        newest = later
    begun = (*objects.of(kinds.POD), *objects.of(kinds.JOB))
    started = {fields.name(one): fields.moment(one, "status", "startTime") for one in begun}
    for event in events:
        start = started.get(fields.text(event, "involvedObject", "name"))
        since = fields.moment(event, "firstTimestamp")
        if (
            fields.text(event, "reason") in ("Scheduled", "SuccessfulCreate")
            and start is not None
            and since is not None
        ):
            newest = max(newest or start, start + (now - since))
    at_least = (newest, *_aged(found, objects, namespace, now), *_probed(objects, now))
    return min(max(filter(None, at_least), default=now), now)


def _probed(saved: _Read, now: datetime) -> Iterator[datetime]:
    """Nothing is probed before it starts: a pod has run for at least as long as its probes have failed."""
    for event in saved.of(kinds.EVENT):
        place, name = (fields.text(event, "involvedObject", key) for key in ("namespace", "name"))
        pod, since = saved.objects.get((kinds.POD, place, name)), fields.moment(event, "firstTimestamp")
        # Only the events of a description are told by their age; saved ones have times of their own.
        if pod is None or since is None or event.get("reason") != "Unhealthy" or fields.created(event) is not None:
            continue
        containers = list(containers_of(pod))
        starts = [fields.moment(pod, "status", "startTime")]
        if not any(one.restarts for one in containers):  # else it may be an earlier run that was probed
            runs = (fields.moment(one.status, "state", "running", "startedAt") for one in containers)
            starts.append(min(filter(None, runs), default=None))
        yield from (start + (now - since) for start in starts if start is not None)


def _aged(found: Sequence[Piece], saved: _Read, namespace: str, now: datetime) -> Iterator[datetime]:
    """Nothing happens to a pod that waits for its end, or runs on: only a table tells for how long that has been."""
    listed = _objects([piece for piece in found if saved.of(kinds.POD) and piece.form is Form.TABLE], namespace, now)
    for pod in saved.of(kinds.POD):
        row = listed.objects.get((kinds.POD, fields.namespace(pod), fields.name(pod)), {})
        dated = fields.created if fields.text(pod, "metadata", "deletionTimestamp") else _restarted
        if (at := dated(pod)) is not None and (since := dated(row)) is not None:
            yield at + (now - since)


def _restarted(pod: Object) -> datetime | None:
    ends = (
        fields.moment(one, "lastState", "terminated", "finishedAt")
        for one in fields.items(pod, "status", "containerStatuses")
    )
    return max(filter(None, ends), default=None)


def _objects(found: Sequence[Piece], namespace: str, at: datetime) -> _Read:
    read = _Read()
    for piece in sorted((p for p in found if p.form in _ORDER), key=lambda p: _ORDER.index(p.form)):
        command = piece.command
        place = (command.namespace or command.home if command is not None else "") or namespace
        if piece.form is Form.TABLE:
            kind, rows = tables.objects_of(piece.lines, command, place, at)
            if kind is None:
                read.leave(piece)
            else:
                read.add(kind, rows, whole=command is None or not command.narrowed)
        elif piece.form is Form.DESCRIPTION:
            asked = resource(command.kind) if command is not None else None
            name = command.described if command is not None else ""
            objects, strange = descriptions.objects_in([straight(line) for line in piece.lines], asked, name, place, at)
            if strange:
                read.gaps[f"descriptions of this kind are not read, -o yaml is: {strange}"] = None
            for one in objects:
                named_so = one["apiVersion"], one["kind"]
                of = kinds.kind_of(*named_so) or kinds.custom_kind(*named_so, namespaced=bool(fields.namespace(one)))
                if of is not None:
                    read.add(of, [one], whole=command is not None and not command.narrowed and of is not kinds.EVENT)
        elif piece.form is Form.SELECTED and command is not None:
            _add_selected(piece, command, read, place)
        else:
            _add_saved(piece, read, place)
    pods = read.of(kinds.POD)
    adopt(pods, read.objects)
    settle_jobs(pods)
    count_ready([*read.of(kinds.REPLICA_SET), *read.of(kinds.STATEFUL_SET)], pods)
    settle_ports(read.of(kinds.SERVICE), pods, read.of(kinds.DEPLOYMENT))
    settle_nodes(pods, read.of(kinds.NODE) if read.asked.get(kinds.NODE) else [])
    return read


def _add_selected(piece: Piece, command: Command, read: _Read, namespace: str) -> None:
    """A kind of Kubernetes' own only gains them: by itself it would seem to lack all that was not asked for."""
    kind, taken = resource(command.kind), False
    if kind is None:
        read.leave(piece)
        return
    for one in selected.objects_of([straight(line) for line in piece.lines], command):
        one["metadata"] = ({"namespace": namespace} if kind.namespaced else {}) | one["metadata"]
        known = read.objects.get((kind, fields.namespace(one), fields.name(one)))
        if known is not None:
            complete_selected(known, one)
        elif kind not in kinds.ALL:
            read.add(kind, [one | {"apiVersion": kind.api_version, "kind": kind.kind}], whole=False)
        taken = taken or known is not None or kind not in kinds.ALL
    read.leave(piece, understood=taken)


def _add_saved(piece: Piece, read: _Read, namespace: str) -> None:
    """``namespace``: of what names none, as manifests do."""
    text = "\n".join(piece.lines)
    name = f"pasted.{piece.form.value.lower()}"
    # Strings of JSON have no line ends: what breaks lines does no harm without any.
    whole = ["".join(piece.lines)] if piece.form is Form.JSON else []
    for written in (text, straight(text), *whole):
        try:
            saved = objects_by_kind(name, written.encode())
        except Broken as error:
            failed = str(error)
            continue
        for kind, objects in saved.of_kinds.items():
            for one in objects if kind.namespaced else ():
                one["metadata"] = {"namespace": namespace} | fields.mapping(one, "metadata")
            narrowed = piece.command is not None and piece.command.narrowed
            read.add(kind, objects, whole=not (saved.cut_off or narrowed) and len(objects) != 1)
        read.gaps |= dict.fromkeys(f"not a kind that is read: {kind}" for kind in saved.strange)
        return
    read.gaps[failed] = None


def _files(
    read: _Read, logs: Mapping[LogPlace, Sequence[str]], at: datetime, guessed: Sequence[str]
) -> dict[str, bytes]:
    manifest = {
        "version": VERSION,
        "capturedAt": stamp(at),
        "partial": [kind.resource for kind, whole in read.asked.items() if not whole],
        "implied": [*guessed, *read.inferred],
        "gaps": list(read.gaps),
    }
    files = {MANIFEST: json.dumps(manifest).encode()}
    for kind in read.asked:
        files[objects_path(kind)] = json.dumps({"items": read.of(kind)}).encode()
    for place, lines in logs.items():
        files[log_path(place)] = "\n".join(lines).encode("utf-8", "replace")
    return files
