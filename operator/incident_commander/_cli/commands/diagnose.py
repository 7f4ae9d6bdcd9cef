"""``incident-commander diagnose``."""

import itertools
from pathlib import Path
from typing import Annotated

import typer

from incident_commander._cli.cluster_command import Work, on_cluster
from incident_commander._cli.options import (
    AlertmanagerOption,
    Drawing,
    Form,
    JaegerOption,
    NamespaceOption,
    PrometheusOption,
    TempoOption,
    command,
    group,
)
lazy from incident_commander._cli.diagnose import work
lazy from incident_commander._cli.render.text import styled
lazy from incident_commander._cli.work.gather import Addresses
lazy from incident_commander._cli.work.session import create_console, get_session
lazy from incident_commander._facts.rules.validation import compile_files

_BUNDLE = "bundle"


app = group()


@command(
    app,
    "incident-commander diagnose -n shop",
    "incident-commander diagnose -n shop deployment/web",
    "incident-commander diagnose bundle ./incident-4711",
    "incident-commander diagnose bundle ./incident-4711 -o markdown",
    "kubectl describe pod web-1 | incident-commander diagnose -",
    "incident-commander diagnose describe.txt web.log",
    "incident-commander diagnose -n shop --graph dot | dot -Tsvg > shop.svg",
)
@on_cluster
def diagnose(
    ctx: typer.Context,
    what: Annotated[
        list[str] | None,
        typer.Argument(
            help=(
                "A workload, Service, PVC or node; `bundle` and a dump; or files of logs and kubectl output (- "
                "for standard input). Default: the whole namespace."
            ),
            metavar="[KIND/NAME | bundle DIR [KIND/NAME] | FILE... [KIND/NAME]]",
            show_default=False,
        ),
    ] = None,
    namespace: NamespaceOption = None,
    output: Annotated[Form, typer.Option("--output", "-o", help="Output format.")] = Form.TEXT,
    graph: Annotated[
        Drawing | None,
        typer.Option(help="Draw the topology instead of printing the diagnosis.", show_default=False),
    ] = None,
    prometheus_url: PrometheusOption = None,
    alertmanager_url: AlertmanagerOption = None,
    rules_path: Annotated[
        Path | None,
        typer.Option(
            "--rules",
            metavar="DIR",
            exists=True,
            help="Apply the DiagnosisRules in this folder or file.",
            show_default=False,
        ),
    ] = None,
    jaeger_url: JaegerOption = None,
    tempo_url: TempoOption = None,
) -> Work:
    """Find the root cause of a failure (read-only).

    Works on a live namespace, a bundle (see `bundle --help`), or pasted logs and the output of kubectl describe, get
    and events. Prints the cause, the application's error, the next step and the evidence.

    `bundle` also reads kubectl cluster-info dump, troubleshoot.sh support bundles and OpenShift must-gather.

    -o wide adds metrics, alerts, the timeline, ruled-out causes and missing evidence. For the -o json schema, see
    `incident-commander docs reference/diagnosisreport`.

    Exits with 0 if a cause is found or everything is healthy, and with 1 if the result is unknown or inconclusive.
    """
    rules, errors = compile_files(rules_path) if rules_path else ([], [])
    for error in errors:
        create_console(stderr=True).print(styled(f"warning: skipped {error}", "yellow", 2000))
    arguments = what or []
    if graph is not None and output not in (Form.TEXT, Form.WIDE):
        raise typer.BadParameter(f"cannot be combined with -o {output}", param_hint="--graph")
    if arguments and arguments[0] == _BUNDLE:
        if len(arguments) < 2 or not arguments[1]:
            raise typer.BadParameter("missing directory; use: diagnose bundle DIR [KIND/NAME]", param_hint="DIR")
        if len(arguments) > 3:
            extra = " ".join(arguments[3:])
            raise typer.BadParameter(
                f"expected one target, but got {arguments[2]} and {extra!r}", param_hint="KIND/NAME"
            )
        requested_target = arguments[2] if len(arguments) > 2 else None
        raise typer.Exit(
            work.diagnose_folder(
                Path(arguments[1]), requested_target, namespace, graph or output, get_session(ctx).program, rules
            )
        )
    files = list(itertools.takewhile(work.is_text, arguments))
    if files:
        if len(arguments) > len(files) + 1:
            raise typer.BadParameter(
                f"expected existing files and at most one KIND/NAME, but got {' '.join(arguments[len(files) :])!r}",
                param_hint="FILE",
            )
        requested_target = arguments[len(files)] if len(arguments) > len(files) else None
        raise typer.Exit(
            work.diagnose_pasted(files, requested_target, namespace, graph or output, get_session(ctx).program, rules)
        )
    if arguments and work.is_folder(arguments[0]):
        advice = " ".join(("diagnose", _BUNDLE, *arguments))
        raise typer.BadParameter(f"{arguments[0]} is a directory; for a bundle, use: {advice}", param_hint="KIND/NAME")
    if len(arguments) > 1:
        raise typer.BadParameter(
            f"expected one KIND/NAME or bundle DIR, but got {' '.join(arguments)!r}", param_hint="KIND/NAME"
        )
    target, addresses = (
        arguments[0] if arguments else None,
        Addresses.from_options(ctx, prometheus_url, alertmanager_url, jaeger_url, tempo_url),
    )
    return lambda desk: work.diagnose_live(desk, target, addresses, graph or output, rules)
