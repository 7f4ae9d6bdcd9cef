"""The reference of the built-in thresholds and limits.

Every value is read from the constant that the product uses, even a private one, so a change to the code changes the
page. To add a topic, write a function that returns a ``Section`` and list it in ``_SECTIONS``.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import timedelta

from generators.reference.markdown import cell
from incident_agents._diagnosis import confidence
from incident_agents._diagnosis.failure import measured
from incident_agents._diagnosis.localise import ranking
from incident_agents._diagnosis.symptoms import health
from incident_agents._investigation import assessment, loop, prompt
from incident_agents._investigation import scope as investigation_scope
from incident_agents._investigation.tools import logs as log_tools
from incident_agents._investigation.tools import tool
from incident_agents._voters import run_recorder
from incident_commander._adapters.prometheus import alert_polling, alertmanager_api
from incident_commander._facts.bundles import parsing
from incident_commander._facts.bundles.dump import sources
from incident_commander._facts.changes import edited, edits, helm_upgrade
from incident_commander._facts.collect import first_logs, remote_callers, scope
from incident_commander._facts.collect.release_growth import load
from incident_commander._facts.forecasting import catalogue, comparison, history, revision_growth, runway
from incident_commander._facts.intake import cascade, correlate, draft, polling, predictions
from incident_commander._facts.logs import course
from incident_commander._facts.metrics.requests import rejections
from incident_commander._facts.metrics.requests.sources import RequestSignal
from incident_commander._facts.metrics.service import comparison as service_comparison
from incident_commander._facts.metrics.service import statistics as service_statistics
from incident_commander._facts.promql import queries
from incident_commander._facts.redaction import generated
from incident_commander._facts.releases import degradation, gather, judge, passing, paths, release, statistics
from incident_commander._facts.releases.comparison import _MIN_BASELINE_PROBES
from incident_commander._facts.workloads import dependents
from incident_commander._facts.workloads.health import crashing
from incident_commander._fixes.actions import edits as reverted_edits
from incident_commander._fixes.guards import release_grace
from incident_commander._fixes.journal import job_log, journal, revision_log, revision_recorder, store, watched
from incident_commander._fixes.planning import prevention, stuck_pods
from incident_commander._fixes.planning.fix_proposals import restores
from incident_commander._fixes.verification import runway as runway_check
from incident_commander._fixes.verification.credit import capacity
from incident_commander._fixes.verification.outage import assess
from incident_commander._fixes.verification.service import harm, served
from incident_commander._processes.console import mcp
from incident_commander._processes.coordinator import late_detection, problem, problem_monitor
from incident_commander._processes.coordinator.approval import withdrawal
from incident_commander._processes.coordinator.fix_proposals import backends
from incident_commander._processes.coordinator.fix_proposals import limits as proposal_limits
from incident_commander._processes.coordinator.paging import unconfirmed
from incident_commander._processes.coordinator.phases import gitops
from incident_commander._processes.coordinator.relations import (
    failure,
    intent,
    links,
    peers,
    roots,
    usual_rate,
    workloads,
)
from incident_commander._processes.gateway.alerts import directory, poller
from incident_commander._processes.notifier import backoff, shared_pages
from incident_commander._processes.runtime import journaling
from incident_commander._processes.scanner.detection import (
    detector,
    recurrences,
    release_watch,
    rollbacks,
    starts,
    symptoms,
)
from incident_commander._processes.scanner.detection.changes import watch
from incident_commander._reporting.change_queries import responder
from incident_commander._reporting.llm import (
    allowance,
    classification,
    explanation,
    hypotheses,
    knowledge,
    models,
    summary,
    translation,
)
from incident_commander._reporting.llm.comparison import COMPARE
from incident_commander._reporting.scorecard import tally
from incident_commander.api import effect, investigation, start

_PAGE = """\
# Thresholds and limits

<!-- Made by `make generate` from the constants that generators/reference/thresholds.py names; change those. -->

