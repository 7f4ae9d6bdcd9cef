"""An Incident's commit, pull request and pause, worded once for the CLI, the console and notifications."""

from collections.abc import Iterator

from incident_commander._fixes.gitops.wording import describe_git_task, get_change
from incident_commander.api.gitops import Delivery, PlannedChange, SourceCommit
from incident_commander.api.incident import Incident
from incident_commander.api.meta import Model


class GitFact(Model):
    """A labelled line, with a web link if there is one."""

    label: str
    text: str
    url: str = ""


def iter_git_facts(incident: Incident) -> Iterator[GitFact]:
    """Yield what is known about the target's source and the fix's way through git."""
    execution = incident.status.execution
    if (source := execution.source) is not None:
        location = " ".join(filter(None, (source.repository, source.branch, source.path)))
        healthy = source.last_healthy_revision and f"; last healthy at {source.last_healthy_revision[:7]}"
        yield GitFact(label="Source", text=f"{location} ({source.reconciler}{healthy})")
        if source.commit is not None:
            yield GitFact(label="Commit", text=describe_commit(source.commit), url=_filter_url(source.commit.url))
    for attempt in execution.attempts[-1:]:
        if (request := attempt.pull_request) is not None:
            text = f"#{request.number}, {request.state.lower()}"
            text += f"; it cannot be read now: {attempt.request_problem}" if attempt.request_problem else ""
            yield GitFact(label="Pull request", text=text, url=_filter_url(request.url))
        elif (change := get_change(incident, attempt)) and change.edit_problem:
            yield GitFact(label="Pull request", text=f"none: {change.edit_problem}")
    if paused := describe_active_pause(incident):
        yield GitFact(label="Paused", text=paused)
    elif task := describe_git_task(incident):
        yield GitFact(label="In git", text=task)


def describe_commit(commit: SourceCommit) -> str:
    """Format as ``1a2b3c4 by Ann: Release 1.5``."""
    return f"{commit.sha[:7]} by {commit.author}: {commit.subject}"


def describe_active_pause(incident: Incident) -> str:
    """Return a sentence about a pause that is in effect, or an empty string."""
    pause = next((attempt.active_pause for attempt in incident.status.execution.attempts[-1:]), None)
    if pause is None:
        return ""
    step = pause.problem or pause.waiting or describe_git_task(incident) or "waiting for the GitOps tool"
    change = get_change(incident, incident.status.execution.attempts[-1])
    until = _describe_end(change) if change and change.ends_at_next_revision else "it has the fix from git"
    return f"{pause.reconciler} is paused until {until}: {step}."


def describe_git_follow_up(incident: Incident) -> str:
    """Return a sentence about what a mitigation still needs in git, or an empty string."""
    task = describe_git_task(incident)
    return describe_active_pause(incident) or (task and f"To deploy the fix from git, {task}.")


def describe_delivery(change: PlannedChange, delivery: Delivery | None = None) -> str:
    """State what approving the plan does to the repository, the reconciler and the cluster."""
    sentences = [] if change.edit_problem else [f"Opens a pull request against {change.branch} of {change.repository}"]
    if change.pauses:
        sentences.append(f"Pauses {change.pauses} until {_describe_end(change)}, and patches the cluster")
    elif delivery is Delivery.MITIGATE:
        sentences.append("Patches the cluster")
    if change.edit_problem:
        sentences.append(
            f"You must commit the fix yourself, because no pull request is possible: {change.edit_problem}"
        )
    if change.manual_sync:
        risk = ", because an earlier sync redeploys the fault" if delivery is Delivery.MITIGATE else ""
        sentences.append(f"Sync {change.manual_sync} manually once git has the fix{risk}")
    if change.other_changes:
        sentences.append(f"The merge also changes {'; '.join(change.other_changes)}")
    if change.environments:
        sentences.append(f"Other affected environments: {', '.join(change.environments)}")
    sentences += [f"Caution: {warning}" for warning in change.warnings]
    return " ".join(f"{sentence.rstrip('.')}." for sentence in sentences)


def _describe_end(change: PlannedChange) -> str:
    if change.ends_at_next_revision:
        return "the next commit, which redeploys the fault unless it has the fix"
    return "git has the fix"


def _filter_url(url: str) -> str:
    return url if url.startswith(("https://", "http://")) else ""
