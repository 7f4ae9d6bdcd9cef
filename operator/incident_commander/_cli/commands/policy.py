"""``policy``: print the RemediationPolicy of a preset."""

import re
import sys
from typing import Annotated

import typer

from incident_commander._cli.options import command, group
from incident_commander.api.names import DNS_LABEL, OPERATOR_NAMESPACE
from incident_commander.api.presets import Preset
lazy from incident_commander._cli.render.preset_policy import format_label_command, format_policies
lazy from incident_commander._fixes.actions.restore.table import SYSTEM_NAMESPACES

app = group()


@command(
    app,
    "incident-commander policy --preset approve -n shop | kubectl apply -f -",
    "incident-commander policy --preset observe -n shop,search > policy.yaml",
    name="policy",
)
def print_policy(
    preset: Annotated[Preset, typer.Option(help="Recommend fixes, apply them with approval, or automatically.")],
    namespace: Annotated[
        list[str], typer.Option("--namespace", "-n", help="Namespace. Several: -n shop -n db, or -n shop,db.")
    ],
) -> None:
    """Print the recommended RemediationPolicy for namespaces.

    Prints YAML for kubectl apply or git, and needs no cluster. A policy needs only a mode and its namespaces; a
    comment gives the label that they need. kubectl explain rpol.spec lists the other fields and their defaults.
    """
    names = list(dict.fromkeys(name for value in namespace for name in value.split(",")))
    for name in names:
        if not re.fullmatch(DNS_LABEL, name):
            raise typer.BadParameter(f"expected the name of a namespace, not {name!r}", param_hint="--namespace")
        if preset is not Preset.OBSERVE and name in (*SYSTEM_NAMESPACES, OPERATOR_NAMESPACE):
            problem = f"{name} is a protected namespace; use --preset observe, or see docs/reference/policy-rules.md"
            raise typer.BadParameter(problem, param_hint="--namespace")
    typer.echo(format_policies(preset, names), nl=False)
    if preset is not Preset.OBSERVE and not sys.stdout.isatty():  # A pipe hides the comments.
        typer.echo(f"Fixes also need a label. If it is not set yet, run: {format_label_command(names)}", err=True)
