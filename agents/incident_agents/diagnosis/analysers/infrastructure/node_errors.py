"""What a node itself says is wrong: its kernel, kubelet, runtime and daemons, in words that ``node_errors.toml`` knows.

Heard are events and conditions of nodes, logs of daemons on the nodes' own network, notes in which somebody saved
``dmesg`` or ``journalctl``, and figures that show the same.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta

from incident_agents.diagnosis.analysers.infrastructure.host_processes import outsider
from incident_agents.diagnosis.analysers.infrastructure.node_figures import striking
from incident_agents.diagnosis.analysers.infrastructure.node_notes import HEAD, with_nodes
from incident_agents.diagnosis.analysers.infrastructure.node_words import known, remedy_on, spoken, told
from incident_agents.diagnosis.case import Case, grouped
from incident_agents.diagnosis.finding import Finding, of_object, of_workload
from incident_agents.diagnosis.symptoms.exit_reason import exit_reason
from incident_agents.diagnosis.symptoms.known_errors import KnownError
from incident_agents.diagnosis.symptoms.suffering import felt
from incident_agents.diagnosis.topology.nodes import known as running
from incident_agents.diagnosis.topology.nodes import placed, touched
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.causes.facts import KNOWN
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields, placement, pods
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.lines import clean_line
from incident_commander.evidence.logs.gist import gist
from incident_commander.evidence.logs.matcher import Phrases, holding
from incident_commander.evidence.logs.transcript import LATELY, Listened
from incident_commander.ports import Object

_SURE, _OFTEN, _ONCE = 86, 56, 46
"""Somebody on the node suffers, or it is down; else it is said again and again, or once."""
_RECENT = timedelta(days=1)
"""A kernel's log goes back to its start, and tells times of its own zone."""
_MEMORY = "NodeOutOfMemory"
_SUMMARY_PREFIX = "node {node} "
_PROBLEMS = re.compile(
    r"KernelDeadlock|ReadonlyFilesystem|CorruptDockerOverlay2|DockerHung|CPULockup|XfsShutdown|"
    r"Frequent(?:Kubelet|Docker|Containerd)Restart|FrequentUnregisterNetDevice"
)
"""Conditions that are true when something is wrong:
https://github.com/kubernetes/node-problem-detector/tree/master/config"""


_REBOOT = "Move its pods away, and reboot it: kubectl drain {NODE} --ignore-daemonsets"


@dataclass(frozen=True, slots=True)
class _Said:
    node: Object
    error: KnownError
    cited: Citation
    daemon: Workload | None = None


def reported(case: Case) -> Iterator[Finding]:
    """One finding for each node and cause."""
    nodes = {fields.name(node): node for node in running(case)}
    by_name = {error.name: error for error in known()}
    shown = (_Said(node, by_name[name], cited) for node, name, cited in striking(case))
    heard = (
        *_by_status(case, nodes),
        *_by_daemons(case, nodes),
        *_by_notes(case, nodes),
        *_by_starts(case, nodes),
        *shown,
    )
    errors = grouped(heard, lambda one: (fields.name(one.node), one.error.name)).values()
    found = (_finding(case, said[0].node, said[0].error, [one.cited for one in said]) for said in errors)
    yield from _at_daemons(heard, [*map(_together, grouped(found, lambda one: one.key).values())], case)
    for node in nodes.values():
        yield from _by_condition(case, node)
    if not nodes:
        yield from _by_notes_alone(case)
    yield from _by_sandboxes(case, nodes)
    yield from _by_exits(case, nodes)


_OF_DAEMONS = (Cause.KUBE_PROXY_DOWN, Cause.NETWORK_PLUGIN_DOWN)
"""Where a daemon tells of its own work, and does not pass on what the kernel says."""


def _at_daemons(heard: Iterable[_Said], found: list[Finding], case: Case) -> Iterator[Finding]:
    """The same; and what a daemon fails at on every node is its own matter, of which those of the nodes are effects."""
    own = (one for one in heard if one.daemon is not None and one.error.cause in _OF_DAEMONS)
    for said in grouped(own, lambda one: (one.daemon and one.daemon.ref, one.error.name)).values():
        daemon, error, nodes = said[0].daemon, said[0].error, {reference(one.node) for one in said}
        effects = [one for one in found if one.cause is error.cause and str(one.object) in nodes]
        if daemon is None or len(nodes) < max(2, sum(any(case.logs(pod)) for pod in daemon.living)):
            continue
        found = [replace(one, depends_on=one.depends_on | {daemon.ref}) if one in effects else one for one in found]
        yield of_workload(
            Cause.APPLICATION_ERROR,
            daemon,
            confidence=max(one.confidence for one in effects),
            summary=f"{daemon.name} says on each of {len(nodes)} nodes: {gist(said[-1].cited.value, 2 * _HEADLINE)}",
            evidence=[one.cited for one in said[-4:]],
            facts={"remedy": remedy_on(error, "", otherwise="each node"), "avoid": error.avoid},
        )
    yield from found


