"""The branch name and text of a pull request, and its idempotent submission."""

import re
from collections.abc import Iterator
from urllib.parse import quote

from incident_commander._core.ports.forge import Commit, Forge, PullRequest
from incident_commander._facts.snapshot.citing import redact_and_truncate
from incident_commander._fixes.gitops.change import RepositoryChange
from incident_commander._fixes.gitops.plans import list_git_steps
from incident_commander._fixes.gitops.wording import describe_patch
from incident_commander.api.certainty import (
    describe_certainty,
    list_quotable_evidence,
    read_confirming_command,
    read_summary,
)
from incident_commander.api.gitops import PlannedChange, SourceCommit
from incident_commander.api.incident import Attempt, Incident, StepOutcome
from incident_commander.api.plan import Plan
from incident_commander.api.statement import Hypothesis

_MAX_CITATIONS = 6


def name_branch(plan_digest: str, prefix: str = "incident-commander/") -> str:
    """Return the branch for a plan. A retry derives the same name and so finds the earlier request."""
    return f"{prefix}{plan_digest.removeprefix('sha256:')[:20]}"


def summarise_commit(commit: Commit) -> SourceCommit:
    """Return a commit as an Incident stores it."""
    return SourceCommit(sha=commit.sha, author=commit.author[:256], subject=commit.subject[:256], url=commit.url)


def summarise_change(change: RepositoryChange) -> PlannedChange:
    """Return a repository change as a plan stores it."""
    return PlannedChange(
        repository=change.url,
        branch=change.branch,
        digest=change.digest,
        diff=change.diff,
        warnings=[warning[:1024] for warning in change.warnings[:8]],
        reverts=summarise_commit(change.culprit) if change.culprit else None,
        other_changes=[text[:1024] for text in change.other_changes[:32]] or None,
        environments=[text[:1024] for text in change.environments[:32]] or None,
    )


def describe_request(
    incident: Incident, change: RepositoryChange | PlannedChange, link: str = "", attempt: Attempt | None = None
) -> tuple[str, str]:
    """Return the title and Markdown body of the request for the Incident's plan, in the attempt's current state."""
    plan = incident.status.plan
    if plan is None:
        raise ValueError(f"Incident {incident.key} has no plan")
    change = change if isinstance(change, PlannedChange) else summarise_change(change)
    verb = f"Revert {change.reverts.sha[:7]} to remediate" if change.reverts else "Remediate"
    subject = "Apply a proposed fix to" if plan.fix_proposal else f"{verb} {plan.cause} in"
    title = re.sub(r"[^\w ./-]", "", f"{subject} {plan.object}")[:200]
    name = _quote(incident.key)
    parts = [f"Proposed fix for Incident {f'[{name}]({_quote_url(link)})' if link else name}."]
    parts += _describe_state(incident, change, attempt)
    parts += [f"**Warning:** {_escape(warning)}" for warning in change.warnings]
    parts += ["### Change", *_describe_steps(plan), *_describe_change(change)]
    hypothesis = next((h for h in incident.status.hypotheses if h.cause is plan.cause), None)
    if proposed := plan.fix_proposal:
        parts += ["### Author's reason (not checked)", f"{_quote(proposed.author)} wrote: {_escape(proposed.reason)}"]
    else:
        parts += ["### Cause", *(_describe_cause(hypothesis) if hypothesis else [plan.cause])]
    if hypothesis and (cited := list_quotable_evidence(hypothesis)[:_MAX_CITATIONS]):
        parts += ["### Evidence", "\n".join(f"- {_quote(f'{c.ref} {c.path}')}: {_quote(c.value)}" for c in cited)]
    return title, "\n\n".join([*parts, f"Plan {_quote(plan.digest[:19])}"])


