"""Gather evidence, diagnose it and print the report."""

import os
from collections.abc import Callable, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, replace
from pathlib import Path

from incident_agents._diagnosis.engine import Workup, run_diagnosis
from incident_agents._diagnosis.report.report import report_of
from incident_agents._diagnosis.verdict import Verdict
from incident_commander._adapters.clock import SystemClock
from incident_commander._cli.diagnose.markdown import report_markdown
from incident_commander._cli.diagnose.requested_target import (
    NOT_PASTED,
    add_target_references,
    remove_placeholders,
    require_known_target,
    resolve_target,
)
from incident_commander._cli.diagnose.terminal import render_full_report, render_page
from incident_commander._cli.diagnose.texts import STDIN, open_inputs
from incident_commander._cli.options import Drawing, Form, Output
from incident_commander._cli.render.graph import render_dot, render_mermaid
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.gather import (
    Addresses,
    fetch_alerts,
    open_sources,
)
from incident_commander._cli.work.output import print_data
from incident_commander._cli.work.progress import show_progress
from incident_commander._cli.work.session import CommandContext, create_console, fail
from incident_commander._cli.work.targets import parse_target
from incident_commander._facts.bundles.bundle import Bundle
from incident_commander._facts.bundles.dump.loader import open_bundle
from incident_commander._facts.bundles.replay import read_evidence
from incident_commander._facts.collect.gaps import NOT_IN_BUNDLE, Gap
from incident_commander._facts.collect.gatherer import gather
from incident_commander._facts.collect.scope import ON_DEMAND_LIMITS
from incident_commander._facts.rules.matching import find_advice
from incident_commander._facts.rules.noise import remove_noise
from incident_commander._facts.rules.validation import CompiledRule, compile_resources
from incident_commander._facts.snapshot.evidence import Evidence, build_target_ref
from incident_commander._facts.workloads.relations import build_graph
from incident_commander._fixes.journal.memory import Memory
from incident_commander.api import kinds
from incident_commander.api.incident import Alert
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.errors import BundleError, ClusterError, IncidentCommanderError
lazy from incident_agents._diagnosis.report.document import build_document
lazy from incident_agents._investigation.scope import Sources
lazy from incident_commander._facts.rules.live import list_rules


def diagnose_bundle(
    recorded: Path | Bundle,
    *,
    target: TargetRef | None = None,
    namespace: str | None = None,
    alerts: Sequence[Alert] = (),
    rules: Sequence[CompiledRule] = (),
) -> Workup:
    """Diagnose a bundle as of its capture time. Raises ``BundleError``.

    ``alerts`` are used if the bundle has none.
    """
    bundle = recorded if isinstance(recorded, Bundle) else open_bundle(recorded, namespace)
    evidence = read_evidence(bundle, target=target, namespace=namespace)
    evidence = replace(evidence, alerts=evidence.alerts or tuple(alerts))
    if bundle.implied is not None:
        gaps = [
            Gap(NOT_PASTED, gap.sources) if gap.reason == NOT_IN_BUNDLE else gap for gap in map(Gap.of, evidence.gaps)
        ]
        evidence = replace(evidence, gaps=gaps, pasted=True)
    if rules and bundle.namespaces == {bundle.assumed_namespace}:
        rules = [replace(compiled, rule=replace(compiled.rule, namespace=None)) for compiled in rules]
    workup = _diagnose_with_rules(evidence, rules)
    return replace(workup, diagnosis=remove_placeholders(workup.diagnosis, bundle))


def _diagnose_with_rules(evidence: Evidence, rules: Sequence[CompiledRule]) -> Workup:
    evidence, noise = remove_noise(rules, evidence)
    workup = run_diagnosis(evidence, None, evidence.captured_at)
    advice = find_advice([compiled for compiled in rules if not compiled.rule.ignore], evidence, workup.diagnosis)
    return replace(workup, diagnosis=workup.diagnosis.model_copy(update={"rule_matches": [*advice, *noise] or None}))


def diagnose_folder(
    path: Path,
    target: str | None,
    namespace: str | None,
    form: Form | Drawing,
    program: str,
    rules: Sequence[CompiledRule] = (),
) -> ExitCode:
    """Diagnose a bundle or dump offline and print the report."""
    if str(path) == STDIN:
        return diagnose_pasted([STDIN], target, namespace, form, program, rules)
    advice = "specify a folder, tar or zip with Kubernetes objects as JSON or YAML; see `bundle --help` to create one"
    recorded = _OfflineSource(
        f"bundle {path}", f"diagnose the bundle {path}", lambda: open_bundle(path, namespace), advice
    )
    return _diagnose_offline(recorded, target, namespace, form, program, rules)


def diagnose_pasted(
    names: Sequence[str],
    target: str | None,
    namespace: str | None,
    form: Form | Drawing,
    program: str,
    rules: Sequence[CompiledRule] = (),
) -> ExitCode:
    """Diagnose pasted text from files (``-`` for standard input) and print the report."""
    sources = ", ".join("standard input" if name == STDIN else name for name in names)
    advice = "paste a log, or the output of kubectl describe, kubectl get events or kubectl get -o yaml"
    recorded = _OfflineSource(sources, f"diagnose {sources}", lambda: open_inputs(names, namespace), advice)
    return _diagnose_offline(recorded, target, namespace, form, program, rules)


@dataclass(frozen=True, slots=True)
class _OfflineSource:
    """An offline source of evidence. ``advice`` is shown if it cannot be read."""

    subject: str
    operation: str
    opened: Callable[[], Bundle]
    advice: str