def _together(found: list[Finding]) -> Finding:
    """The surest, with what the next one says: a disk that fails takes its file system with it."""
    first, *others = sorted(found, key=lambda one: -one.confidence)
    for other in others[:1]:
        words = other.summary.removeprefix(_SUMMARY_PREFIX.format(node=other.object.name if other.object else ""))
        return replace(first, summary=f"{first.summary}; it also {words}", evidence=(*first.evidence, *other.evidence))
    return first


def _by_exits(case: Case, nodes: Mapping[str, Object]) -> Iterator[Finding]:
    """Programs of several workloads end for the same limit that all share on a node, and on that node alone."""
    found: dict[str, dict[tuple[str, str], Citation]] = {}
    errors: dict[str, KnownError] = {}
    for workload, pod in case.sick:
        for container in pods.containers(pod):
            why = exit_reason(case, pod, container.name, _HEADLINE) if not container.running else None
            if why is not None and why.error is not None and why.error.of_node:
                errors[why.error.name] = why.error
                at = workload.ref, fields.text(pod, "spec", "nodeName")
                found.setdefault(why.error.name, {})[at] = why.cited
    for name, said in found.items():
        places = {node for _, node in said}
        if len(said) > 1 and len(places) == 1 and places <= nodes.keys():
            error = replace(errors[name], words=f"has no more of what all its programs share: {_quoted(said)}")
            yield _finding(case, nodes[next(iter(places))], error, [*said.values()])


_HEADLINE = 200


def _quoted(said: Mapping[tuple[str, str], Citation]) -> str:
    return gist(next(iter(said.values())).value, _HEADLINE)


def _finding(case: Case, node: Object, error: KnownError, cited: list[Citation]) -> Finding:
    name, cause = fields.name(node), error.cause or Cause.NODE_FAULTY
    here = [case.by_ref[ref] for ref in sorted(placed(case).get(reference(node), ()))]
    suffering = {w.ref for workload in here for w in felt(case, workload)}
    if cause is Cause.NODE_CLOCK_SKEWED and placement.is_control_plane(node):
        suffering |= {w.ref for w, _ in case.sick if any(_unknown_to_api(one) for one in case.listen_to(w))}
    down = fields.condition(node, "Ready").get("status") in ("False", "Unknown")
    missed = suffering or down or not case.evidence.of(kinds.POD)
    facts = _facts(error, name)
    words = error.words
    if error.name == _MEMORY and (hog := outsider(case, node)) is not None:
        words, cited = f"{words}: most of its memory is taken by {hog.words}", [*cited, hog.cited]
        facts |= {"remedy": hog.remedy, "avoid": "other limits or requests of its pods: they have little of it"}
    return of_object(
        cause,
        node,
        confidence=_SURE if missed else _OFTEN if len(cited) > 1 else _ONCE,
        summary=_SUMMARY_PREFIX.format(node=name) + words,
        evidence=list(dict.fromkeys(cited[-4:])),
        facts={fact: value for fact, value in facts.items() if value and fact in KNOWN[cause]},
        about=touched(case, node) | suffering,
    )


def _facts(error: KnownError, node: str) -> dict[str, str]:
    """What is known of it; ``node`` is empty where nobody names it."""
    facts = {"node": node, "reason": error.name, "remedy": remedy_on(error, node)}
    return facts | {"resource": error.resource, "avoid": error.avoid, "condition": error.condition}


def _unknown_to_api(listened: Listened) -> bool:
    """Whether a program is told that nobody knows it: who signs its token goes by the clock of the control plane."""
    return any(listened.holding(("unauthorized",)))


def _by_status(case: Case, nodes: Mapping[str, Object]) -> Iterator[_Said]:
    for node in nodes.values():
        for event in case.events(node):
            if (error := told(fields.text(event, "message"))) is not None:
                yield _Said(node, error, citing.of_event(event))


def _by_starts(case: Case, nodes: Mapping[str, Object]) -> Iterator[_Said]:
    """What its runtime says when it can make or end no sandbox, or unpack no image."""
    for _, pod in case.sick:
        node = nodes.get(fields.text(pod, "spec", "nodeName"))
        for event in case.events(pod, "FailedCreatePodSandBox", "FailedKillPod", "Failed") if node is not None else ():
            if node is not None and (error := told(fields.text(event, "message"))) is not None:
                yield _Said(node, error, citing.of_event(event))


