"""Assemble the full CLI and the kubectl plugin from their commands."""

from pathlib import Path
from typing import Annotated
lazy from importlib.metadata import version

import typer

from incident_commander._cli.check_model import command as check_model
from incident_commander._cli.commands import (
    audit,
    bundle,
    decisions,
    diagnose,
    docs,
    doctor,
    forecast,
    incidents,
    investigate,
    lend,
    memory,
    notify,
    policy,
    release,
    report,
    rules,
    runbook,
    scorecard,
    setup,
    stop,
)
from incident_commander._cli.help import TaskGroup
from incident_commander._cli.options import command
from incident_commander._cli.propose import command as propose
from incident_commander._cli.revert import command as revert
lazy from incident_commander._cli.commands import console, mcp, processes, rehearse
lazy from incident_commander._cli.commands.demo import demo as play

_EXIT_CODES = """
\b
Exit codes:
  0  success
  1  check failed, action not allowed in this state, or not confirmed
  2  invalid arguments or configuration
  3  not found
  4  permission denied
  5  the API server is unavailable or rejected the object
  6  verify: no decision to verify yet; release status, revert, propose: not judged
  7  notify --dry-run: a NotificationPolicy is invalid
  8  release status: the release regressed; revert, propose: no recovery
  9  propose: the fix was refused
 10  propose: the fix was rejected or withdrawn
 11  propose: the fix was undone
"""


_USER_COMMANDS = (
    doctor.app,
    policy.app,
    lend.app,
    diagnose.app,
    investigate.app,
    check_model.app,
    forecast.app,
    bundle.app,
    incidents.app,
    report.app,
    scorecard.app,
    decisions.app,
    revert.app,
    propose.app,
    stop.app,
    docs.app,
)
_GROUPS = {
    "audit": audit.app,
    "breaker": decisions.breaker,
    "keys": setup.keys,
    "crds": setup.crds,
    "preset": setup.presets,
    "memory": memory.app,
    "release": release.app,
    "rules": rules.app,
    "runbook": runbook.app,
}


def plugin_app() -> typer.Typer:
    """Build the kubectl plugin, which has the commands for working with Incidents."""
    return _add_commands(
        _create_app("Inspect Incidents, approve or undo fixes, and verify Incident Commander's decisions."),
        *_USER_COMMANDS,
    )


def full_app() -> typer.Typer:
    """Build the full CLI: the plugin's commands, the demo, notify and the operator's processes."""
    app = _create_app(
        "From a Prometheus alert to a verified fix. Run the operator, diagnose failures and manage Incidents."
    )
    command(app, "incident-commander demo --seed 7")(demo)
    return _add_commands(app, *_USER_COMMANDS, rehearse.app, console.app, mcp.app, notify.app, processes.app)


def select_command(app: typer.Typer, name: str) -> typer.Typer:
    """Remove the groups without the command ``name``, because Typer builds the options of every registered command.

    Any other name keeps all commands, for the help and for spelling suggestions.
    """
    groups = [
        group
        for group in app.registered_groups
        if group.name == name or (not group.name and group.typer_instance and _has_command(group.typer_instance, name))
    ]
    if groups or _has_command(app, name):
        app.registered_groups = groups
    return app


def _has_command(app: typer.Typer, name: str) -> bool:
    return any(
        name == (info.name or typer.main.get_command_name(getattr(info.callback, "__name__", "")))
        for info in app.registered_commands
    )


def _add_commands(app: typer.Typer, *commands: typer.Typer) -> typer.Typer:
    for command_group in commands:
        app.add_typer(command_group)
    for name, group in _GROUPS.items():
        app.add_typer(group, name=name)
    return app


def demo(
    seed: Annotated[
        int | None,
        typer.Option(help="Random seed, for reproducible output; default: random.", show_default=False),
    ] = None,
    report: Annotated[
        Path | None,
        typer.Option(
            metavar="FILE",
            help="Write a report on the undone fix: HTML, unless FILE ends in .md or .pdf.",
            dir_okay=False,
            show_default=False,
        ),
    ] = None,
) -> None:
    """Simulate four incidents, without a cluster.

    The first is fixed without a page. The second asks for approval, because its release migrated data. The fix for
    the third fails verification and is undone. In the fourth, a script proposes a wrong fix and then a right one.
    """
    raise typer.Exit(play(seed, report))


def _create_app(help_: str) -> typer.Typer:
    app = typer.Typer(
        cls=TaskGroup,
        help=help_,
        epilog=_EXIT_CODES,
        no_args_is_help=True,
        add_completion=False,
        rich_markup_mode=None,
        pretty_exceptions_enable=False,
        context_settings={"help_option_names": ["-h", "--help"]},
    )
    app.callback()(_declare_global_options)
    return app


def _declare_global_options(
    version: Annotated[
        bool,
        typer.Option(
            "--version", callback=lambda value: _print_version(value), is_eager=True, help="Print the version."
        ),
    ] = False,
) -> None:
    pass


def _print_version(requested: bool) -> None:
    if requested:
        typer.echo(version("incident-commander"))
        raise typer.Exit
