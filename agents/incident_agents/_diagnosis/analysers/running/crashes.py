"""A container exits because its command cannot run, because of a rollout, or with an application error.

Separate analysers handle OOM kills and liveness probe kills.
"""

import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass, replace

from incident_agents._diagnosis.analysers.running.keys import has_variable
from incident_agents._diagnosis.case import Case, group_by, probe_kills
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import MAX_FACT_LENGTH, Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.node_faults.top_consumers import attribute_to_top_consumer
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms import known_errors
from incident_agents._diagnosis.symptoms.config_edits import was_restarted_for_edit
from incident_agents._diagnosis.symptoms.exit_reason import START_REASONS, ExitReason, exit_reason
from incident_agents._diagnosis.symptoms.left_behind import (
    advise_on_held_lock,
    advise_on_stale_state,
    find_resettable_dir,
)
from incident_agents._diagnosis.symptoms.log_highlights import cite_last_lines, is_uninformative, quote
from incident_agents._diagnosis.symptoms.mounted_over import ShadowingMount, find_shadowing_mount
from incident_agents._diagnosis.symptoms.shared_files import describe_shared_claim
from incident_agents._diagnosis.symptoms.store_errors import CAUSES, RELATIONAL
from incident_agents._diagnosis.symptoms.unseen_mounts import likely_advice
from incident_agents._diagnosis.topology.cluster_dns import cluster_dns
from incident_agents._diagnosis.topology.file_servers import network_share
from incident_agents._diagnosis.topology.nodes import find_system_oom_events
from incident_agents._diagnosis.topology.stores import find_service_backend, find_used_datastores
from incident_agents._diagnosis.workload import Workload, describe_parts
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import list_claims
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.heads import get_level
from incident_commander._facts.logs.levels import Level
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.snapshot import citing
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander._facts.workloads.pod_history import has_lost_readiness
from incident_commander.api.causes import Cause
from incident_commander.api.causes.facts import KNOWN
from incident_commander.api.statement import Citation, CitationKind

QUESTION = Question(
    topic="crashing containers",
    causes={Cause.BAD_COMMAND, Cause.CRASH_AFTER_ROLLOUT, Cause.CRASH_LOOP}
    | {error.cause for error in known_errors.ALL if error.cause is not None},
    needs=Needs(events=True),
)

_CANNOT_START = get_phrases("CommandNotStarted")
_DNS_FAILURE = get_phrases("DNSFailure")
_TERMINATION_EXIT_CODES = (0, 1, 2, 137, 143)
"""Typical exit codes after SIGTERM or SIGKILL."""
_SIGKILL_EXIT_CODE = 137
_CLEAN_EXIT_ADVICE = Remedy(
    explanation="The command exits successfully.", action="Run it in the foreground, or use a Job."
)
_POST_START_ADVICE = (
    "Fix the postStart hook's command, or ignore its failure (|| true). It runs concurrently with the application, "
    "which may not be ready yet."
)
_RESTORED_NOTE = "this revision served before it was restored, so a dependency or its data may have changed"
_TAG_AND_DIGEST = re.compile(r"(:[\w.-]+)?(@sha256:\w+)?$")
_SIGNALS = {132: "SIGILL", 135: "SIGBUS", 139: "SIGSEGV", 159: "SIGSYS"}
"""Signal names by exit code, for Linux on x86 and ARM."""
_MAX_QUOTE_LENGTH = 200
"""Maximum length of the log excerpt in a summary."""


@dataclass(frozen=True, slots=True)
class _Crash:
    pod: Object
    container: pods.Container
    path: str
    reason: str
    message: str
    code: int | None

    @property
    def signal(self) -> str:
        """The name of the fault signal that killed the process, or an empty string."""
        return _SIGNALS.get(self.code or 0, "")


def analyse(case: Case) -> Iterator[Finding]:
    """Yield crash findings. Exhausted node resources are attributed to the pod that consumes them."""
    yield from attribute_to_top_consumer(case, _check_containers(case))


def _check_containers(case: Case) -> Iterator[Finding]:
    """Yield a finding for each crashing container of each workload."""
    candidates = (
        (w, _detect_crash(case, w, pod, container))
        for w, pod in case.unhealthy_pods
        for container in pods.containers(pod)
    )
    crashed = ((workload, crash) for workload, crash in candidates if crash is not None)
    for group in group_by(crashed, lambda pair: (pair[0].ref, pair[1].container.name)).values():
        yield _build_finding(case, group[0][0], [crash for _, crash in group])