_RESTLESS = KnownError(
    "SandboxesRemade",
    "Let both use systemd on {node}: SystemdCgroup = true for runc in containerd's config.toml, cgroupDriver: systemd "
    "in the kubelet's configuration; restart both. Until then: kubectl cordon {NODE}",
    Phrases(()),
    example="",
    unlike="",
    words=(
        "takes the sandboxes of its pods down again and again, as where kubelet and container runtime manage "
        "cgroups in different ways (SystemdCgroup)"
    ),
    avoid="a change of the programs that end there: elsewhere they run",
)
"""https://kubernetes.io/docs/setup/production-environment/container-runtimes/#cgroup-drivers"""
_SEVERAL, _REMADE = 3, 3
"""Workloads on the node, and how often each had a new sandbox; a restart of the machine gives each one."""


def _by_sandboxes(case: Case, nodes: Mapping[str, Object]) -> Iterator[Finding]:
    """Where pods of several workloads end without a reason of their own, on one node alone."""
    found: dict[str, dict[str, Citation]] = {}
    for workload in case.workloads:
        for pod in workload.living:
            for event in case.events(pod, "SandboxChanged"):
                if (fields.integer(event, "count") or 1) >= _REMADE:
                    on = found.setdefault(fields.text(pod, "spec", "nodeName"), {})
                    on.setdefault(workload.ref, citing.of_event(event))
    (name, said), *others = found.items() or [("", {})]
    if not others and len(said) >= _SEVERAL and name in nodes:
        yield _finding(case, nodes[name], _RESTLESS, [*said.values()])


def _by_condition(case: Case, node: Object) -> Iterator[Finding]:
    """Of node-problem-detector, where its words are not known."""
    for n, condition in enumerate(fields.items(node, "status", "conditions")):
        type_, message = fields.text(condition, "type"), clean_line(fields.text(condition, "message"))
        if condition.get("status") != "True" or not _PROBLEMS.fullmatch(type_):
            continue
        words = f"reports {type_}: {message}"
        error = told(message) or KnownError(type_, _REBOOT, Phrases(()), example="", unlike="", words=words)
        yield _finding(case, node, error, [citing.of_object(node, f"status.conditions[{n}].message")] * 2)


def _by_daemons(case: Case, nodes: Mapping[str, Object]) -> Iterator[_Said]:
    for workload in case.workloads:
        if workload.kind != "DaemonSet":
            continue
        for listened in case.listen_to(workload):
            pod = case.find(kinds.POD, listened.log.namespace, listened.log.pod)
            node = nodes.get(fields.text(pod, "spec", "nodeName"))
            if node is None or not fields.flag(pod, "spec", "hostNetwork"):
                continue
            for remark in listened.holding(spoken().texts):
                error = told(remark.line)
                if error is not None and (error.for_good or listened.recency(remark.last) >= LATELY):
                    yield from [_Said(node, error, citing.of_log(listened.log, remark.line), workload)] * min(
                        remark.count, 2
                    )


def _by_notes(case: Case, nodes: Mapping[str, Object]) -> Iterator[_Said]:
    for note in case.evidence.notes:
        if not any(told(line) for line in holding(note.lines, spoken().texts)):
            continue
        for node, line in with_nodes(note, nodes):
            error = told(line)
            if error is not None and _is_recent(line, case.now):
                yield _Said(node, error, citing.of_note(note, line))


def _by_notes_alone(case: Case) -> Iterator[Finding]:
    """What somebody saved on a node that nobody names."""
    for note in case.evidence.notes:
        heard = [(error, line) for line in holding(note.lines, spoken().texts) if (error := told(line)) is not None]
        for error, line in heard[-1:]:
            cause = error.cause or Cause.NODE_FAULTY
            yield Finding(
                cause,
                None,
                _SURE,
                f"the node {error.words}",
                (citing.of_note(note, line),),
                {fact: value for fact, value in _facts(error, "").items() if value and fact in KNOWN[cause]},
                frozenset(reference(pod) for _, pod in case.sick) | {w.ref for w, _ in case.sick},
            )


_STAMP = re.compile(r"\b(?P<month>[A-Z][a-z]{2}) +(?P<day>\d{1,2}) (?P<time>\d{2}:\d{2}:\d{2})(?: (?P<year>\d{4})\b)?")
"""Of dmesg -T, and of syslog, which leaves out the year."""


def _is_recent(line: str, now: datetime) -> bool:
    """Whether it was said within a day; a line without a time is taken for new."""
    stamp = _STAMP.search(line[:HEAD])
    if stamp is None:
        return True
    try:
        written = f"{stamp['month']} {stamp['day']} {stamp['time']} {stamp['year'] or now.year}"
        at = datetime.strptime(written, "%b %d %H:%M:%S %Y").replace(tzinfo=UTC)
    except ValueError:
        return True
    return abs(now - at) <= _RECENT
