"""Run or replay an investigation and print it."""

from dataclasses import dataclass
from pathlib import Path

from pydantic import ValidationError

from incident_agents._investigation.checks import replay
from incident_agents._investigation.scope import Sources
from incident_commander._adapters.text_files import read_text_file
from incident_commander._cli.investigate.scopes import load_bundle, open_bundle_scope, open_cluster_scope
from incident_commander._cli.options import Output
from incident_commander._cli.render.investigation import render_investigation
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.gather import Addresses, find_log_store, open_prometheus, open_traces
from incident_commander._cli.work.output import print_data
from incident_commander._cli.work.progress import show_progress
from incident_commander._cli.work.session import CommandContext, create_console, fail
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._processes.runtime.investigating import load_investigation_models, run_investigation
from incident_commander._processes.runtime.language_models import Configuration
from incident_commander._processes.runtime.model_checks.funding import find_funding_problems
from incident_commander._reporting.formatting.investigation import describe_step
from incident_commander.api.investigation import DEFAULT_QUESTION, ToolStep, Transcript
from incident_commander.errors import ConfigurationError
from incident_commander.settings import Settings


@dataclass(frozen=True, slots=True)
class Outputs:
    """The output format, and the files to write."""

    format: Output
    transcript: Path | None
    draft_rule: Path | None


async def investigate_bundle(
    path: Path, namespace: str | None, question: str | None, models: Path | None, outputs: Outputs
) -> ExitCode:
    """Investigate a bundle."""
    config = _load_models(models)
    with show_progress(create_console(stderr=True), f"reading bundle {path}"):
        scope = await open_bundle_scope(load_bundle(path), namespace)
    return _show(await run_investigation(config, scope, question or DEFAULT_QUESTION, _print_step), outputs)


async def investigate_live(
    context: CommandContext,
    name: str | None,
    question: str | None,
    models: Path | None,
    outputs: Outputs,
    addresses: Addresses,
    operator_namespace: str,
) -> ExitCode:
    """Investigate the command's namespace, or the Incident ``name`` in it."""
    config = _load_models(models)
    incident = (await context.incident(name))[1] if name else None
    context.set_operation(f"investigate namespace {context.namespace}", context.namespace)
    async with open_prometheus(addresses) as metrics, open_traces(addresses) as traces:
        with show_progress(create_console(stderr=True), f"querying {addresses.describe_sources()}"):
            sources = Sources(context.cluster, metrics, find_log_store(), operator_namespace, traces)
            scope = await open_cluster_scope(context, sources, addresses, context.namespace, incident)
        return _show(await run_investigation(config, scope, question or DEFAULT_QUESTION, _print_step), outputs)


def show_replay(path: Path, outputs: Outputs) -> ExitCode:
    """Check a saved transcript again and print it."""
    operation = f"replay {path}"
    try:
        transcript = replay(Transcript.model_validate_json(read_text_file(path)))
    except (OSError, ValidationError) as error:
        problem = str(error.strerror) if isinstance(error, OSError) else "the file is not a transcript"
        return fail(CommandError(operation, problem, "save one with --transcript", ExitCode.USAGE), operation, "")
    create_console(stderr=True).print(clean_line(transcript.recording) or "Replaying a recording; no model is called.")
    for step in transcript.investigation.steps:
        _print_step(step)
    return _show(transcript, outputs)


def _load_models(path: Path | None) -> Configuration:
    try:
        config = load_investigation_models(Settings(language_models_file=path))
    except ConfigurationError as error:
        step = f"correct {path}" if path else "pass --models FILE"
        advice = f"{step} (see `incident-commander docs investigation`), or use `diagnose`, which needs no model"
        raise CommandError("investigate", str(error), advice, ExitCode.USAGE) from None
    for message, advice in find_funding_problems(config).values():
        create_console(stderr=True).print(f"warning: {message}; {advice}")
    return config


def _print_step(step: ToolStep) -> None:
    create_console(stderr=True).print(clean_line(describe_step(step)), style="dim")


def _show(transcript: Transcript, outputs: Outputs) -> ExitCode:
    investigation, out = transcript.investigation, create_console()
    if outputs.format is Output.TABLE:
        out.print()
        out.print(render_investigation(investigation))
    else:
        print_data(out, investigation.to_json(), outputs.format)
    try:
        _save(outputs.transcript, transcript.model_dump_json(by_alias=True, indent=1))
        if outputs.draft_rule and not (investigation.cause and transcript.draft_rule):
            problem = "the answer has no cause that an abnormal log line or Event supports"
            raise CommandError("draft a rule", problem, "write one as in `incident-commander docs diagnosis`")
        _save(outputs.draft_rule, transcript.draft_rule, "; review its pattern and add a remedy before you apply it")
    except CommandError as error:
        return fail(error, "save the result", "")
    return ExitCode.DONE if investigation.claims else ExitCode.NO


def _save(path: Path | None, text: str, advice: str = "") -> None:
    if path is None:
        return
    try:
        path.write_text(text, encoding="utf-8")
    except OSError as error:
        raise CommandError(f"write {path}", str(error.strerror), "choose another file", ExitCode.USAGE) from None
    create_console(stderr=True).print(f"Saved {path}{advice}")
