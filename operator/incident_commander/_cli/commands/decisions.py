"""Commands that write as the calling user, such as trigger, approve, claim and breaker."""

from pathlib import Path
from typing import Annotated, Literal

import typer

from incident_commander._cli.cluster_command import Work, on_cluster
from incident_commander._cli.options import (
    ConnectionOptions,
    ContextOption,
    DigestOption,
    KubeconfigOption,
    NameArgument,
    NamespaceOption,
    OperatorNamespaceOption,
    ReasonOption,
    YesOption,
    command,
    group,
)
from incident_commander.api.names import OPERATOR_NAMESPACE
lazy from incident_commander._cli.delegated import approve as approve_work
lazy from incident_commander._cli.delegated.undo import undo as undo_fix
lazy from incident_commander._cli.work import breaker as breaker_work
lazy from incident_commander._cli.work import claim as claim_work
lazy from incident_commander._cli.work import keygen as keygen_work
lazy from incident_commander._cli.work import trigger as trigger_work
lazy from incident_commander._cli.work.decide import Verdict, decide
lazy from incident_commander._cli.work.pauses import print_pauses
lazy from incident_commander._cli.work.session import fail, get_session, run_on_cluster
lazy from incident_commander._cli.work.undo import lift_fix
lazy from incident_commander._processes.user_requests.rules import Action
lazy from incident_commander.api.role import Role
lazy from incident_commander.api.statement import Severity
lazy from incident_commander.errors import IncidentCommanderError

RoleName = Literal["detection", "diagnosis", "prediction", "resolution", "communication", "verification"]