def _detect_crash(case: Case, workload: Workload, pod: Object, container: pods.Container) -> _Crash | None:
    """Return the container's crash, or None if it has not crashed or another analyser covers the termination."""
    if container.waiting in ("RunContainerError", "CreateContainerError"):
        path = f"{container.path}.state.waiting"
        return _Crash(pod, container, path, container.waiting, container.waiting_message, None)
    path, state = container.termination() or ("", {})
    code, reason = fields.integer(state, "exitCode"), fields.text(state, "reason")
    looping = container.waiting == "CrashLoopBackOff"
    if reason == "OOMKilled" or (code is None and not looping and not reason):
        return None
    if not looping and (code == 0 or pods.was_lost(state) or not case.fresh(fields.moment(state, "finishedAt"))):
        return None
    if _has_served_since(pod, container, state):
        return None
    if code in _TERMINATION_EXIT_CODES and probe_kills(case, pod, container.name):
        return None
    if code == _SIGKILL_EXIT_CODE and find_system_oom_events(case, fields.text(pod, "spec", "nodeName")):
        return None
    message = fields.text(state, "message")
    # Pasted evidence may contain only a Job's log, without a failed pod for the Job analyser to cite.
    done = fields.condition(workload.object, "Complete").get("status") == "True"
    unfinished_job = case.evidence.pasted and looping and workload.kind == "Job" and not done
    if workload.kind in ("Job", "CronJob") and not unfinished_job and not _cannot_start(code, reason, message):
        return None
    return _Crash(pod, container, path, reason, message, code)


def _has_served_since(pod: Object, container: pods.Container, crash: Object) -> bool:
    """Return True if the container far outlived its crashed run before it became unready, which is another failure."""
    started, finished = fields.moment(crash, "startedAt"), fields.moment(crash, "finishedAt")
    restarted, unready_at = fields.moment(container.status, "state", "running", "startedAt"), readiness_changed_at(pod)
    if not (started and finished and restarted and unready_at and has_lost_readiness(pod, container)):
        return False
    return unready_at - restarted > 3 * (finished - started)


def _explain_missing_files(
    case: Case, workload: Workload, crash: _Crash, error_line: str, changed: Collection[str]
) -> ShadowingMount:
    """Describe swapped images or a volume that hides files. ``changed`` lists what a recent rollout changed."""
    name = crash.container.name
    if "image" in changed and (other := _find_swapped_container(workload, name)):
        return ShadowingMount(
            f"; its image is swapped with that of container {other}",
            Remedy(
                f"Swap the images of containers {name} and {other} in {workload.short_ref} back.",
                target=workload.short_ref,
            ),
        )
    return find_shadowing_mount(case, crash.pod, crash.container, crash.message, error_line, new="volumes" in changed)


def _find_swapped_container(workload: Workload, name: str) -> str:
    """Return the container whose image the newest revision swapped with this one's, or an empty string."""
    new, old = (_image_repositories(revision.template) for revision in workload.revisions[:2])
    swapped = (o for o in new if o != name and new[o] == old.get(name) != old.get(o) == new.get(name))
    return next(swapped, "")


def _image_repositories(template: Object) -> dict[str, str]:
    """Return each container's image without tag or digest."""
    containers = fields.items(template, "spec", "containers")
    return {fields.text(c, "name"): _TAG_AND_DIGEST.sub("", fields.text(c, "image")) for c in containers}


def _has_unhealthy_dependency(case: Case, workload: Workload, pod: Object) -> bool:
    """Return True if the pod logged failed calls to an unhealthy workload, so its crash is only a symptom."""
    for failed_call in case.connection_errors[workload.ref]:
        service = (
            case.service_at(failed_call.address, workload.namespace)
            if failed_call.log.pod == fields.name(pod)
            else None
        )
        backend = find_service_backend(case, service)
        if backend is not None and backend is not workload and case.list_unhealthy_pods(backend):
            return True
    return False


def _cannot_start(code: int | None, reason: str, message: str) -> bool:
    return code in (126, 127) or reason in START_REASONS or bool(_CANNOT_START.search(message))


