"""The wrapper that runs a command against a cluster."""

import functools
import inspect
from collections.abc import Awaitable, Callable
from typing import Any

import typer

from incident_commander._cli.options import ConnectionOptions, ContextOption, KubeconfigOption, set_signature
lazy from incident_commander._cli.work.failure import ExitCode
lazy from incident_commander._cli.work.session import CommandContext, run_on_cluster

type Work = Callable[[CommandContext], Awaitable[ExitCode | None]]
"""The body of a command that runs against a cluster."""


def on_cluster(command: Callable[..., Work], *, unless: str = "") -> Callable[..., None]:
    """Add --kubeconfig and --context to a command, and run the work that it returns against the cluster.

    ``unless`` names an option that, when set, makes the API server connection unnecessary.
    """

    def run_command(
        ctx: typer.Context, kubeconfig: KubeconfigOption = None, context: ContextOption = None, **given: Any
    ) -> None:
        namespace_option = given.get("namespace")
        namespace = next(iter(namespace_option), None) if isinstance(namespace_option, list) else namespace_option
        connected = given.get(unless) is None
        where = ConnectionOptions(kubeconfig, context, namespace, given.get("all_namespaces", False), connected)
        run_on_cluster(ctx, where, command(**given, **({"ctx": ctx} if "ctx" in command_parameters else {})))

    shared, command_parameters = (
        dict(inspect.signature(function, eval_str=True).parameters) for function in (run_command, command)
    )
    del shared["given"]
    context_parameter = shared.pop("ctx")
    return set_signature(
        functools.wraps(command)(run_command), ({"ctx": context_parameter} | command_parameters | shared).values()
    )