breaker = group(
    "Show whether fixes are stopped, and why (`breaker status`).\n\n"
    "A tripped circuit breaker stops fixes in a namespace or the whole cluster. Repeated failed fixes trip it, and so "
    "does `stop`."
)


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
    severity: Annotated[
        Literal["Critical", "Warning", "Info"], typer.Option(help="Severity of the Incident.")
    ] = "Warning",
    namespace: NamespaceOption = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Open an Incident manually.

    It is handled as if an alert had fired for the target. If the target already has an open Incident, prints its name
    and exits with 1.
    """
    return lambda desk: trigger_work.trigger(
        desk, target, reason=reason, severity=Severity(severity), operator_namespace=operator_namespace
    )


@command(
    app,
    "kubectl incident approve web-5f2c81a90d -n shop",
    "kubectl incident approve web-5f2c81a90d -n shop --yes --digest sha256:afb3...",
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
    """Approve the pending plan.

    Shows the plan, verifies its certificate, asks for confirmation and records your user name. The approval applies
    only to this plan's digest.

    If the operator may not make the plan's write, such as `helm rollback`, this command shows the difference and makes
    the write with your credentials. Run it again if it is interrupted.
    """
    run_on_cluster(
        ctx,
        ConnectionOptions(kubeconfig, context, namespace),
        lambda desk: approve_work.approve(desk, name, operator_namespace, digest=digest, reason=reason, yes=yes),
    )


@command(app, 'kubectl incident reject web-5f2c81a90d -n shop --reason "release is being fixed forward"')
@on_cluster
def reject(
    name: NameArgument,
    digest: DigestOption = None,
    reason: ReasonOption = "",
    yes: YesOption = False,
    namespace: NamespaceOption = None,
) -> Work:
    """Reject the pending plan.

    Shows the plan, asks for confirmation and records your user name. The workload is not changed.
    """
    return lambda desk: decide(desk, name, Verdict.REJECT, digest=digest, reason=reason, yes=yes)


@command(app, 'kubectl incident undo web-5f2c81a90d -n shop --reason "we want the new release after all"')
@on_cluster
def undo(
    name: NameArgument,
    digest: DigestOption = None,
    reason: ReasonOption = "",
    yes: YesOption = False,
    namespace: NamespaceOption = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
    lift: Annotated[
        bool, typer.Option("--lift", help="End a verified temporary fix without counting it as a failure.")
    ] = False,
    partial: Annotated[
        bool, typer.Option("--partial", help="Restore only the fields that no other client has changed since the fix.")
    ] = False,
) -> Work:
    """Undo an Incident's last change.

    Shows the undo and its consequences, asks for confirmation and records your user name. The executor restores the
    previous values, unless another client has since changed the object. If an approver wrote the fix, this command
    writes the undo with your credentials.
    """
    if lift and partial:
        raise typer.BadParameter("a lift ends the whole fix; omit --lift or --partial", param_hint="--partial")
    if lift:
        return lambda desk: lift_fix(desk, name, digest=digest, reason=reason, yes=yes)
    return lambda desk: undo_fix(desk, name, operator_namespace, digest=digest, reason=reason, yes=yes, partly=partial)


@command(
    app,
    "kubectl incident claim web-5f2c81a90d -n shop",
    "kubectl incident claim web-5f2c81a90d -n shop --release",
)
@on_cluster
def claim(
    name: NameArgument,
    release: Annotated[
        bool, typer.Option("--release", help="Release the claim, so that the operator can act.")
    ] = False,
    yes: YesOption = False,
    namespace: NamespaceOption = None,
) -> Work:
    """Take over one Incident, which stops its fixes.

    While it is claimed, the operator diagnoses, proposes fixes and monitors, but changes nothing.
    """
    return lambda desk: claim_work.release(desk, name) if release else claim_work.claim(desk, name, yes=yes)


@command(
    app,
    "kubectl incident snooze web-5f2c81a90d -n shop --for 30m",
    "kubectl incident snooze web-5f2c81a90d -n shop --for 0",
)
@on_cluster
def snooze(
    name: NameArgument,
    length: Annotated[str, typer.Option("--for", help="Duration, such as 30m, 2h or 1d; 0 cancels the snooze.")] = "1h",
    namespace: NamespaceOption = None,
) -> Work:
    """Mute one Incident's reminders. Fixes continue.

    Escalation steps are postponed too. To stop fixes, use `claim` for one Incident or `stop` for all.
    """
    return lambda desk: claim_work.snooze(desk, name, length)


@command(app, 'kubectl incident close web-5f2c81a90d -n shop --reason "leak fixed in 2.14.1"')
@on_cluster
def close(name: NameArgument, reason: ReasonOption = "", namespace: NamespaceOption = None) -> Work:
    """Close an Incident that needed attention.

    Records your user name. Applied changes stay in place, and open pages resolve only on recovery.
    """
    return lambda ctx: claim_work.record_text(ctx, name, Action.CLOSE, reason)


@command(app, 'kubectl incident note web-5f2c81a90d -n shop "only EU customers were affected"')
@on_cluster
def note(
    name: NameArgument,
    text: Annotated[str, typer.Argument(help="The note, up to 1,024 characters.")],
    namespace: NamespaceOption = None,
) -> Work:
    """Add a note to an Incident and its report."""
    return lambda ctx: claim_work.record_text(ctx, name, Action.NOTE, text)


@command(app, "kubectl incident pauses", name="pauses")
@on_cluster
def list_pauses(
    check: Annotated[bool, typer.Option("--check", help="Fail if there is a pause, as before an uninstall.")] = False,
) -> Work:
    """List Argo CD and Flux syncs suspended for a fix (read-only).

    The operator suspends a sync so that it does not revert a fix. To stop the operator's fixes, use `stop`.
    """
    return lambda ctx: print_pauses(ctx, check=check)


@command(breaker, "kubectl incident breaker status", name="status")
@on_cluster
def breaker_status(operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE) -> Work:
    """Show where fixes are stopped, by whom and why."""
    return lambda desk: breaker_work.print_status(desk, operator_namespace)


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
    """Like `resume`, but fails if fixes are not stopped."""
    return lambda desk: breaker_work.reset(desk, operator_namespace, reason=reason, yes=yes, scope=namespace)


@command(
    app,
    "incident-commander keygen diagnosis > agent-diagnosis.yaml",
    "kubectl create secret generic agent-diagnosis-key --from-file=diagnosis.pem -n incident-commander",
)
def keygen(
    ctx: typer.Context,
    role: Annotated[RoleName, typer.Argument(help="Role of the agent.")],
    name: Annotated[str | None, typer.Option(help="Name of the Agent; default: its role.")] = None,
    days: Annotated[int, typer.Option(help="Validity of the key, in days.", min=1, max=3650)] = 365,
    out: Annotated[
        Path, typer.Option(help="Directory for the private key.", exists=True, file_okay=False, writable=True)
    ] = Path(),
) -> None:
    """Generate a signing key for an agent.

    Writes the private key to NAME.pem and the Agent resource to standard output.
    """
    session = get_session(ctx)
    try:
        keygen_work.keygen(Role(role), name or role, days=days, directory=out, now=session.now())
    except IncidentCommanderError as error:
        raise typer.Exit(fail(error, "generate a key", session.program)) from None