def _build_finding(case: Case, workload: Workload, crashes: list[_Crash]) -> Finding:
    """Build the finding for a workload's crashes, based on the container with the most restarts."""
    crashes.sort(key=lambda c: (-c.container.restarts, fields.name(c.pod)))
    worst = crashes[0]
    unhealthy = [c.pod for c in crashes]
    name = worst.container.name
    changed = workload.changed(name)
    exit_status = f"exit code {worst.code}" if worst.code is not None else worst.reason or worst.container.waiting
    since_rollout = (
        workload.is_rollout_suspect and workload.only_newest(unhealthy) and not was_restarted_for_edit(workload)
    )
    change_note = f"the newest revision changed {describe_parts(changed)}" if changed and since_rollout else ""
    rollout_note = change_note and f"; {change_note}"

    reason = exit_reason(case, worst.pod, name, _MAX_QUOTE_LENGTH)
    error = reason.error if reason is not None else None
    evidence = _cite_crash(case, worst, reason)
    detail = (
        Summary("", f"{reason.excerpt}{reason.meaning}")
        if reason is not None
        else _describe_silent_exit(worst, evidence[0])
    )
    hook_events = (
        case.events(worst.pod, "FailedPostStartHook") if fields.mapping(worst.container.spec, "lifecycle") else []
    )
    if hook_events:
        detail = Summary("", f"the kubelet kills it because its postStart hook fails{detail}")
        evidence.insert(0, citing.cite_event(hook_events[0]))
    if error is not None and error.of_node and (node := _find_only_affected_node(workload, unhealthy)):
        detail += f"; only on node {node}"
        evidence.append(citing.cite_object(worst.pod, "spec.nodeName"))
    sharing_note, sharing_advice = describe_shared_claim(workload, reason.known_error if reason is not None else None)
    detail += sharing_note
    share = network_share(case, worst.pod) if error is not None and error.single and not sharing_note else ""
    if share:
        detail += f"; its volume is on a network share ({share}), where file locks are unreliable"
        sharing_advice = {
            "remedy": "Move its files to a dedicated volume (block storage, ReadWriteOnce), or use a database server."
        }
    stale_file_advice = (
        advise_on_stale_state(case, workload, worst.pod, worst.container, reason.citation.value)
        if reason is not None
        else ""
    )
    # a probe change cannot explain a logged fatal error
    only_probes = reason is not None and changed == ["probes"]
    should_roll_back = since_rollout and not stale_file_advice and not only_probes and (error is None or error.rollback)
    facts = {"exitCode": str(worst.code) if worst.code is not None else "", "changed": ",".join(changed)}
    if stale_file_advice:
        facts["remedy"] = _join_advice(
            stale_file_advice, reason.advice["remedy"] if reason and error and error.cause else ""
        )
        facts["avoid"] = "a rollback or another restart: the application itself is not at fault"
    elif hook_events:
        facts["remedy"] = _POST_START_ADVICE
    elif reason is None:
        facts |= _silent_exit_advice(worst, roll_back=should_roll_back and workload.served is not None)
    elif should_roll_back and workload.served is not None:
        facts["lasting"] = reason.advice.get("remedy", "")
    else:
        facts |= (
            reason.advice
            | likely_advice(case, worst.pod, reason.known_error)
            | _held_lock_advice(case, workload, worst, reason)
            | sharing_advice
        )

    error_line = reason.citation.value if reason is not None else ""
    missing_files = _explain_missing_files(case, workload, worst, error_line, changed if since_rollout else ())
    detail += missing_files.description
    facts |= missing_files.advice(now=not should_roll_back or workload.served is None)
    if _cannot_start(worst.code, worst.reason, worst.message) or (error and error.cause is Cause.BAD_COMMAND):
        evident = error is not None or worst.reason in START_REASONS or bool(_CANNOT_START.search(worst.message))
        command_changed = since_rollout and {"command", "args", "image"} & set(changed)
        problem = (
            f"container {name} cannot be created"
            if worst.reason == "CreateContainerError"
            else f"the command of container {name} cannot be run"
        )
        return build_workload_finding(
            Cause.BAD_COMMAND,
            workload,
            unhealthy,
            name,
            confidence=estimate(
                Basis.REPORTED if worst.reason in START_REASONS else Basis.OBSERVED if evident else Basis.INTERPRETED,
                timing=command_changed,
            ),
            summary=f"{problem} ({exit_status}){detail}{rollout_note}",
            evidence=evidence,
            facts=facts,
        )
    if should_roll_back:
        history = "true" if workload.served else workload.previous_healthy
        finding = build_workload_finding(
            Cause.CRASH_AFTER_ROLLOUT,
            workload,
            unhealthy,
            name,
            confidence=estimate(
                Basis.OBSERVED,
                history == "true",
                timing=changed and history != "false" and workload.has_untried_rollout,
                alternatives=(not changed or workload.history.is_restored) + 2 * (history == "false"),
                gaps=2 * (history == "unknown"),
            ),
            summary=f"container {name} of the newest revision exits ({exit_status}){detail}",
            evidence=[*evidence[:3], *_cite_rollout(workload, name), *evidence[3:]],
            facts=facts,
        )
        return finding.add_note(change_note).add_note(_describe_previous_revision(workload))
    if any(case.logs(worst.pod, name)):
        folder = (
            find_resettable_dir(workload, worst.pod, worst.container, reason.citation.value)
            if reason is not None
            else ""
        )
        facts["damagedFiles"] = folder or "none"
    cause = _select_cause(case, worst, reason)
    looping = worst.container.waiting == "CrashLoopBackOff" or worst.container.restarts >= 2
    settled = reason is not None and reason.settled and not _has_unhealthy_dependency(case, workload, worst.pod)
    tail = _describe_rollout_history(case, workload) if error is None else ""
    facts |= {
        "key": reason.captured_name if reason is not None else "",
        "resource": error.resource if error is not None else "",
    }
    dns = cluster_dns(case)
    restarts = f", {worst.container.restarts} restarts" if worst.container.restarts else ""
    is_single_exit = case.evidence.pasted and worst.container.termination() and not restarts
    verb = "exited" if is_single_exit and not case.events(worst.pod, "BackOff") else "keeps exiting"
    if cause is Cause.DATABASE_LOCK_CONTENTION:
        facts["dependency"] = _database_name(case, workload)
    finding = build_workload_finding(
        cause,
        workload,
        unhealthy,
        name,
        confidence=estimate(Basis.INTERPRETED, settled, looping, gaps=0 if looping else 2)
        if settled
        else estimate(Basis.CIRCUMSTANTIAL, looping, gaps=not looping),
        summary=f"container {name} {verb} ({exit_status}{restarts})" + detail + tail,
        evidence=evidence,
        facts={fact: value for fact, value in facts.items() if fact in KNOWN[cause]},
        depends_on=[dns.ref]
        if reason is not None and _DNS_FAILURE.match(reason.citation.value) and dns is not None
        else [],
    )
    return replace(finding, settled=settled)


