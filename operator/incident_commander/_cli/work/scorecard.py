"""``scorecard`` and ``feedback``."""

import asyncio
import shlex
from pathlib import Path

from incident_commander._cli.options import Output
from incident_commander._cli.render.scorecard import print_manifest, print_scores
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.decide import explain_refusals
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.output import print_data
from incident_commander._cli.work.session import FIELD_MANAGER, CommandContext
from incident_commander._processes.user_requests.feedback import submit_feedback
from incident_commander._reporting.scorecard.gather import read_scorecard_data
from incident_commander._reporting.views.feedback import build_feedback_view
from incident_commander._reporting.views.scorecard import build_scorecard
from incident_commander.api.feedback import FeedbackVerdict
from incident_commander.errors import Forbidden


async def print_scorecard(
    ctx: CommandContext, namespace: str | None, days: int, output: Output, operator_namespace: str
) -> None:
    """Print the scorecard of one namespace or all."""
    ctx.set_operation("read the scorecard")
    try:
        data = await read_scorecard_data(ctx.cluster, ctx.now(), days, namespace, operator_namespace=operator_namespace)
    except Forbidden as error:
        if error.status != Forbidden.status:
            raise
        advice = "select a namespace in which you have ClusterRole incident-viewer: -n NAMESPACE"
        raise CommandError(ctx.operation, str(error), advice, ExitCode.FORBIDDEN) from error
    scorecard = build_scorecard(data)
    if output is not Output.TABLE:
        print_data(ctx.out, scorecard.to_json(), output)
    else:
        print_scores(ctx.out, scorecard)


async def rate_diagnosis(
    ctx: CommandContext, name: str, verdict: FeedbackVerdict, real_cause: str, rule_file: Path | None
) -> None:
    """Record the rating. For a wrong diagnosis, offer a DiagnosisRule and a bundle."""
    _, incident = await ctx.incident(name)
    user = await ctx.username()
    ctx.set_operation(f"rate the diagnosis of Incident {incident.key}")
    with explain_refusals(ctx, incident):
        rated = await submit_feedback(
            ctx.cluster, incident, verdict, real_cause, user=user, now=ctx.now(), field_manager=FIELD_MANAGER
        )
    ctx.out.print(styled(f"Recorded: {user} marked the diagnosis {incident.status.cause} as {verdict.lower()}."))
    if not (draft := build_feedback_view(rated).draft_rule):
        return
    if not rated.status.phase.terminal:
        ctx.print_command("Remediation continues. To stop it", f"{ctx.program} claim {name} {ctx.flag()}")
    if rule_file is None:
        ctx.out.print(styled("Draft DiagnosisRule; check its pattern and add a remedy (--rule FILE saves it):"))
        print_manifest(ctx.out, draft)
    else:
        try:
            await asyncio.to_thread(rule_file.write_text, draft, encoding="utf-8")
        except OSError as error:
            raise CommandError(f"write {rule_file}", error.strerror or str(error), "choose another --rule") from error
        ctx.print_command("Check the rule's pattern, then", f"kubectl apply -f {shlex.quote(str(rule_file))}")
    ctx.print_command("To capture a redacted bundle", f"{ctx.program} bundle {name} {ctx.flag()}")