def _describe_cause(hypothesis: Hypothesis) -> Iterator[str]:
    yield f"{hypothesis.cause} ({describe_certainty(hypothesis)}): {_escape(read_summary(hypothesis))}"
    if hypothesis.explanation and hypothesis.explanation.scope not in hypothesis.summary:
        yield f"Scope: {_escape(hypothesis.explanation.scope)}"
    if command := read_confirming_command(hypothesis):
        yield f"To confirm the cause, run {_quote(command)}"


def _describe_state(incident: Incident, change: PlannedChange, attempt: Attempt | None) -> Iterator[str]:
    if attempt is not None:
        state, reason = describe_patch(incident, attempt)
        yield f"**{state}.**" + (f" Reason: {_escape(reason).rstrip('.')}." if reason else "")
    is_pending = attempt is not None and attempt.is_mitigation and attempt.outcome is StepOutcome.INTENDED
    if attempt is None or not (attempt.has_drift or is_pending):
        if attempt is not None and attempt.outcome is StepOutcome.UNDONE:
            yield "**This request makes the same change.** Check that it will help before you merge it."
        yield "Merge this request to deploy and verify the fix. Close it to reject the fix."
    elif pause := attempt.active_pause:
        scope = "The fixed objects of {} are" if pause.reconciler.kind == "Kustomization" else "{} is"
        yield (
            f"**{scope.format(_quote(str(pause.reconciler)))} paused until the merge**, which blocks new releases."
            " Closing this request leaves the patch and the pause in place, and pages on-call."
        )
    else:
        yield "Merge this request to keep the fix. A sync before the merge deploys the fault again."
    if change.manual_sync:
        yield f"{_quote(str(change.manual_sync))} has no automated sync: **sync it manually after the merge.**"


def _describe_steps(plan: Plan) -> Iterator[str]:
    for step in list_git_steps(plan):
        if step.summary:
            yield _escape(f"{step.summary[0].upper()}{step.summary[1:]}.")


def _describe_change(change: PlannedChange) -> Iterator[str]:
    if commit := change.reverts:
        yield f"Reverts these lines of commit {commit.sha} ({_escape(commit.subject)}) by {_escape(commit.author)}:"
    yield "```diff\n" + _disarm(change.diff.replace("`", "'")) + "\n```"
    for heading, entries in (
        ("The merge also changes", change.other_changes),
        ("These environments also read an edited file and may change", change.environments),
    ):
        if entries:
            yield f"**{heading}:**"
            yield "\n".join(f"- {_escape(entry)}" for entry in entries)


def _disarm(text: str) -> str:
    """Disable closing keywords and ``[skip ci]``, which apply even in code once a squash merge has copied the body."""
    return re.sub(r"(?i)([#!](?=\d)|/issues(?=/)|\[(?=skip|ci|no ci))", "\\1\u200b", text)


def _quote(text: str) -> str:
    """Format untrusted text as one line of code, so that it yields no markup, mention or quick action."""
    return "`" + (_disarm(" ".join(redact_and_truncate(text).replace("`", "'").split())) or " ") + "`"


def _escape(text: str) -> str:
    """Format an untrusted sentence as prose, with each word that could be markup, a link or a mention as code."""
    words = _disarm(redact_and_truncate(text, 1024).replace("`", "'")).split()
    plain = re.compile(r"""[("']*(?:[^\W_]+(?:[-'][^\W_]+)*|\d+\.\d+|[→%])[)"'.,;:]*""")
    return " ".join(word if plain.fullmatch(word) else re.sub(r"^(.+?)([.,;:]?)$", r"`\1`\2", word) for word in words)


def _quote_url(url: str) -> str:
    return quote(url, safe=":/?#&=%")


async def submit(
    forge: Forge, change: RepositoryChange, branch: str, title: str, body: str, message: str = ""
) -> PullRequest:
    """Open the request, or return the one that an earlier attempt opened, even if it was closed since."""
    if request := await forge.find_request(branch, change.branch):
        return request
    await forge.create_branch(branch, change.branch, message or title, change.edits)
    return await forge.open_request(branch, change.branch, title, body)