def _held_lock_advice(case: Case, workload: Workload, crash: _Crash, reason: ExitReason) -> dict[str, str]:
    """Return advice that starts with a warning if the lock holder may still be running."""
    caution = advise_on_held_lock(case, workload, crash.pod, reason.citation.value)
    return {"remedy": _join_advice(caution, reason.advice.get("remedy", ""))} if caution else {}


def _join_advice(first: str, second: str) -> str:
    """Join two pieces of advice, dropping the second if the result exceeds the fact length limit."""
    both = f"{first}. {second}".strip()
    return both if len(both) <= MAX_FACT_LENGTH else f"{first}."


def _silent_exit_advice(crash: _Crash, *, roll_back: bool) -> dict[str, str]:
    """Return advice for a container that exited without logging a reason.

    With ``roll_back``, a rollback is the immediate fix and advice about a signal becomes the long-term fix.
    """
    advice = signature.advice if (signature := _match_termination(crash)) is not None else {}
    if roll_back and crash.signal:
        return {"lasting": advice.get("remedy", "")}
    return {"remedy": _clean_exit_advice(crash.container) if crash.code == 0 else "", **advice}


_RUN_LIMIT_FLAG = re.compile(
    r"(?:^|\s)(?:-n|--?(?:num|max)[-_](?:runs?|jobs?|time|requests)|--once|--stop-when-empty)(?:[= ]\d+)?(?=\s|$)"
)
"""Flags that make a worker or scheduler exit after a set amount of work (Airflow, Laravel, Symfony)."""


def _clean_exit_advice(container: pods.Container) -> str:
    """Return advice for exit code 0, naming the run limit flag if the command has one."""
    command_line = " ".join(
        (*fields.get_strings(container.spec, "command"), *fields.get_strings(container.spec, "args"))
    )
    flag = _RUN_LIMIT_FLAG.search(command_line)
    if flag is None:
        return _CLEAN_EXIT_ADVICE
    return Remedy(
        explanation="It is configured to exit after a set amount of work.",
        action=f"Remove {flag[0].strip()} from its arguments.",
    )


def _find_only_affected_node(workload: Workload, unhealthy: list[Object]) -> str:
    """Return the node that hosts all crashing pods while all ready replicas run elsewhere, or an empty string."""
    nodes, others = ({fields.text(pod, "spec", "nodeName") for pod in pods} for pods in (unhealthy, workload.ready))
    return next(iter(nodes)) if len(nodes) == 1 and others and not nodes & others else ""


