"""Check the configured models and print the results."""

import asyncio
from pathlib import Path

from rich.table import Table
from rich.text import Text

from incident_agents._investigation.prompt import INVESTIGATE
from incident_commander._adapters.clock import SystemClock
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.progress import show_progress
from incident_commander._cli.work.session import create_console, fail
from incident_commander._core.ports.language_model import SelfHostedModel
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._processes.runtime.language_models import Configuration, load_model_config
from incident_commander._processes.runtime.model_checks.conversation import check_conversation
from incident_commander._processes.runtime.model_checks.funding import find_funding_problems
from incident_commander._reporting.llm.allowance import Allowance, compute_allowance
from incident_commander.errors import ConfigurationError
from incident_commander.settings import PREFIX, Settings

_OPERATION = "check the models"
_STYLES = {"OK": "green", "WARN": "yellow", "FAIL": "bold red", "SKIPPED": "dim"}


def run_checks(path: Path | None, name: str | None) -> ExitCode:
    """Check one model or model family, or all models."""
    try:
        config = _load(path)
        names = _select(config, name)
    except CommandError as error:
        return fail(error, _OPERATION, "")
    passed = [asyncio.run(_check(config, name)) for name in names]
    return ExitCode.DONE if all(passed) else ExitCode.NO


def _load(path: Path | None) -> Configuration:
    see_docs = "see `incident-commander docs investigation`"
    if path is None:
        advice = f"pass --models FILE, or run this command in the investigator's pod; {see_docs}"
        raise CommandError(_OPERATION, "no model is configured", advice, ExitCode.USAGE)
    try:
        return load_model_config(Settings(language_models_file=path))
    except ConfigurationError as error:
        problem = str(error).removeprefix(f"{PREFIX}LANGUAGE_MODELS_FILE: ")
        raise CommandError(_OPERATION, problem, f"correct this and try again; {see_docs}", ExitCode.USAGE) from None


def _select(config: Configuration, name: str | None) -> list[str]:
    if name is not None and name in config.models:
        return [name]
    names = [known for known in config.models if name in (None, known.rpartition("-")[0])]
    if not names:
        advice = f"use one of {', '.join(config.models)}"
        raise CommandError(_OPERATION, f"no model is named {name}", advice, ExitCode.USAGE)
    return names


async def _check(config: Configuration, name: str) -> bool:
    """Print the results for one model, and return False if it failed."""
    model, clock, console = config.models[name], SystemClock(), create_console()
    console.print(Text(clean_line(f"{name}: {model.model}"), style="bold"))
    if not INVESTIGATE.is_supported_by(model):
        _print_row("SKIPPED", "this type of model calls no tools")
        return True
    allowance = Allowance(compute_allowance(config.limits, ""), clock.now)
    is_self_hosted = isinstance(model, SelfHostedModel) and model.is_self_hosted
    with show_progress(create_console(stderr=True), f"waiting for {name}"):
        outcomes = [step async for step in check_conversation(model, allowance, clock, checks_context=is_self_hosted)]
    for outcome in outcomes:
        _print_row("FAIL" if outcome.advice else "OK", outcome.message, outcome.advice)
    if problem := find_funding_problems(config).get(name):
        _print_row("WARN", problem[0].removeprefix(f"{name}: "), problem[1])
    if allowance.used.tokens:
        _print_row("", f"This check used {allowance.used.tokens} tokens and cost ${allowance.used.dollars:.4f}.")
    return not outcomes[-1].advice


def _print_row(verdict: str, message: str, advice: str = "") -> None:
    table = Table.grid()
    table.add_column(width=11, no_wrap=True)
    table.add_column(overflow="fold")
    text = clean_line(message) + (f"\n→ {advice}" if advice else "")
    table.add_row(Text(f"  {verdict}", style=_STYLES.get(verdict, "")), Text(text))
    create_console().print(table)
