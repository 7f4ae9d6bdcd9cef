"""Commands that write, each under the name of the person who calls: trigger, approve, claim, breaker, and others."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated, Literal

import typer

from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.cli.cluster_command import Work, on_cluster
from incident_commander.cli.options import (
    ContextOption,
    DigestOption,
    KubeconfigOption,
    NameArgument,
    NamespaceOption,
    OperatorNamespaceOption,
    ReasonOption,
    Where,
    YesOption,
    command,
    group,
)

RoleName = Literal["detection", "diagnosis", "prediction", "resolution", "communication", "verification"]

breaker = group("Show or reset the circuit breakers, which stop fixes in a namespace or the whole cluster.")


app = group()


@command(
    app,
    'kubectl incident trigger deployment/web -n shop --reason "checkout is slow"',
    "kubectl incident trigger node/worker-3 --severity Critical",
)
@on_cluster
def trigger(
    target: Annotated[str, typer.Argument(help="KIND/NAME, with kubectl's short names: deploy/web, node/n1.")],
    reason: ReasonOption = "",
    severity: Annotated[Literal["Critical", "Warning", "Info"], typer.Option(help="How bad it is.")] = "Warning",
    namespace: NamespaceOption = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Open an Incident by hand.

    As if an alert had fired for the target. When an Incident is open for it already, that one is named instead, and
    the answer is exit code 1.
    """
    from incident_commander.api.statement import Severity
    from incident_commander.cli.work import trigger

    return lambda desk: trigger.trigger(
        desk, target, reason=reason, severity=Severity(severity), operator_namespace=operator_namespace
    )


@command(
    app,
    "kubectl incident approve kubepodcrashlooping-5f2c81a90d -n shop",
    "kubectl incident approve kubepodcrashlooping-5f2c81a90d -n shop --yes --digest sha256:afb3...",
)
def approve(
    ctx: typer.Context,
    name: NameArgument,
    digest: DigestOption = None,
    reason: ReasonOption = "",
    yes: YesOption = False,
    namespace: NamespaceOption = None,
    kubeconfig: KubeconfigOption = None,
    context: ContextOption = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
) -> None:
    """Approve the plan that waits.

    Shows it, verifies its certificate, asks, and records your user name.
    The approval is bound to the digest of the plan: another plan is never approved by it.
    """
    from incident_commander.cli.work.decide import Verdict, decide
    from incident_commander.cli.work.session import carry_out

    carry_out(
        ctx,
        Where(kubeconfig, context, namespace),
        lambda desk: decide(desk, name, Verdict.APPROVE, operator_namespace, digest=digest, reason=reason, yes=yes),
    )


@command(
    app, 'kubectl incident reject kubepodcrashlooping-5f2c81a90d -n shop --reason "release is being fixed forward"'
)
@on_cluster
def reject(
    name: NameArgument,
    digest: DigestOption = None,
    reason: ReasonOption = "",
    yes: YesOption = False,
    namespace: NamespaceOption = None,
) -> Work:
    """Reject the plan that waits.

    Shows it, asks, and records your user name. Nothing is changed by it.
    """
    from incident_commander.cli.work.decide import Verdict, decide

    return lambda desk: decide(desk, name, Verdict.REJECT, digest=digest, reason=reason, yes=yes)


@command(
    app, 'kubectl incident undo kubepodcrashlooping-5f2c81a90d -n shop --reason "we want the new release after all"'
)
@on_cluster
def undo(
    name: NameArgument,
    digest: DigestOption = None,
    reason: ReasonOption = "",
    yes: YesOption = False,
    namespace: NamespaceOption = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Take the last change back.

    Shows what that writes and what follows from it, asks, and records your user name.
    The executor undoes it from the pre-image, unless the object was changed by somebody else since.
    """
    from incident_commander.cli.work import undo

    return lambda desk: undo.undo(desk, name, operator_namespace, digest=digest, reason=reason, yes=yes)


@command(
    app,
    "kubectl incident claim kubepodcrashlooping-5f2c81a90d -n shop",
    "kubectl incident claim kubepodcrashlooping-5f2c81a90d -n shop --release",
)
@on_cluster
def claim(
    name: NameArgument,
    release: Annotated[bool, typer.Option("--release", help="Hand it back to the operator.")] = False,
    yes: YesOption = False,
    namespace: NamespaceOption = None,
) -> Work:
    """Take an Incident over, or hand it back.

    While you have it the operator diagnoses, proposes and watches, and changes nothing.
    """
    from incident_commander.cli.work import claim

    return lambda desk: claim.release(desk, name) if release else claim.claim(desk, name, yes=yes)


@command(
    app,
    "kubectl incident snooze kubepodcrashlooping-5f2c81a90d -n shop --for 30m",
    "kubectl incident snooze kubepodcrashlooping-5f2c81a90d -n shop --for 0",
)
@on_cluster
def snooze(
    name: NameArgument,
    length: Annotated[str, typer.Option("--for", help="How long: 30m, 2h, 1d; 0 ends it.")] = "1h",
    namespace: NamespaceOption = None,
) -> Work:
    """Let reminders and steps of escalation wait.

    Nothing else does: the operator goes on as before.
    """
    from incident_commander.cli.work import claim

    return lambda desk: claim.snooze(desk, name, length)


@command(breaker, "kubectl incident breaker status", name="status")
@on_cluster
def breaker_status(operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE) -> Work:
    """Say whether it is tripped, and why."""
    from incident_commander.cli.work import breaker

    return lambda desk: breaker.status(desk, operator_namespace)


@command(
    breaker,
    'kubectl incident breaker reset --reason "the registry is back"',
    "kubectl incident breaker reset -n shop",
    name="reset",
)
@on_cluster
def breaker_reset(
    reason: ReasonOption = "",
    yes: YesOption = False,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
    namespace: Annotated[
        str | None, typer.Option("--namespace", "-n", help="Reset this namespace's breaker; default: the cluster's.")
    ] = None,
) -> Work:
    """Close it, so that plans are carried out."""
    from incident_commander.cli.work import breaker

    return lambda desk: breaker.reset(desk, operator_namespace, reason=reason, yes=yes, scope=namespace)


@command(
    app,
    "incident-commander keygen diagnosis > agent-diagnosis.yaml",
    "kubectl create secret generic agent-diagnosis-key --from-file=diagnosis.pem -n incident-commander",
)
def keygen(
    ctx: typer.Context,
    role: Annotated[RoleName, typer.Argument(help="Role of the agent.")],
    name: Annotated[str | None, typer.Option(help="Name of the Agent; default: its role.")] = None,
    days: Annotated[int, typer.Option(help="How long the key counts.", min=1, max=3650)] = 365,
    out: Annotated[
        Path, typer.Option(help="Folder for the private key.", exists=True, file_okay=False, writable=True)
    ] = Path(),
) -> None:
    """Make a signing key for an agent.

    The private half is written to NAME.pem, the Agent resource to standard output.
    """
    from incident_commander.api.role import Role
    from incident_commander.cli.work import keygen
    from incident_commander.cli.work.session import fail, session_of
    from incident_commander.errors import IncidentCommanderError

    session = session_of(ctx)
    try:
        keygen.keygen(Role(role), name or role, days=days, directory=out, now=session.now())
    except IncidentCommanderError as error:
        raise typer.Exit(fail(error, "make a key", session.program)) from None