def _describe_silent_exit(crash: _Crash, first: Citation) -> str:
    if crash.code == 0:
        return Summary("", "its command runs to completion")
    last = (
        Summary(", and last logged", extract_message(first.value, _MAX_QUOTE_LENGTH))
        if first.kind is CitationKind.LOG
        else ""
    )
    if (signature := _match_termination(crash)) is not None:
        detail = Summary(
            "",
            f"{extract_message(signature.match.string, _MAX_QUOTE_LENGTH, preferred=signature.match.re)}"
            f"{signature.meaning}",
        )
        return detail + last if crash.signal else detail
    if (start_error := _CANNOT_START.search(crash.message)) is not None:
        return Summary("", extract_message(crash.message, _MAX_QUOTE_LENGTH, preferred=start_error.re))
    return Summary("", extract_message(crash.message)) if crash.message.strip() else last


def _match_termination(crash: _Crash) -> known_errors.KnownErrorMatch | None:
    """Match the signal or termination message against known errors.

    After a start failure, the message is the runtime's.
    """
    message = f"ended by {crash.signal}" if crash.signal else crash.message
    if not crash.signal and not _cannot_start(crash.code, crash.reason, message):
        return known_errors.match_product_error(message)
    return known_errors.match_known_error(known_errors.prefilter_known_errors(message.lower()), message)


def _select_cause(case: Case, crash: _Crash, reason: ExitReason | None) -> Cause:
    """Return the cause of the known error, or CrashLoop.

    CrashLoop is also used if the reportedly missing variable is set, or if the database or volume analysers cover the
    error.
    """
    error = reason.error if reason is not None else None
    if reason is None or error is None or error.cause is None or (error.everyday and error.cause in CAUSES.values()):
        return Cause.CRASH_LOOP
    if error.cause is Cause.CONFIG_MISSING and has_variable(case, crash.pod, crash.container, reason.captured_name):
        return Cause.CRASH_LOOP
    return Cause.CRASH_LOOP if error.cause is Cause.RESOURCE_LIMIT_REACHED and list_claims(crash.pod) else error.cause


def _database_name(case: Case, workload: Workload) -> str:
    """Return the Service name of the workload's relational database, or a generic description."""
    used = (
        service
        for kind in RELATIONAL
        for service, _ in find_used_datastores(case, workload, kind)
        if service is not None
    )
    return fields.name(next(used, None)) or "its database"


def _describe_previous_revision(workload: Workload) -> str:
    if workload.history.is_restored:
        return _RESTORED_NOTE
    if workload.served is not None and workload.served.number:
        return f"revision {workload.served.number} was healthy"
    descriptions = {"true": "was healthy", "false": "was also unhealthy"}
    return f"the previous revision {descriptions.get(workload.previous_healthy, 'is not known to have been healthy')}"


def _cite_crash(case: Case, crash: _Crash, reason: ExitReason | None) -> list[Citation]:
    """Return citations for the crash. Log lines come first because an exit code alone is not actionable."""
    log_lines = [reason.citation] if reason is not None else []
    if reason is None and crash.code:
        log_lines = [
            last for last in cite_last_lines(case, crash.pod, crash.container.name)[:1] if _is_exit_message(last.value)
        ]
    log_lines += [cited for cited in quote(case, crash.pod, crash.container.name, limit=3) if cited not in log_lines]
    log_lines = log_lines[:3] or cite_last_lines(case, crash.pod, crash.container.name)[:1]
    known = {"reason": crash.reason, "exitCode": crash.code is not None, "message": crash.message}
    paths = [f"{crash.path}.{part}" for part, is_known in known.items() if is_known]
    paths.append(f"{crash.container.path}.restartCount")
    return [*log_lines[:2], *(citing.cite_object(crash.pod, path) for path in paths), *log_lines[2:]]


def _is_exit_message(line: str) -> bool:
    """Return True if the line has no log level. Fatal messages are often printed directly, bypassing the logger."""
    return get_level(line) is Level.UNKNOWN and not is_uninformative(line)


def _cite_rollout(workload: Workload, container: str) -> list[Citation]:
    """Cite what the rollout changed, its time, and the previous revision's ready replicas."""
    newest, previous = (revision.source for revision in workload.revisions[:2])
    cited_fields = [*workload.differences(container)[:4], (newest, "metadata.creationTimestamp")]
    if fields.integer(previous, "status", "readyReplicas") is not None:
        cited_fields.append((previous, "status.readyReplicas"))
    return [citing.cite_object(source, path) for source, path in cited_fields]


def _describe_rollout_history(case: Case, workload: Workload) -> str:
    """Explain why no rollout is suspected. Pasted evidence may have no history to show that."""
    if workload.recent_rollout and workload.history.is_restored:
        return f"; {_RESTORED_NOTE}"
    return "" if case.evidence.pasted and workload.rollout_age is None else "; no rollout explains it"
