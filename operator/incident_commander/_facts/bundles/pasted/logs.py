"""Attribution of pasted logs to pods and containers."""

import re
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import replace

from incident_commander._core.ports import LogRef, Object
from incident_commander._core.ports.recording import UNNAMED
from incident_commander._facts.bundles.pasted.commands import Command
from incident_commander._facts.bundles.pasted.owners import WORKLOADS, infer_deployment_name, is_of
from incident_commander._facts.bundles.pasted.resources import find_kind
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.heads import Head, Kind, parse_head
from incident_commander._facts.logs.levels import Level
from incident_commander._facts.logs.times import find_time
from incident_commander.api import kinds

_PREFIX = re.compile(r"^\[pod/(?P<pod>[^/\]]+)/(?P<container>[^\]]+)\] ?")
"""The line prefix of ``kubectl logs --prefix``."""
_CHOSEN = re.compile(r"Found \d+ pods, using pod/(?P<pod>[a-z0-9.-]+)$")
"""The first line of kubectl logs for a workload with several pods (``pkg/polymorphichelpers/logsforobject.go``)."""
_LABEL = re.compile(r"(?:^|,) *([\w./-]+) *==? *([\w.-]+)")
_NUMBERED = re.compile(r"-\d+(?:-[a-z0-9]{5})?$|-[b-df-hj-np-tv-z2-9]{5}$")
"""The suffix that controllers add to pod names."""

_HOSTNAME = re.compile(
    r" on (?P<spring>[a-z0-9.-]+) with PID | x86_64 (?P<go>[a-z0-9.-]+) \(|://(?P<url>[a-z0-9.-]+):\d|"
    r'"hostname": ?"(?P<json>[a-z0-9.-]+)"|"logging_pod": ?"(?P<own>[a-z0-9.-]+)"'
)
"""The host name, and thus pod name, logged by Spring Boot, Prometheus, Next.js, bunyan, pino and CloudNativePG."""


def is_log(lines: Sequence[str]) -> bool:
    """Return True if any line has a timestamp, log level or stack trace."""
    raw = [line.encode("utf-8", "replace") for line in lines if line.strip()]
    return any(find_time(line) is not None or _is_record(parse_head(line)) for line in raw)


def has_log_records(lines: Sequence[str]) -> bool:
    """Return True if a line has a log level or an exception. Other commands print timestamps too."""
    return any(_is_record(parse_head(line.encode("utf-8", "replace"))) for line in lines)


def _is_record(head: Head) -> bool:
    """Return True if a parsed log line has a log level, or reports a panic or an exception."""
    return head.level is not Level.UNKNOWN or head.panics or head.kind is Kind.THROWN


def group_logs(
    lines: Sequence[str], command: Command | None, namespace: str, pods: Sequence[Object], services: Sequence[Object]
) -> dict[LogRef, list[str]]:
    """Group log lines by container, using the known ``pods`` and ``services`` to resolve the command."""
    if command is not None and lines and (chosen := _CHOSEN.match(lines[0])) is not None:
        command, lines = replace(command, kind="pod", name=chosen["pod"]), lines[1:]
    previous = command is not None and command.previous
    pod = _select_pod(command or Command(), pods, services)
    container = (command.container if command is not None else "") or _select_container(pod)
    name = fields.name(pod) or _find_pod_name(lines) or UNNAMED
    source = LogRef(fields.namespace(pod) or namespace, name, container, previous)
    by_container: dict[LogRef, list[str]] = defaultdict(list)
    for line in lines:
        prefix = _PREFIX.match(line)
        if prefix is not None:
            by_container[LogRef(namespace, prefix["pod"], prefix["container"], previous)].append(line[prefix.end() :])
        else:
            by_container[source].append(line)
    return by_container


def find_log_command(lines: Sequence[str], preceding: Command | None, visited: Sequence[Command]) -> Command | None:
    """Return the command that identifies a log's source. ``visited`` holds the paste's ``exec`` and ``top`` commands.

    Users also inspect dependencies. A log without a command is therefore attributed to the only visited pod only if it
    mentions that name, and never as a remote host.
    """
    if preceding is not None:
        return preceding.visited or preceding
    if len({(visit.namespace, visit.name) for visit in visited}) != 1 or _find_pod_name(lines):
        return None
    name = re.escape(_NUMBERED.sub("", infer_deployment_name(visited[0].name) or visited[0].name))
    text = "\n".join(lines)
    remote = rf"\b(?:to|from|reach|for|host|lookup|upstream)\W{{1,3}}(?:\w+://)?{name}\b|\b{name}[\w.-]{{0,200}}:\d"
    is_source = re.search(rf"\b{name}\b", text, re.IGNORECASE) and not re.search(remote, text, re.IGNORECASE)
    return visited[0] if is_source else None


def _select_pod(command: Command, pods: Sequence[Object], services: Sequence[Object]) -> Object:
    """Return the pod selected by a command's name, workload or labels, or else the only unready pod."""
    pods = [pod for pod in pods if command.namespace in ("", fields.namespace(pod))]
    kind, name = find_kind(command.kind), command.name
    if name and kind in WORKLOADS:
        members = (pod for pod in pods if is_of(fields.name(pod), kind, name))
        return next(members, {"metadata": {"name": name}})
    if name and kind is kinds.POD:
        return next((pod for pod in pods if fields.name(pod) == name), {"metadata": {"name": name}})
    labels = dict(_LABEL.findall(command.selector))
    for service in services if kind is kinds.SERVICE else ():
        if fields.name(service) == name and command.namespace in ("", fields.namespace(service)):
            labels = fields.strings(service, "spec", "selector")
    if name or labels:
        labelled = [(pod, fields.strings(pod, "metadata", "labels")) for pod in pods]
        pods = [pod for pod, pod_labels in labelled if not pod_labels or not labels]  # tables leave labels out
        prefixes = tuple(f"{word}-" for word in (name, *labels.values()))
        selected = [pod for pod, pod_labels in labelled if labels and labels.items() <= pod_labels.items()]
        selected = selected or [pod for pod in pods if f"{fields.name(pod)}-".startswith(prefixes)]
        if selected or name:
            return next(iter(_prefer_unready(selected)), {})
    unready = _prefer_unready(pods)
    return unready[0] if len(unready) == 1 else {}


def _prefer_unready(pods: Sequence[Object]) -> Sequence[Object]:
    """Return the unready pods that have not completed, or all pods if there are none."""
    active = (pod for pod in pods if fields.text(pod, "status", "phase") != "Succeeded")
    return [pod for pod in active if fields.condition(pod, "Ready").get("status") != "True"] or pods


def _find_pod_name(lines: Sequence[str]) -> str:
    """Return the logged host name if it looks like a pod name, otherwise an empty string."""
    for match in filter(None, map(_HOSTNAME.search, lines)):
        name = match[match.lastgroup or 0]
        if infer_deployment_name(name) or match["own"]:
            return name
    return ""


def _select_container(pod: Object) -> str:
    """Return the name of the container with the most restarts, or else the first."""
    statuses = fields.items(pod, "status", "containerStatuses")
    restarts = sorted(statuses, key=lambda container: -(fields.integer(container, "restartCount") or 0))
    names = (fields.text(container, "name") for container in (*restarts, *fields.items(pod, "spec", "containers")))
    return next((name for name in names if name), UNNAMED)
