"""The options of ``kubectl incident propose``."""

from pathlib import Path
from typing import Annotated

import typer

from incident_commander._cli.cluster_command import Work, on_cluster
from incident_commander._cli.options import (
    NamespaceOption,
    OperatorNamespaceOption,
    Output,
    OutputOption,
    YesOption,
    command,
)
from incident_commander.api.names import OPERATOR_NAMESPACE
lazy from incident_commander._cli.propose import arguments, work

app = typer.Typer()


@command(
    app,
    """kubectl incident propose cm/web -p '{"data":{"DB_HOST":"db"}}' --restart deploy/web --reason 'DB moved'""",
    "kubectl incident propose deploy/web --action ScaleWorkload --param replicas=6 --dry-run",
    "kubectl incident propose --revert 3f9a1c07be52 --incident web-e728c9284a --reason 'The webhook refuses pods'",
    "kubectl incident propose -f web.yaml --reason 'Release 3.18' --yes -o json",
    "kubectl incident propose --withdraw fix-3f9a1c07be5281d0-1",
)
@on_cluster
def propose(
    target: Annotated[
        list[str] | None, typer.Argument(help="The object to change.", metavar="[KIND/NAME]", show_default=False)
    ] = None,
    namespace: NamespaceOption = None,
    patch: Annotated[str | None, typer.Option("--patch", "-p", help="A patch, as JSON or YAML.")] = None,
    patch_file: Annotated[Path | None, typer.Option(metavar="FILE", help="A file with the patch.")] = None,
    patch_type: Annotated[
        str | None, typer.Option("--type", help="strategic (default), merge, json (default for a list) or text.")
    ] = None,
    files: Annotated[
        list[Path] | None,
        typer.Option(
            "--filename", "-f", metavar="FILE", help="Manifests, a directory of them, or a FixProposal; - reads stdin."
        ),
    ] = None,
    recursive: Annotated[bool, typer.Option("--recursive", "-R", help="Also read the subdirectories of -f.")] = False,
    kustomize: Annotated[
        Path | None, typer.Option("--kustomize", "-k", metavar="DIR", help="A kustomization, which kubectl builds.")
    ] = None,
    revert: Annotated[list[str] | None, typer.Option(metavar="ID", help="Revert a change from `changes`.")] = None,
    action: Annotated[str | None, typer.Option(help="An action from the catalogue, such as RollbackRollout.")] = None,
    param: Annotated[list[str] | None, typer.Option(metavar="NAME=VALUE", help="A parameter of the action.")] = None,
    restart: Annotated[
        list[str] | None, typer.Option(metavar="KIND/NAME", help="Restart this workload after the other steps.")
    ] = None,
    reason: Annotated[str, typer.Option(help="Why the fix should work. The approver reads it.")] = "",
    incident: Annotated[
        str | None, typer.Option(metavar="NAME", help="Default: the workload's ongoing Incident, or a new one.")
    ] = None,
    check: Annotated[
        list[str] | None, typer.Option(metavar="PROMQL", help="A further check, such as 'max(queue_depth) < 100'.")
    ] = None,
    dry_run: Annotated[bool, typer.Option("--dry-run", help="Only preview the fix.")] = False,
    again: Annotated[bool, typer.Option("--again", help="Repeat an identical fix that has just finished.")] = False,
    follow: Annotated[str | None, typer.Option(metavar="NAME", help="Follow a submitted fix.")] = None,
    withdraw: Annotated[str | None, typer.Option(metavar="NAME", help="Cancel your fix, or request its undo.")] = None,
    wait: Annotated[bool, typer.Option(help="Wait for the verdict.")] = True,
    timeout: Annotated[str, typer.Option(help="How long to wait. The fix continues afterwards.")] = "30m",
    yes: YesOption = False,
    output: OutputOption = Output.TABLE,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Have your own fix applied and verified.

    Previews the diff, blast radius, guards, checks and undo, submits the fix, and follows it to the verdict. The
    operator applies it under your policies, measures the service, and undoes a fix that fails. Repeating the command
    follows the same fix.

    Exits with 0 if the fix is verified or did no harm, 6 at the timeout, 8 if it is applied but not verified, 9 if it
    is refused, 10 if it is rejected or withdrawn, and 11 if it is undone. --withdraw itself exits with 0 once the fix
    is cancelled or undone, and with 9 if it stays applied.
    """
    fix = arguments.FixArguments(
        target="/".join(target or []),
        patch=patch,
        patch_file=patch_file,
        patch_type=patch_type,
        files=files or (),
        kustomization=kustomize,
        recursive=recursive,
        reverts=revert or (),
        action=action,
        parameters=param or (),
        restarts=restart or (),
        reason=reason,
        incident=incident,
        checks=check or (),
    )
    options = arguments.Options(
        namespace=namespace,
        operator_namespace=operator_namespace,
        dry_run=dry_run,
        again=again,
        follow=follow,
        withdraw=withdraw,
        wait=wait,
        timeout=timeout,
        yes=yes,
        output=output,
    )
    return lambda context: work.propose(context, fix, options)
