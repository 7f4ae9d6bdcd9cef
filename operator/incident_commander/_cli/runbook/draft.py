"""``runbook draft``: print a verified proposed fix as a standing Runbook."""

import typer
import yaml

from incident_commander._cli.work.session import CommandContext
from incident_commander._facts.kube import fields
from incident_commander._fixes.planning.fix_proposals.draft import draft_runbook, require_repeatable
from incident_commander.api.fix_proposal import FIX_PROPOSAL, FixProposal
from incident_commander.errors import Refusal

_HEADER = """\
# Draft: review the steps, which the proposer wrote, and then apply this file with kubectl.
# It matches these alerts whatever their cause. If a metric identifies this fault, use it in spec.match.promql.
"""


async def print_draft(ctx: CommandContext, name: str) -> None:
    """Print the manifest."""
    _, incident = await ctx.incident(name)
    ctx.set_operation(f"draft a Runbook from Incident {incident.key}", ctx.namespace)
    try:
        plan = require_repeatable(incident)
        stored = {
            fields.text(fix, "metadata", "uid"): fix for fix in await ctx.cluster.list(FIX_PROPOSAL, ctx.namespace)
        }
        if plan.fix_proposal is None or plan.fix_proposal.uid not in stored:
            raise Refusal("NotFound", "its FixProposal was deleted, which happens after seven days")
        manifest = draft_runbook(incident, plan, FixProposal.model_validate(stored[plan.fix_proposal.uid]))
    except Refusal as refusal:
        raise ctx.build_error(str(refusal), f"to write a Runbook, see `{ctx.program} docs runbooks`") from None
    typer.echo(_HEADER + yaml.safe_dump(manifest, sort_keys=False, width=1024), nl=False)
