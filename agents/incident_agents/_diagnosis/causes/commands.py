"""Choose the read-only command that tests a cause, and say how to read its output."""

import shlex
import tomllib
from collections.abc import Iterator
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import NamedTuple

from incident_agents._diagnosis.attribution.outages import find_outages
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.custom_resources.tools import get_look_command
from incident_agents._diagnosis.finding import MAX_FACT_LENGTH, Finding
from incident_agents._diagnosis.topology.stores import detect_datastore, find_service_backend
from incident_commander._core.ports.recording import UNNAMED
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Certainty, Citation
from incident_commander.api.stored_text import parse_changed_object

_ENTRIES = tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8"))
_BASELINE = timedelta(minutes=2)


class Check(NamedTuple):
    """A command, and how to read its output."""

    command: str = ""
    reading: str = ""


def choose_check(
    case: Case, finding: Finding, certainty: Certainty, error: Citation | None, source: TargetRef | None
) -> Check:
    """Return the best command that would run: it fits the field, and needs no name that a paste omits.

    ``source`` holds the faulty setting. A confirmed cause only gets a query for the state of its datastore.
    """
    checks = list(_iter_datastore_checks(case, finding))
    if certainty is Certainty.SUSPECTED:
        checks += _iter_change_checks(finding)
        checks += _iter_cause_checks(case, finding, source)
        checks += _iter_evidence_checks(case, finding, error)
    return next((c for c in checks if len(c.command) <= MAX_FACT_LENGTH and UNNAMED not in _list_names(c)), Check())


def _list_names(check: Check) -> list[str]:
    return [name for argument in shlex.split(check.command) for name in argument.split("/")]


def _build_check(*arguments: str, reading: str = "") -> Check:
    return Check(shlex.join(("kubectl", *arguments)), reading)


def _format_namespace(namespace: str | None) -> tuple[str, ...]:
    return ("-n", namespace) if namespace else ()


def _expand_entry(key: str, quoted: dict[str, str]) -> list[Check]:
    """Return the table's entry, or nothing if it or one of its values is missing."""
    with suppress(KeyError):
        return [Check(f"kubectl {_ENTRIES[key]['command'].format_map(quoted)}", _ENTRIES[key]["reading"])]
    return []


def _iter_datastore_checks(case: Case, finding: Finding) -> Iterator[Check]:
    namespace = (finding.object and finding.object.namespace) or ""
    service = case.find(kinds.SERVICE, namespace, finding.facts.get("dependency", ""))
    store = find_service_backend(case, service) or case.by_ref.get(str(finding.object))
    if store and store.ready:
        # With several members, only the Service leads to one that the clients use.
        target = f"service/{fields.name(service)}" if service else fields.name(store.ready[0])
        entry = shlex.join((target, "-n", store.namespace, "--"))
        yield from _expand_entry(f"{finding.cause} {detect_datastore(store)}", {"exec": entry})


def _iter_change_checks(finding: Finding) -> Iterator[Check]:
    """Yield the command that shows what a suspected change did. The changed object need not be the failing one."""
    changed = parse_changed_object(finding.facts)
    for source in (c.source for c in finding.evidence if f"{c.source.kind}/{c.source.name}" == changed):
        yield _check_change(changed, source.namespace)
    if changed and finding.object and finding.object.namespace:
        yield _check_change(changed, finding.object.namespace)


def _check_change(short_ref: str, namespace: str | None) -> Check:
    """Show the edits of an object. The change journal has neither a Job's effect nor a Secret's values."""
    target = (short_ref, *_format_namespace(namespace))
    if short_ref.startswith("Job/"):
        return _build_check("logs", *target, reading="look for work on the data that the failing requests use")
    if short_ref.startswith("Secret/"):
        output = ("--show-managed-fields", "-o", "jsonpath={.metadata.managedFields[*].time}")
        return _build_check("get", *target, *output, reading="a recent time means that this Secret is what changed")
    reading = "check whether the changed code or setting is the one that fails"
    return _build_check("incident", "changes", *target, reading=reading)


def _iter_cause_checks(case: Case, finding: Finding, source: TargetRef | None) -> Iterator[Check]:
    """Yield commands that observe the cause itself, independently of the quoted error."""
    # Its path comes from a log line.
    if finding.check_command and citing.redact_and_truncate(finding.check_command) == finding.check_command:
        yield Check(finding.check_command)
    if source and source.kind in (kinds.SECRET.kind, kinds.CONFIG_MAP.kind):
        yield _check_change(source.short_ref, source.namespace)
    if (subject := finding.object) is None:
        return
    pod, workload = finding.facts.get("pod"), case.by_ref.get(str(subject))
    if pod and finding.cause.record.resource == "cpu":
        yield _build_check("top", "pod", pod, *_format_namespace(subject.namespace), "--containers")
    peers = (name for name in map(fields.name, workload.ready if workload else ()) if name != pod)
    values = {**finding.facts, "object": subject.short_ref, "namespace": subject.namespace, "peer": next(peers, "")}
    yield from _expand_entry(finding.cause, {name: shlex.quote(value) for name, value in values.items() if value})


def _iter_evidence_checks(case: Case, finding: Finding, error: Citation | None) -> Iterator[Check]:
    """Yield commands that show the finding's evidence. A log from before the onset tests whether its error is new."""
    for citation in (c for c in filter(None, (error, *finding.evidence)) if c.source.name):
        source = citation.source
        location = _format_namespace(source.namespace)
        if source.container:
            logs = ("logs", source.name, *location, *(() if source.container == UNNAMED else ("-c", source.container)))
            if citation == error and not source.is_previous and (onset := _find_start(case)):
                since = f"--since-time={onset - _BASELINE:%Y-%m-%dT%H:%M:00Z}"
                reading = f"expect the error to begin with the failure, at about {onset:%H:%M}Z"
                yield _build_check(*logs, "--timestamps", since, reading=reading)
            yield _build_check(*logs, "--previous" if source.is_previous else "--tail=200")
        yield _describe(case, source.kind, source.name, source.namespace)
    if subject := finding.object:
        yield _describe(case, subject.kind, subject.name, subject.namespace)


def _describe(case: Case, kind: str, name: str, namespace: str | None) -> Check:
    """Show an object. A Helm release is only modelled as one, so kubectl cannot find it."""
    if kind == kinds.HELM_CLI_RELEASE.kind and (release := case.find(kinds.HELM_CLI_RELEASE, namespace or "", name)):
        return Check(get_look_command(release))
    return _build_check("describe", f"{kind}/{name}", *_format_namespace(namespace))


def _find_start(case: Case) -> datetime | None:
    return next((datetime.fromtimestamp(outage.step.first_bad_at, UTC) for outage in find_outages(case)), None)