def _diagnose_offline(
    source: _OfflineSource,
    target: str | None,
    namespace: str | None,
    form: Form | Drawing,
    program: str,
    rules: Sequence[CompiledRule] = (),
) -> ExitCode:
    operation = source.operation
    try:
        with show_progress(create_console(stderr=True), f"reading {source.subject}"):
            bundle = source.opened()
            target_ref = resolve_target(bundle, target, namespace, operation)
            workup = diagnose_bundle(bundle, target=target_ref, namespace=namespace, rules=rules)
            if target_ref is not None:
                require_known_target(bundle, workup.case.evidence, target_ref, operation)
            workup = replace(workup, diagnosis=add_target_references(workup.diagnosis, bundle))
    except BundleError as error:
        if isinstance(error.__cause__, PermissionError):
            return fail(
                CommandError(operation, str(error), "check the file permissions", ExitCode.FORBIDDEN),
                operation,
                program,
            )
        return fail(CommandError(operation, str(error), source.advice, ExitCode.NOT_FOUND), operation, program)
    except IncidentCommanderError as error:
        return fail(error, operation, program)
    suffix = f", namespace {namespace}" if namespace else ""
    return _print_report(f"{source.subject}{suffix}", workup, form)


def is_folder(word: str) -> bool:
    """Return True if the argument is a directory and not KIND/NAME, which suggests a bundle."""
    return not _is_object_reference(word) and os.path.isdir(word)


def is_text(word: str) -> bool:
    """Return True if the argument is standard input, or a file and not KIND/NAME."""
    return word == STDIN or (not _is_object_reference(word) and os.path.exists(word) and not os.path.isdir(word))


def _is_object_reference(word: str) -> bool:
    try:
        parse_target(word, "")
    except CommandError:
        return False
    return True


async def diagnose_live(
    ctx: CommandContext,
    target: str | None,
    addresses: Addresses,
    form: Form | Drawing,
    rules: Sequence[CompiledRule] = (),
) -> ExitCode:
    """Diagnose a live namespace, or one object in it, and print the report."""
    subject, workup = await gather_and_diagnose(ctx, target, addresses, rules=rules)
    code = _print_report(subject, workup, form)
    evidence = workup.case.evidence
    forbidden = not evidence.was_collected(kinds.POD) and any(Gap.of(gap).is_forbidden for gap in evidence.gaps)
    return ExitCode.FORBIDDEN if code is ExitCode.NO and forbidden else code


async def gather_and_diagnose(
    ctx: CommandContext,
    target: str | None,
    addresses: Addresses,
    operator_namespace: str = OPERATOR_NAMESPACE,
    rules: Sequence[CompiledRule] = (),
    sources: Sources | None = None,
) -> tuple[str, Workup]:
    """Gather and diagnose live evidence. Return the report's subject and the diagnosis.

    Without ``sources``, it connects to the stores at ``addresses``.
    """
    ref = None
    ctx.set_operation(f"diagnose namespace {ctx.namespace}")
    await ctx.namespace_must_exist(
        ctx.namespace, "list namespaces with `kubectl get namespaces` and select one with -n"
    )
    if target is not None:
        ctx.set_operation(f"diagnose {target}")
        kind, name = parse_target(target, ctx.operation)
        namespace = ctx.namespace if kind.namespaced else None
        ctx.set_operation(f"read {kind.kind} {name}" + (f" in namespace {namespace}" if namespace else ""), namespace)
        stored = await ctx.cluster.get(kind, namespace, name)
        ref = build_target_ref(kind.body(**stored))
    ctx.set_operation(f"diagnose {target or f'namespace {ctx.namespace}'}")
    with show_progress(create_console(stderr=True), f"querying {addresses.describe_sources()}"):
        active = await fetch_alerts(addresses, ctx.namespace)
        opened = nullcontext(sources) if sources else open_sources(ctx.cluster, addresses, operator_namespace)
        async with opened as stores:
            evidence = await gather(
                ref,
                cluster=ctx.cluster,
                metrics=stores.metrics,
                clock=SystemClock(),
                namespace=ctx.namespace,
                limits=ON_DEMAND_LIMITS,
                traces=stores.traces,
                log_store=stores.log_store,
                alerts=active.alerts,
                history=Memory(ctx.cluster, ctx.now, operator_namespace),
            )
        evidence = replace(evidence, gaps=(*evidence.gaps, *active.gaps))
        try:
            installed = compile_resources(await list_rules(ctx.cluster, ctx.namespace))
            replaced = {local.rule.name for local in rules if local.rule.namespace in (None, ctx.namespace)}
            rules = [*rules, *(compiled for compiled in installed if compiled.rule.name not in replaced)]
        except ClusterError as error:
            evidence = replace(evidence, gaps=(*evidence.gaps, f"{kinds.DIAGNOSIS_RULE.resource}: {error.reason}"))
        workup = _diagnose_with_rules(evidence, rules)
    return str(ref) if ref is not None else f"namespace {ctx.namespace}", workup


def _print_report(subject: str, workup: Workup, form: Form | Drawing) -> ExitCode:
    if isinstance(form, Drawing):
        topology = build_graph(workup.case.evidence)
        create_console().file.write(render_mermaid(topology) if form is Drawing.MERMAID else render_dot(topology))
        return ExitCode.DONE
    report = report_of(subject, workup)
    out = create_console()
    if form is Form.JSON:
        print_data(out, build_document(report).to_json(), Output.JSON)
    elif form is Form.MARKDOWN:
        out.file.write(report_markdown(report))
    else:
        out.print(render_full_report(report) if form is Form.WIDE else render_page(report), crop=False)
    return ExitCode.DONE if report.verdict in (Verdict.CAUSE_FOUND, Verdict.HEALTHY) else ExitCode.NO
