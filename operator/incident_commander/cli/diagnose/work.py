"""Gathers, diagnoses, prints."""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path

from incident_agents.diagnosis.engine import Workup, work_up
from incident_agents.diagnosis.report.report import report_of
from incident_agents.diagnosis.verdict import Verdict
from incident_commander.adapters.bundle.bundle import Bundle
from incident_commander.adapters.bundle.pasted.paste import pasted
from incident_commander.adapters.bundle.replay import read_evidence
from incident_commander.adapters.clock import SystemClock
from incident_commander.api import kinds
from incident_commander.api.incident import Alert
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.cli.diagnose.asked import NOT_PASTED, as_told, asked_about, refuse_unheard, with_traces
from incident_commander.cli.diagnose.markdown import report_markdown
from incident_commander.cli.diagnose.terminal import page, whole
from incident_commander.cli.diagnose.texts import STDIN, texts
from incident_commander.cli.options import Drawing, Form, Output
from incident_commander.cli.render.graph import dot, mermaid
from incident_commander.cli.work.failure import CommandError, ExitCode
from incident_commander.cli.work.gather import Addresses, alerts_of, prometheus
from incident_commander.cli.work.output import print_data
from incident_commander.cli.work.progress import progress
from incident_commander.cli.work.session import Desk, console, fail
from incident_commander.cli.work.targets import parse_target
from incident_commander.errors import BundleError, IncidentCommanderError
from incident_commander.evidence.evidence import target_of
from incident_commander.evidence.gaps import NOT_IN_BUNDLE
from incident_commander.evidence.gatherer import gather
from incident_commander.evidence.graph import graph
from incident_commander.evidence.scope import ASKED_LIMITS
from incident_commander.history.changes.memory import Memory


def diagnose_bundle(
    recorded: Path | Bundle,
    *,
    target: TargetRef | None = None,
    namespace: str | None = None,
    alerts: Sequence[Alert] = (),
) -> Workup:
    """The diagnosis of a bundle, with its evidence, as of its capture. Raises ``BundleError``.

    ``alerts``: where it has none itself.
    """
    bundle = recorded if isinstance(recorded, Bundle) else Bundle(recorded)
    evidence = read_evidence(bundle, target=target, namespace=namespace)
    evidence = replace(evidence, alerts=evidence.alerts or tuple(alerts))
    if bundle.implied is not None:
        gaps = [gap.replace(NOT_IN_BUNDLE, NOT_PASTED) for gap in evidence.gaps]
        evidence = replace(evidence, gaps=gaps, pasted=True)
    workup = work_up(evidence, None, evidence.captured_at)
    return replace(workup, diagnosis=as_told(workup.diagnosis, bundle))


def diagnose_folder(
    path: Path, target: str | None, namespace: str | None, form: Form | Drawing, program: str
) -> ExitCode:
    """A bundle on disk. Nobody is asked."""
    advice = "give the folder that holds bundle.json and objects/; `bundle --help` says how to make one"
    recorded = _Recorded(f"bundle {path}", f"diagnose the bundle {path}", lambda: Bundle(path), advice)
    return _diagnosed(recorded, target, namespace, form, program)


def diagnose_pasted(
    names: Sequence[str], target: str | None, namespace: str | None, form: Form | Drawing, program: str
) -> ExitCode:
    """What somebody copied, by the names of files and ``-`` for standard input."""
    what = ", ".join("what was pasted" if name == STDIN else name for name in names)
    advice = "paste a log, or what kubectl describe, kubectl get events or kubectl get -o yaml printed"
    recorded = _Recorded(what, f"diagnose {what}", lambda: pasted(texts(names), datetime.now(UTC)), advice)
    return _diagnosed(recorded, target, namespace, form, program)


@dataclass(frozen=True, slots=True)
class _Recorded:
    """``advice``: where it is nothing that can be read."""

    subject: str
    tried: str
    opened: Callable[[], Bundle]
    advice: str


