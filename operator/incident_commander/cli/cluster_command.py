"""The wrapper that runs a command against a cluster."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING, Any

import typer

from incident_commander.cli.options import ContextOption, KubeconfigOption, Where, taking

if TYPE_CHECKING:
    from incident_commander.cli.work.failure import ExitCode
    from incident_commander.cli.work.session import Desk

Work = Callable[["Desk"], Awaitable["ExitCode | None"]]
"""What a command does on a cluster."""


def on_cluster(command: Callable[..., Work], *, unless: str = "") -> Callable[..., None]:
    """The command carried out on a cluster, which its last options name. Its own may name a namespace, or all.

    ``unless``: an option that names another place, so that no API server is needed.
    """

    def carried_out(
        ctx: typer.Context, kubeconfig: KubeconfigOption = None, context: ContextOption = None, **given: Any
    ) -> None:
        from incident_commander.cli.work.session import carry_out

        named = given.get("namespace")
        namespace = next(iter(named), None) if isinstance(named, list) else named
        connected = given.get(unless) is None
        where = Where(kubeconfig, context, namespace, given.get("all_namespaces", False), connected)
        carry_out(ctx, where, command(**given, **({"ctx": ctx} if "ctx" in own else {})))

    shared, own = (dict(inspect.signature(one, eval_str=True).parameters) for one in (carried_out, command))
    del shared["given"]
    first = shared.pop("ctx")
    return taking(functools.wraps(command)(carried_out), ({"ctx": first} | own | shared).values())
