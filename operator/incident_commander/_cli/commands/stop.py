"""stop, resume and allow: commands that turn fixes off and on."""

from typing import Annotated

import typer

from incident_commander._cli.cluster_command import Work, on_cluster
from incident_commander._cli.options import (
    NamespaceOption,
    OperatorNamespaceOption,
    ReasonOption,
    YesOption,
    command,
    group,
)
from incident_commander.api.names import OPERATOR_NAMESPACE
lazy from incident_commander._cli.work import breaker
lazy from incident_commander._cli.work.allow import allow_fixes

_ScopeOption = Annotated[
    str | None,
    typer.Option(
        "--namespace", "-n", help="Only this workload namespace (not where the operator runs); default: all namespaces."
    ),
]

app = group()


@command(app, 'kubectl incident stop --reason "database failover in progress"', "kubectl incident stop -n shop")
@on_cluster
def stop(
    reason: ReasonOption = "",
    namespace: _ScopeOption = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Stop all fixes now. Diagnosis and paging continue.

    Trips the circuit breaker without a prompt, and records your user name, the time and the reason. No fix starts until
    `resume`, even an approved one. Applied fixes are still verified, but undone only if you ask. If fixes are
    already stopped, your stop is recorded too.

    With -n, only fixes for Incidents or objects in that namespace stop. Without it, fixes stop in all namespaces,
    whatever the namespace of your kubeconfig context.
    """
    return lambda ctx: breaker.stop(ctx, operator_namespace, reason=reason, scope=namespace)


@command(app, 'kubectl incident resume --reason "failover finished"', "kubectl incident resume -n shop --yes")
@on_cluster
def resume(
    reason: ReasonOption = "",
    yes: YesOption = False,
    lift_all: Annotated[bool, typer.Option("--all", help="Let --yes lift several overlapping stops.")] = False,
    namespace: _ScopeOption = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Resume fixes after `stop` or a tripped circuit breaker.

    Shows every stop that it will lift, asks for confirmation and records your user name. A stop made with -n is lifted
    only with the same -n. Plans that were queued before the stop do not run as they are. Safe to repeat.
    """
    return lambda ctx: breaker.resume(
        ctx, operator_namespace, reason=reason, yes=yes, scope=namespace, lift_all=lift_all
    )


@command(app, "kubectl incident allow deployment/web -n shop")
@on_cluster
def allow(
    target: Annotated[str, typer.Argument(help="KIND/NAME, with kubectl's short names: deploy/web, cm/settings.")],
    namespace: NamespaceOption = None,
) -> Work:
    """Re-enable fixes of one object after an undo or rejection.

    Also resets the object's count of repeated fixes. Sets the annotation incidentcommander.io/allowed-since to the
    current time, so you need permission to patch the object. Policies and an emergency stop still apply.
    """
    return lambda ctx: allow_fixes(ctx, target)