These values are built in, and you cannot set them unless a row names an option. The page that each section links to
explains the rule. The [page table](page-table.md#when-the-deadline-falls) has the deadlines for paging.

{sections}"""


@dataclass(frozen=True, slots=True)
class Section:
    """One topic: a heading, an introduction and a table."""

    title: str
    introduction: str
    rows: Sequence[Sequence[object]]
    columns: Sequence[str] = ("Threshold", "Value")

    def render(self) -> str:
        """Return the section as Markdown."""
        header, *rows = (f"| {' | '.join(map(_format_value, row))} |" for row in (self.columns, *self.rows))
        lines = (f"## {self.title}", "", self.introduction, "", header, "|---" * len(self.columns) + "|", *rows)
        return "\n".join(lines) + "\n"


def _format_value(value: object) -> str:
    """Format a duration or a count. Anything else must already have its unit."""
    if isinstance(value, timedelta):
        return _duration(value)
    return f"{value:,}" if isinstance(value, int) else cell(str(value))


def _duration(value: timedelta | float) -> str:
    """Format a time or a number of seconds in the largest unit that divides it."""
    seconds = value.total_seconds() if isinstance(value, timedelta) else value
    for unit, length in (("day", 86400), ("hour", 3600), ("minute", 60)):
        if seconds % length == 0:
            return f"{seconds / length:g} {unit}{'' if seconds == length else 's'}"
    return f"{seconds:g} s"


def _percent(ratio: float) -> str:
    return f"{100 * ratio:g} %"


def _size(size_bytes: int) -> str:
    unit, length = next((unit, 1024**n) for unit, n in (("GiB", 3), ("MiB", 2), ("KiB", 1)) if size_bytes >= 1024**n)
    return f"{size_bytes / length:g} {unit}"


def _describe_alerts() -> Section:
    burst, per_minute = poller._BACKLOG_BURST, 60 * poller._BACKLOG_PER_SECOND
    return Section(
        "Alerts",
        "See [Alert handling](alerts.md). The limits on rates apply to each gateway replica.",
        [
            ("Interval between polls", _duration(poller.POLL_SECONDS)),
            ("Polled addresses of Alertmanager", alert_polling._MAX_ADDRESSES),
            ("Size of Alertmanager's response", _size(alertmanager_api.MAX_RESPONSE_BYTES)),
            ("Polled alerts", polling.MAX_TRACKED_ALERTS),
            ("A polled alert is stored after", polling.GROUP_WAIT),
            ("An alert that Alertmanager dropped resolves after", polling.RESOLVE_WAIT),
            ("An alert that expired or was lost resolves after", polling.EXPIRY_WAIT),
            ("Nothing resolves after an Alertmanager replica starts, for", polling.RESTART_WAIT),
            (
                f"Incidents for polled alerts that are older than {_duration(poller._BACKLOG_AGE)}",
                f"{burst}, then {per_minute:g} a minute",
            ),
            ("Workloads, Services and routes in the cluster's index", directory.MAX_INDEXED_OBJECTS),
            ("The index is cached for", _duration(directory._INDEX_TTL_SECONDS)),
            (
                "Lookups of pod addresses",
                f"{directory._POD_LOOKUP_BURST}, then {60 * directory._POD_LOOKUPS_PER_SECOND:g} a minute",
            ),
            ("An alert is a recurrence if it returns within", correlate.RECURRENCE_WINDOW),
            ("Alerts that one Incident stores", draft.ALERTS_LIMIT),
        ],
    )


def _describe_detector() -> Section:
    return Section(
        "Detector",
        "See [Detector](detection.md).",
        [
            ("A revision is new for", symptoms._MAX_RELEASE_AGE),
            ("Exits that make a crash loop", symptoms._MIN_EXITS),
            ("Short hold before an alert", symptoms.RETRY_HOLD),
            ("Long hold before an alert, for failures that often pass", symptoms.TRANSIENT_HOLD),
            ("Longest wait for a dependency that is starting or down", symptoms._MAX_DEPENDENCY_WAIT),
            ("Lost capacity is left to Helm or a canary controller without an alert for", detector._ROLLBACK_HOLD),
            ("Margin after Helm's timeout", rollbacks._ROLLBACK_DELAY),
            ("Longest wait for a pending Helm release, unless Helm's timeout is longer", rollbacks._MAX_PENDING),
            ("Margin after a canary's progress deadline", rollbacks._CANARY_INTERVAL + rollbacks._ROLLBACK_DELAY),
            ("Flagger's assumed progress deadline", _duration(rollbacks._DEFAULT_PROGRESS_DEADLINE_SECONDS)),
            ("A failure that healed by itself delays later alerts if it lasted at most", recurrences.MAX_LENGTH),
            ("Such a failure delays alerts for the next", recurrences._MAX_RECORD_AGE),
            ("A later failure is reported once it is longer by", _percent(recurrences.MAX_LENGTH_RATIO - 1)),
            ("A later failure is reported immediately if it is worse by", _percent(recurrences._MAX_LEVEL_RATIO - 1)),
            ("Longest delay of such an alert", recurrences._MAX_DELAY),
        ],
    )


def _describe_stalled_starts() -> Section:
    return Section(
        "Stalled starts",
        "See [Stalled starts](detection.md#stalled-starts). The Incident's waits begin with the alert, so a silent"
        f" start gets at least {_duration(start.SILENT_START_GRACE)} in total.",
        [
            (
                "A start has stalled after",
                f"{starts._STALL_FACTOR} times the usual start, and at least {_duration(starts._MIN_STALL)}",
            ),
            ("Longest time that a Job or another starting pod delays the alert", start.SILENT_START_GRACE),
            ("Interval between diagnoses", _duration(unconfirmed._DIAGNOSIS_INTERVAL_SECONDS)),
            *((f"Longest wait in the state `{state}`", wait) for state, wait in unconfirmed._GRACES.items()),
        ],
    )


def _describe_releases() -> Section:
    errors, latency = (service_statistics._MIN_INCREASE[s] for s in (RequestSignal.ERRORS, RequestSignal.LATENCY))
    factor, sustained = service_statistics._MIN_FACTOR, _duration(degradation.SUSTAINED_SECONDS)
    return Section(
        "Release analysis",
        "See [Release analysis](release-analysis.md).",
        [
            (
                "Baseline",
                f"The worse of the {_duration(release.BASELINE)}"
                f" and the {_duration(statistics.RECENT_SECONDS)} before the change",
            ),
            ("Minimum effect on errors", f"{factor:g} times the odds, and {_percent(errors)} more of the requests"),
            ("Minimum effect on latency", f"{factor:g} times the mean, and {1000 * latency:g} ms more"),
            ("A degradation is never a burst once it has lasted", sustained),
            ("A service is quiet if its usual error ratio is at most", _percent(degradation._MAX_QUIET_ERROR_RATIO)),
            ("Requests that `Good` needs before the change, and again after it", statistics.MIN_REQUESTS),
            ("Earliest `Good`, from the end of the rollout", passing.MIN_OBSERVATION),
            (
                "Requests that may fail unnoticed in a `Good` release, beyond the minimum effect",
                _percent(passing.MAX_UNNOTICED_ERROR_RATIO),
            ),
            ("Latest verdict, from the end of the rollout", judge._MAX_OBSERVATION),
            ("Latest verdict, from its start", release.MAX_ANALYSIS),
            ("A restarted detector resumes the changes of the last", release_watch.WINDOW),
            ("Client errors among the responses, for `RequestsRejected`", _percent(rejections.MIN_REJECTED_RATIO)),
            ("Judged callers", gather._MAX_CALLERS),
            ("Results that a probe needs from before the change", _MIN_BASELINE_PROBES),
            (
                "Outage of a probe",
                f"{degradation._MIN_FAILED_PROBES} failures that span {_duration(degradation._PROBE_OUTAGE_SECONDS)}",
            ),
            (
                "Minimum errors at a caller or probe",
                f"{_percent(degradation._MIN_INDIRECT_ERROR_RATIO)} for {_duration(degradation._MIN_INDIRECT_SECONDS)}",
            ),
            (
                "Minimum latency at a caller or probe",
                f"{degradation._MIN_INDIRECT_SLOWDOWN} times the mean for {sustained}",
            ),
            (
                "Minimum errors for the doubt `LateOnset`",
                f"{_percent(degradation._MIN_LATE_ERROR_RATIO)} for {_duration(degradation._MIN_LATE_SECONDS)}",
            ),
            ("Longest wait for the doubt `WarmUp`", unconfirmed._MAX_WARM_UP),
            ("An alert with a doubt resolves at the latest after", release_watch._MAX_DOUBTFUL_AGE),
            ("Any other regression's alert resolves at the latest after", release_watch._MAX_ALERT_AGE),
        ],
    )


def _describe_change_analysis() -> Section:
    return Section(
        "Change analysis",
        "See [Change analysis](release-analysis.md#change-analysis). The thresholds for callers apply too.",
        [
            ("Hold after a change", paths.HOLD),
            ("Hold after a rollout", paths._ROLLOUT_HOLD),
            ("Latest onset after the start of a Job", paths._MAX_ONSET_DELAY),
            ("Minimum errors, except in an outage", f"{degradation._MIN_PATH_ERROR_FACTOR} times the usual ratio"),
            ("Judged callers of each workload on the path", paths._MAX_CALLERS),
            ("The namespace is screened after a deployment for", watch._SCREENING_TIME),
            ("Services that are judged in each poll", watch.MAX_ANALYSES_PER_LOOK),
        ],
    )


def _describe_forecasts() -> Section:
    rules = {resource.name: resource.restart for resource in catalogue.load_catalogue() if resource.restart}
    return Section(
        "Forecasts and prevention",
        "See [Forecasts](forecasting.md).",
        [
            ("Samples that a forecast needs", history.MIN_SAMPLES),
            (
                "A first rise becomes a Warning when the time left is",
                f"{_duration(comparison._SECONDS_TO_ACT)},"
                f" or {_percent(comparison._AGE_SHARE_TO_ACT)} of the container's age if that is longer",
            ),
            ("Open predictions in a namespace", predictions.MAX_OPEN_PER_NAMESPACE),
            ("Predictions that notify in a namespace in a day", predictions.MAX_NOTIFIED_PER_DAY),
            *(
                (
                    f"Restart for `{name}`",
                    f"Above {_percent(rule.usage_ratio)} of the limit,"
                    f" or with approval when {_duration(rule.lead_seconds)} are left",
                )
                for name, rule in rules.items()
            ),
            (
                "Restart for `memory` after an OOM kill",
                f"Above {_percent(prevention._MIN_RESTART_USAGE_RATIO_AFTER_OOM)} of the limit",
            ),
            ("Sizes of a volume's expansion", ", ".join(f"{step} %" for step in prevention._EXPANSION_PERCENTS)),
            ("An expansion should last", _duration(prevention._VOLUME_RUNWAY_SECONDS)),
            ("Assumed cooldown between resizes", _duration(runway.RESIZE_COOLDOWN_SECONDS)),
            ("Largest increase of `maxReplicas`", _percent(prevention._MAX_HPA_GROWTH - 1)),
            ("Age from which a container is compared between releases", _duration(revision_growth.MIN_AGE_SECONDS)),
            ("A container is flat up to", f"{_percent(revision_growth._MAX_FLAT_SHARE)} of the new revision's growth"),
            ("The loads of two releases are similar up to a factor of", f"{load._MAX_RATIO:g}"),
            ("Gain in headroom and time left that `Prevented` needs", _percent(runway_check._MIN_GAIN - 1)),
            ("Shortest verification", _duration(prevention._MIN_WINDOW_SECONDS)),
        ],
    )


def _describe_diagnosis() -> Section:
    errors, latency = measured._MIN_RISE["failing"], measured._MIN_RISE["slow"] / 1000
    return Section(
        "Diagnosis",
        "See [Diagnosis engine](diagnosis.md).",
        [
            ("A container's exit is a symptom for", health._STABLE_PERIOD),
            ("Highest error ratio that can be usual", _percent(course.MAX_USUAL_ERROR_RATIO)),
            ("Rise in failed requests that rules out `Healthy`", f"{_percent(errors)} of all requests"),
            ("Rise in latency that rules out `Healthy`", _duration(latency)),
            (
                "Growth of a backlog that rules out `Healthy`",
                f"{measured._MIN_GROWTH_MESSAGES} messages over at least {_duration(measured._MIN_GROWTH_SECONDS)}",
            ),
            ("Earliest onset before the alert that can be localised", _duration(max(ranking._ALERT_DELAYS_SECONDS))),
            *(
                (f"Starting confidence for {basis.name.lower()} evidence", int(confidence.estimate(basis)))
                for basis in confidence.Basis
            ),
        ],
    )


def _describe_evidence() -> Section:
    limits = (scope.DEFAULT_LIMITS, scope.ON_DEMAND_LIMITS, scope.CAPTURE_LIMITS)
    readers: dict[str, Callable[[scope.Limits], object]] = {
        "Time": lambda limit: _duration(limit.seconds),
        "Lines from the end of each log": lambda limit: limit.log_lines,
        "Size of those lines": lambda limit: _size(limit.log_bytes),
        "Unhealthy pods of the target whose logs are read": lambda limit: limit.unhealthy_pods,
        "Other unhealthy pods, and likewise healthy dependencies": lambda limit: limit.other_pods,
        "Healthy pods, if the target has no unhealthy one": lambda limit: limit.healthy_pods,
        "Services whose traces are read": lambda limit: limit.trace_services,
        "Traces for each service and time window": lambda limit: limit.traces,
        "Time for traces and for logs from before the onset": lambda limit: _duration(limit.baseline_seconds),
    }
    return Section(
        "Evidence",
        "These limits apply to one read of the [evidence](evidence.md) from a live cluster.",
        [(name, *map(read, limits)) for name, read in readers.items()],
        ("Limit", "The operator", "`diagnose`", "`bundle`"),
    )


def _describe_first_logs() -> Section:
    return Section(
        "Logs of new images",
        "See [Logs of a new image](evidence.md#logs-of-a-new-image) and"
        " [of a crash loop](evidence.md#logs-of-a-crash-loop). Each agent replica follows releases by itself.",
        [
            ("Logs that a diagnosis reads from their start", scope.DEFAULT_LIMITS.first_logs),
            ("Size that is read of each", _size(scope.DEFAULT_LIMITS.first_log_bytes)),
            ("Age of the target's release", first_logs._MAX_TARGET_RELEASE_AGE),
            ("Age of another release in the namespace", first_logs._MAX_RELEASE_AGE),
            ("Shortest interval between lists of Pending pods", _duration(run_recorder.DISCOVERY_SECONDS)),
            ("Followed releases", run_recorder._MAX_RELEASES),
            ("Age of a release at which following can begin", run_recorder._MAX_IMAGE_AGE),
            ("Followed pods of a release", run_recorder._MAX_PODS_PER_RELEASE),
            (
                "Interval between polls of those pods",
                f"{_duration(run_recorder._MIN_POLL_SECONDS)} to {_duration(run_recorder._MAX_POLL_SECONDS)}",
            ),
            (
                "Following ends after",
                f"{_duration(run_recorder._MAX_QUIET_TIME)} without a start or an exit,"
                f" or {_duration(run_recorder._MAX_FOLLOWED_TIME)}",
            ),
            ("Containers with a record", run_recorder._MAX_RECORDS),
        ],
        ("Limit", "Value"),
    )


def _describe_dumps() -> Section:
    limits, refused, skipped = sources.DumpLimits(), "The dump is refused", "The document is skipped"
    return Section(
        "Cluster dumps",
        "See [Cluster dumps](formats.md#cluster-dumps).",
        [
            ("Entries", limits.entries, refused),
            ("Unpacked size of an archive or pipe", _size(limits.unpacked_bytes), refused),
            ("Ratio of the unpacked to the packed size", limits.expansion, refused),
            ("Size of a document", _size(limits.document_bytes), skipped),
            ("Values in a document", parsing.MAX_VALUES, skipped),
            ("Values in all documents", limits.values, skipped),
            (
                "Path",
                f"{sources._MAX_PATH_LENGTH:,} characters and {sources._MAX_PATH_DEPTH} levels",
                "The entry is skipped",
            ),
            ("Logs of all healthy pods", _size(limits.healthy_log_bytes), "Only their ends are read"),
        ],
        ("Limit", "Value", "When exceeded"),
    )


def _describe_relations() -> Section:
    return Section(
        "Related Incidents",
        "See [Cascades and common causes](cascades.md).",
        [
            (
                "Start of a dependency's Incident that can be a root",
                f"From {_duration(cascade.MAX_CAUSE_LEAD)} before to {_duration(cascade.MAX_CAUSE_LAG)} after",
            ),
            ("A weak suspicion links Incidents that began within", roots._MAX_LEAD_GAP),
            ("A waiting Incident is diagnosed again after", roots.MAX_ROOT_WAIT),
            ("A dependency remains a root after its escalation for", roots.MAX_ROOT_WAIT),
            ("An unhealthy workload waits after a shared fix for", links.MAX_UNHEALTHY_WAIT),
            ("A healthy workload whose alert still fires waits after a shared fix for", links._MAX_WAIT),
            ('Incidents can be "probably related" if they began within', intent.MAX_RELATED_GAP),
            ("Peers begin to fail within", peers.MAX_ONSET_DIFFERENCE),
            ("Longest wait for a peer's failure or alert", _duration(peers.CORRELATION_SECONDS)),
            ("Outages in the last hour that make a cluster busy", usual_rate._MIN_OUTAGES),
            (
                "Peers that a busy cluster can attribute to chance",
                f"{usual_rate._MAX_PEERS}, or {usual_rate._MAX_ALIKE} that fail alike",
            ),
            ("Checked workloads without a ready pod", workloads._MAX_POD_LISTS),
            ("Workloads of other namespaces whose requests are measured", workloads._MAX_MEASURED),
            ("A group's member may recover later than its first Incident by", failure.RECOVERY_GRACE),
        ],
    )


def _describe_paging() -> Section:
    return Section(
        "Paging",
        "See [Routing and paging](paging.md).",
        [
            ("An ended failure pages if an alert still fires after", withdrawal.MAX_ALERT_WAIT),
            ("A new failure can share or update a page within", correlate.MAX_ALERT_SPREAD),
            ("A shared page notifies again if another Incident outlasts a recovery by", shared_pages.RECOVERY_GRACE),
            ("A recovery resolves a page after", problem.FLAP_RECOVERY_TIME),
            ("A recovery with a new revision, or a deletion, resolves it after", problem.MIN_RECOVERY_TIME),
            ("Requests that are still worse after a fix keep a page open for at most", problem_monitor.SLOW_POLL_AFTER),
            ("A pending alert keeps a page open for at most", correlate.MAX_ALERT_SPREAD),
            ("Silences lapse if Alertmanager is unreachable for", problem_monitor.ALERTMANAGER_GRACE_PERIOD),
            ("Failed deliveries before the fallback is used", backoff.FAILURE_THRESHOLD),
            ("A failed delivery is retried for", backoff.MAX_MESSAGE_AGE),
        ],
    )


def _describe_rollbacks() -> Section:
    return Section(
        "Rollbacks",
        "See [Rollback rules](rollbacks.md).",
        [
            ("Extra time for a rollout that resumes within `releaseGraceSeconds`", release_grace._RECOVERY_TIME),
            ("Shortest time that a pod gets to start before an eviction or restart", release_grace._MIN_STARTUP_TIME),
            (
                "Time that it gets if its peers were slow too",
                f"{release_grace._STARTUP_FACTOR} times the fastest start,"
                f" up to {_duration(release_grace._MAX_STARTUP_TIME)}",
            ),
            ("Recorded pod templates of a workload", revision_log.MAX_TEMPLATES),
            ("A revision has served once all replicas were ready for", revision_recorder.MIN_SERVING_TIME),
            ("Healthy run that makes an onset `AfterLongRun`", _duration(queries.SERVED_SECONDS)),
            ("Checked callers in other namespaces", remote_callers._MAX_CALLERS),
            ("Age of an edit that can be reverted", reverted_edits.MAX_EDIT_AGE),
            ("An earlier value can be restored if it was in place for", reverted_edits.MIN_STABLE_DURATION),
            ("Failing pods that a plan deletes", stuck_pods.MAX_REPLACED_PODS),
        ],
    )


def _describe_verification() -> Section:
    factor = service_statistics._MIN_FACTOR
    return Section(
        "Verification",
        "See [Verification checks](verification.md).",
        [
            ("New pods that crash or cannot start end the window after", crashing.FAILURE_GRACE_PERIOD),
            ("New pods that are all unready or unschedulable end it after", crashing._MAX_STALL),
            ("Extension for missing data or fading harm", assess.INCONCLUSIVE_GRACE_PERIOD),
            ("Extension for a queue exporter that reports late", assess._MAX_METRICS_DELAY),
            (
                "Harm from errors",
                f"{factor:g} times the odds,"
                f" and {_percent(service_comparison.MIN_ERROR_INCREASE)} more of the requests",
            ),
            (
                "Harm from latency",
                f"{factor:g} times the mean, and {service_comparison.MIN_SLOWDOWN_MILLISECONDS} ms more",
            ),
            ("Errors are lasting harm once they outlast the rollout and `settleSeconds` by", harm._MAX_DIP),
            ("Latency is lasting harm once it outlasts them by", harm._MAX_WARM_UP),
            ("Error ratio above which no fix passes", _percent(served._MAX_USUAL_ERROR_RATIO)),
            ("Measured callers", effect.MAX_MEASURED_CALLERS),
            ("Time that a pod may take to start, without a peer or a slower probe", capacity._MAX_START),
        ],
    )


def _describe_proposed_fixes() -> Section:
    return Section(
        "Proposed fixes",
        "See [Rules for proposed fixes](proposed-fixes.md).",
        [
            ("Fixes of one author in a namespace in an hour", proposal_limits.MAX_PER_HOUR),
            ("Fixes of one author for an Incident", proposal_limits.MAX_PER_INCIDENT),
            ("Queued fixes of one author for an Incident", proposal_limits.MAX_QUEUED),
            ("Longest wait for a busy Incident", timedelta(minutes=proposal_limits.MAX_WAIT_MINUTES)),
            ("Head start of a Runbook's plan that has returned or is held", proposal_limits._MIN_APPROVAL_TIME),
            ("Shortest wait for a pull request's merge", _duration(gitops._MIN_REVIEW_SECONDS)),
            ("Any field can be reverted if its change precedes the first alert by at most", restores._MAX_CHANGE_AGE),
            ("Measured backends of a proxy", backends._MAX_BACKENDS),
            ("A finished FixProposal is deleted after", proposal_limits._RETENTION),
            ("One that reached no Incident is deleted after", proposal_limits._RATE_WINDOW),
        ],
        ("Limit", "Value"),
    )


def _describe_journal() -> Section:
    return Section(
        "Change journal",
        "See [Change journal](changes.md). The limits apply to each of the two journals.",
        [
            ("Storage", f"{_size(watched.PARTS * store.PART_BYTES)} in {watched.PARTS} ConfigMaps"),
            ("Objects", journal.MAX_OBJECTS),
            ("Size of an object whose content is recorded", _size(journal.MAX_CONTENT_BYTES)),
            ("Edits of one object in an hour, and likewise scalings", journal.MAX_CHANGES_PER_HOUR),
            (
                "Write latency",
                f"{_duration(journaling.WRITE_DELAY)}, or up to {_duration(journaling.SUSTAINED_WRITE_INTERVAL)}"
                f" after a burst of {journaling.WRITE_BURST} writes",
            ),
            ("Versions that are buffered while writes fail", journal.MAX_PENDING_VERSIONS),
            ("Longest backoff after an API server error", _duration(journaling._BACKOFF.cap)),
            ("Longest backoff for a kind that was never readable", _duration(journaling._SLOW_BACKOFF.cap)),
            ("Versions in the response to a ChangeQuery", responder._MAX_VERSIONS),
            ("A ChangeQuery is deleted after", responder.QUERY_LIFETIME),
            ("Records of Jobs", f"{job_log._MAX_RUNS} in a namespace, and {_size(job_log.MAX_STORED_BYTES)} in total"),
            ("A Job's record is retained for", job_log.RETENTION),
            ("A deletion and a creation are one operation within", edited.MAX_REPLACEMENT_DELAY),
            ("A mounted ConfigMap or Secret is refreshed within", edits._MAX_VOLUME_REFRESH),
            ("Longest pause in a change set of Helm, Argo CD or Flux", helm_upgrade.MAX_UPGRADE_DURATION),
            ("Longest pause in a change set of another client", dependents.MAX_APPLY_GAP),
        ],
        ("Limit", "Value"),
    )


def _describe_scorecard() -> Section:
    return Section(
        "Scorecard",
        "See the [criteria for Auto](scorecard.md#criteria-for-auto) and the [switches](scorecard.md#switches).",
        [
            ("Lower end of the agreement's interval", f"At least {_percent(tally._MIN_AGREEMENT)}"),
            ("Days with an agreement", f"At least {tally._MIN_DAYS}"),
            ("Unknown results", f"At most {_percent(tally._MAX_UNKNOWN_RATIO)}"),
            ("The first alert about a failed release is late after", late_detection._DETECTION.min_delay),
            ("The first alert about a regression is late after", late_detection._RELEASE_ANALYSIS.min_delay),
        ],
    )


def _describe_redaction() -> Section:
    return Section(
        "Redaction",
        "A [random value](secrets.md#secrets-without-a-sensitive-name) is redacted from these lengths.",
        [
            ("Its name suggests key material", generated._MIN_NAMED_LENGTH),
            ("It has mixed case", generated._MIN_MIXED_CASE_LENGTH),
            ("It has one case", generated._MIN_SINGLE_CASE_LENGTH),
        ],
        ("Value", "Characters"),
    )


def _describe_investigations() -> Section:
    budget = allowance.MAX_ALLOWANCE
    return Section(
        "Investigations",
        "See [Investigation checks and limits](investigation.md) and [Assistant tools](assistant-tools.md).",
        [
            ("Tool calls that read", investigation.MAX_STEPS),
            ("Further calls for a fix", investigation.MAX_FIX_STEPS),
            ("Time, unless you set `investigator.timeoutSeconds`", _duration(loop.TIMEOUT_SECONDS)),
            (
                "Budget",
                f"{_percent(float(allowance.ALLOWANCE_RATIO))} of the tightest spending limit,"
                f" and at most ${budget.dollars} and {budget.tokens:,} tokens",
            ),
            ("History before the Incident, or else before the question", investigation_scope.LOOKBACK),
            ("An error supports a cause if it was last seen before the onset by at most", assessment._MAX_ERROR_LEAD),
            (
                "A change supports a cause",
                f"From {_duration(assessment._MAX_CHANGE_LEAD)} before an onset"
                f" to {_duration(assessment._MAX_CHANGE_LAG)} after",
            ),
            ("Logs that one call reads", log_tools._MAX_LOGS),
            ("Result of an investigation tool", f"About {tool.MAX_RESULT_BYTES / 1000:g} kB"),
            ("Result of any other MCP tool", f"{mcp.MAX_RESULT_BYTES / 1000:g} kB"),
        ],
        ("Limit", "Value"),
    )


def _describe_model_requests() -> Section:
    tasks = (
        explanation.EXPLAIN,
        prompt.INVESTIGATE,
        hypotheses.SUPPOSE,
        knowledge.GUIDANCE.task,
        knowledge.RECALL.task,
        classification.CLASSIFY,
        summary.SUMMARIZE,
        translation.TRANSLATE,
        COMPARE,
    )
    return Section(
        "Model requests",
        "See [Routing and budgets](model-providers.md#routing-and-budgets).",
        [
            ("Models that are tried for one request", models.MAX_MODELS_TRIED),
            ("Retries after rate limits and server errors", len(models._RETRY_DELAYS_SECONDS)),
            *((f"Timeout for `{task.name}`", _duration(task.seconds)) for task in tasks),
        ],
        ("Limit", "Value"),
    )


_SECTIONS: Sequence[Callable[[], Section]] = (
    _describe_alerts,
    _describe_detector,
    _describe_stalled_starts,
    _describe_releases,
    _describe_change_analysis,
    _describe_forecasts,
    _describe_diagnosis,
    _describe_evidence,
    _describe_first_logs,
    _describe_dumps,
    _describe_relations,
    _describe_paging,
    _describe_rollbacks,
    _describe_verification,
    _describe_proposed_fixes,
    _describe_journal,
    _describe_scorecard,
    _describe_redaction,
    _describe_investigations,
    _describe_model_requests,
)


def page() -> str:
    """Render the page."""
    return _PAGE.format(sections="\n".join(describe().render() for describe in _SECTIONS))
