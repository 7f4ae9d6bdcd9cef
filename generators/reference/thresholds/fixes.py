"""The thresholds of paging, fixes and their records."""

from datetime import timedelta

from generators.reference.thresholds.section import Section, duration, percent, size
from incident_commander._facts.changes import edited, edits, helm_upgrade
from incident_commander._facts.collect import remote_callers
from incident_commander._facts.intake import correlate
from incident_commander._facts.metrics.service import comparison as service_comparison
from incident_commander._facts.metrics.service import statistics as service_statistics
from incident_commander._facts.promql import queries
from incident_commander._facts.workloads import dependents
from incident_commander._facts.workloads.health import crashing
from incident_commander._fixes.actions import edits as reverted_edits
from incident_commander._fixes.guards import release_grace
from incident_commander._fixes.journal import job_log, journal, revision_log, revision_recorder, store, watched
from incident_commander._fixes.planning import stuck_pods
from incident_commander._fixes.planning.fix_proposals import restores
from incident_commander._fixes.verification.credit import capacity
from incident_commander._fixes.verification.outage import assess
from incident_commander._fixes.verification.service import harm, served
from incident_commander._processes.coordinator import problem, problem_monitor
from incident_commander._processes.coordinator.approval import withdrawal
from incident_commander._processes.coordinator.fix_proposals import backends
from incident_commander._processes.coordinator.fix_proposals import limits as proposal_limits
from incident_commander._processes.coordinator.phases import gitops
from incident_commander._processes.notifier import backoff, shared_pages
from incident_commander._processes.runtime import journaling
from incident_commander._reporting.change_queries import responder
from incident_commander._reporting.scorecard import tally
from incident_commander.api import effect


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
                f" up to {duration(release_grace._MAX_STARTUP_TIME)}",
            ),
            ("Recorded pod templates of a workload", revision_log.MAX_TEMPLATES),
            ("A revision has served once all replicas were ready for", revision_recorder.MIN_SERVING_TIME),
            ("Healthy run that makes an onset `AfterLongRun`", duration(queries.SERVED_SECONDS)),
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
                f"{factor:g} times the odds, and {percent(service_comparison.MIN_ERROR_INCREASE)} more of the requests",
            ),
            (
                "Harm from latency",
                f"{factor:g} times the mean, and {service_comparison.MIN_SLOWDOWN_MILLISECONDS} ms more",
            ),
            ("Errors are lasting harm once they outlast the rollout and `settleSeconds` by", harm._MAX_DIP),
            ("Latency is lasting harm once it outlasts them by", harm._MAX_WARM_UP),
            ("Error ratio above which no fix passes", percent(served._MAX_USUAL_ERROR_RATIO)),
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
            ("Shortest wait for a pull request's merge", duration(gitops._MIN_REVIEW_SECONDS)),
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
            ("Storage", f"{size(watched.PARTS * store.PART_BYTES)} in {watched.PARTS} ConfigMaps"),
            ("Objects", journal.MAX_OBJECTS),
            ("Size of an object whose content is recorded", size(journal.MAX_CONTENT_BYTES)),
            ("Edits of one object in an hour, and likewise scalings", journal.MAX_CHANGES_PER_HOUR),
            (
                "Write latency",
                f"{duration(journaling.WRITE_DELAY)}, or up to {duration(journaling.SUSTAINED_WRITE_INTERVAL)}"
                f" after a burst of {journaling.WRITE_BURST} writes",
            ),
            ("Versions that are buffered while writes fail", journal.MAX_PENDING_VERSIONS),
            ("Longest backoff after an API server error", duration(journaling._BACKOFF.cap)),
            ("Longest backoff for a kind that was never readable", duration(journaling._SLOW_BACKOFF.cap)),
            ("Versions in the response to a ChangeQuery", responder._MAX_VERSIONS),
            ("A ChangeQuery is deleted after", responder.QUERY_LIFETIME),
            (
                "Records of Jobs",
                f"{job_log._MAX_RUNS} in a namespace, and {size(job_log.MAX_STORED_BYTES)} in total",
            ),
            ("A Job's record is retained for", job_log.RETENTION),
            ("Listing Jobs again leaves no gap within", job_log.MAX_UNWATCHED_TIME),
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
        "See the [criteria for Auto](scorecard.md#criteria-for-auto).",
        [
            ("Lower end of the agreement's interval", f"At least {percent(tally._MIN_AGREEMENT)}"),
            ("Days with an agreement", f"At least {tally._MIN_DAYS}"),
            ("Unknown results", f"At most {percent(tally._MAX_UNKNOWN_RATIO)}"),
        ],
    )


SECTIONS = (
    _describe_paging,
    _describe_rollbacks,
    _describe_verification,
    _describe_proposed_fixes,
    _describe_journal,
    _describe_scorecard,
)