def _diagnosed(
    recorded: _Recorded, target: str | None, namespace: str | None, form: Form | Drawing, program: str
) -> ExitCode:
    tried = recorded.tried
    try:
        with progress(console(stderr=True), f"reading {recorded.subject}"):
            bundle = recorded.opened()
            about = asked_about(bundle, target, namespace, tried)
            workup = diagnose_bundle(bundle, target=about, namespace=namespace)
            if about is not None:
                refuse_unheard(bundle, workup.case.evidence, about, tried)
            workup = replace(workup, diagnosis=with_traces(workup.diagnosis, bundle))
    except BundleError as error:
        if isinstance(error.__cause__, PermissionError):
            return fail(CommandError(tried, str(error), "make it readable for you", ExitCode.FORBIDDEN), tried, program)
        return fail(CommandError(tried, str(error), recorded.advice, ExitCode.NOT_FOUND), tried, program)
    except IncidentCommanderError as error:
        return fail(error, tried, program)
    place = f", namespace {namespace}" if namespace else ""
    return _told(f"{recorded.subject}{place}", workup, form)


def is_folder(word: str) -> bool:
    """Whether a word that names no object is a folder: then a bundle was meant."""
    return not _names_object(word) and os.path.isdir(word)


def is_text(word: str) -> bool:
    """Whether a word is standard input, or names no object and is a file: then something was pasted."""
    return word == STDIN or (not _names_object(word) and os.path.exists(word) and not os.path.isdir(word))


def _names_object(word: str) -> bool:
    try:
        parse_target(word, "")
    except CommandError:
        return False
    return True


async def diagnose_live(desk: Desk, target: str | None, addresses: Addresses, form: Form | Drawing) -> ExitCode:
    """A namespace of a cluster, or one object in it."""
    ref = None
    desk.trying(f"diagnose namespace {desk.namespace}")
    await desk.namespace_must_exist(desk.namespace, "`kubectl get namespaces` shows what there is; -n names another")
    if target is not None:
        desk.trying(f"diagnose {target}")
        kind, name = parse_target(target, desk.tried)
        place = desk.namespace if kind.namespaced else None
        desk.trying(f"read {kind.kind} {name}" + (f" in namespace {place}" if place else ""), place)
        found = await desk.cluster.get(kind, place, name)
        ref = target_of(kind.body(**found))
    desk.trying(f"diagnose {target or f'namespace {desk.namespace}'}")
    with progress(console(stderr=True), f"asking {addresses.named()}"):
        active = await alerts_of(addresses, desk.namespace)
        async with prometheus(addresses) as metrics:
            evidence = await gather(
                ref,
                cluster=desk.cluster,
                metrics=metrics,
                clock=SystemClock(),
                namespace=desk.namespace,
                limits=ASKED_LIMITS,
                alerts=active.alerts,
                history=Memory(desk.cluster, desk.now, OPERATOR_NAMESPACE),
            )
        evidence = replace(evidence, gaps=(*evidence.gaps, *active.gaps))
        workup = work_up(evidence, None, evidence.captured_at)
    code = _told(str(ref) if ref is not None else f"namespace {desk.namespace}", workup, form)
    refused = not evidence.asked(kinds.POD) and any("Forbidden" in gap for gap in evidence.gaps)
    return ExitCode.FORBIDDEN if code is ExitCode.NO and refused else code


def _told(subject: str, workup: Workup, form: Form | Drawing) -> ExitCode:
    if isinstance(form, Drawing):
        drawn = graph(workup.case.evidence)
        console().file.write(mermaid(drawn) if form is Drawing.MERMAID else dot(drawn))
        return ExitCode.DONE
    report = report_of(subject, workup)
    out = console()
    if form is Form.JSON:
        from incident_agents.diagnosis.report.document import document

        print_data(out, document(report).to_json(), Output.JSON)
    elif form is Form.MARKDOWN:
        out.file.write(report_markdown(report))
    else:
        out.print(whole(report) if form is Form.WIDE else page(report), crop=False)
    return ExitCode.DONE if report.verdict in (Verdict.CAUSE_FOUND, Verdict.HEALTHY) else ExitCode.NO
