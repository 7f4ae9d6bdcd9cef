"""The thresholds with which alerts are received and failures are detected."""

from generators.reference.thresholds.section import Section, duration, percent, size
from incident_commander._adapters.prometheus import alert_polling, alertmanager_api
from incident_commander._facts.collect.release_growth import load
from incident_commander._facts.forecasting import catalogue, comparison, history, revision_growth, runway
from incident_commander._facts.intake import correlate, draft, polling, predictions
from incident_commander._facts.metrics import helm_records
from incident_commander._facts.metrics.requests import rejections
from incident_commander._facts.metrics.requests.sources import RequestSignal
from incident_commander._facts.metrics.service import statistics as service_statistics
from incident_commander._facts.releases import degradation, gather, judge, passing, paths, release, statistics
from incident_commander._facts.releases.comparison import _MIN_BASELINE_PROBES
from incident_commander._fixes.planning import prevention
from incident_commander._fixes.verification import runway as runway_check
from incident_commander._processes.coordinator.paging import unconfirmed
from incident_commander._processes.gateway.alerts import directory, poller
from incident_commander._processes.scanner.detection import (
    detector,
    recurrences,
    release_watch,
    rollbacks,
    starts,
    symptoms,
)
from incident_commander._processes.scanner.detection.changes import watch
from incident_commander.api import start


def _describe_alerts() -> Section:
    burst, per_minute = poller._BACKLOG_BURST, 60 * poller._BACKLOG_PER_SECOND
    return Section(
        "Alerts",
        "See [Alert handling](alerts.md). The limits on rates apply to each gateway replica.",
        [
            ("Interval between polls", duration(poller.POLL_SECONDS)),
            ("Polled addresses of Alertmanager", alert_polling._MAX_ADDRESSES),
            ("Size of Alertmanager's response", size(alertmanager_api.MAX_RESPONSE_BYTES)),
            ("Polled alerts", polling.MAX_TRACKED_ALERTS),
            ("A polled alert is stored after", polling.GROUP_WAIT),
            ("An alert that Alertmanager dropped resolves after", polling.RESOLVE_WAIT),
            ("An alert that expired or was lost resolves after", polling.EXPIRY_WAIT),
            ("Nothing resolves after an Alertmanager replica starts, for", polling.RESTART_WAIT),
            (
                f"Incidents for polled alerts that are older than {duration(poller._BACKLOG_AGE)}",
                f"{burst}, then {per_minute:g} a minute",
            ),
            ("Workloads, Services and routes in the cluster's index", directory.MAX_INDEXED_OBJECTS),
            ("The index is cached for", duration(directory._INDEX_TTL_SECONDS)),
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
            ("Lost capacity is left to a canary controller without an alert for", detector._ROLLBACK_HOLD),
            ("Margin after Helm's timeout", helm_records.ROLLBACK_DELAY),
            ("Longest wait for a pending Helm release, unless Helm's timeout is longer", helm_records.MAX_PENDING),
            ("Margin after a canary's progress deadline", rollbacks._CANARY_INTERVAL + helm_records.ROLLBACK_DELAY),
            ("Flagger's assumed progress deadline", duration(rollbacks._DEFAULT_PROGRESS_DEADLINE_SECONDS)),
            ("A failure that healed by itself delays later alerts if it lasted at most", recurrences.MAX_LENGTH),
            ("Such a failure delays alerts for the next", recurrences._MAX_RECORD_AGE),
            ("A later failure is reported once it is longer by", percent(recurrences.MAX_LENGTH_RATIO - 1)),
            (
                "A later failure is reported immediately if it is worse by",
                percent(recurrences._MAX_LEVEL_RATIO - 1),
            ),
            ("Longest delay of such an alert", recurrences._MAX_DELAY),
        ],
    )


def _describe_stalled_starts() -> Section:
    return Section(
        "Stalled starts",
        "See [Stalled starts](detection.md#stalled-starts). The Incident's waits begin with the alert, so a silent"
        f" start gets at least {duration(start.SILENT_START_GRACE)} in total.",
        [
            (
                "A start has stalled after",
                f"{starts._STALL_FACTOR} times the usual start, and at least {duration(starts._MIN_STALL)}",
            ),
            ("Longest time that a Job or another starting pod delays the alert", start.SILENT_START_GRACE),
            ("Interval between diagnoses", duration(unconfirmed._DIAGNOSIS_INTERVAL_SECONDS)),
            *((f"Longest wait in the state `{state}`", wait) for state, wait in unconfirmed._GRACES.items()),
        ],
    )


def _describe_releases() -> Section:
    errors, latency = (service_statistics._MIN_INCREASE[s] for s in (RequestSignal.ERRORS, RequestSignal.LATENCY))
    factor, sustained = service_statistics._MIN_FACTOR, duration(degradation.SUSTAINED_SECONDS)
    return Section(
        "Release analysis",
        "See [Release analysis](release-analysis.md).",
        [
            (
                "Baseline",
                f"The worse of the {duration(release.BASELINE)}"
                f" and the {duration(statistics.RECENT_SECONDS)} before the change",
            ),
            (
                "Minimum effect on errors",
                f"{factor:g} times the odds, and {percent(errors)} more of the requests",
            ),
            ("Minimum effect on latency", f"{factor:g} times the mean, and {1000 * latency:g} ms more"),
            ("A degradation is never a burst once it has lasted", sustained),
            (
                "A service is quiet if its usual error ratio is at most",
                percent(degradation._MAX_QUIET_ERROR_RATIO),
            ),
            ("Requests that `Good` needs before the change, and again after it", statistics.MIN_REQUESTS),
            ("Earliest `Good`, from the end of the rollout", passing.MIN_OBSERVATION),
            (
                "Requests that may fail unnoticed in a `Good` release, beyond the minimum effect",
                percent(passing.MAX_UNNOTICED_ERROR_RATIO),
            ),
            ("Latest verdict, from the end of the rollout", judge._MAX_OBSERVATION),
            ("Latest verdict, from its start", release.MAX_ANALYSIS),
            ("A restarted detector resumes the changes of the last", release_watch.WINDOW),
            (
                "Client errors among the responses, for `RequestsRejected`",
                percent(rejections.MIN_REJECTED_RATIO),
            ),
            ("Judged callers", gather._MAX_CALLERS),
            ("Results that a probe needs from before the change", _MIN_BASELINE_PROBES),
            (
                "Outage of a probe",
                f"{degradation._MIN_FAILED_PROBES} failures that span {duration(degradation._PROBE_OUTAGE_SECONDS)}",
            ),
            (
                "Minimum errors at a caller or probe",
                f"{percent(degradation._MIN_INDIRECT_ERROR_RATIO)} for {duration(degradation._MIN_INDIRECT_SECONDS)}",
            ),
            (
                "Minimum latency at a caller or probe",
                f"{degradation._MIN_INDIRECT_SLOWDOWN} times the mean for {sustained}",
            ),
            (
                "Minimum errors for the doubt `LateOnset`",
                f"{percent(degradation._MIN_LATE_ERROR_RATIO)} for {duration(degradation._MIN_LATE_SECONDS)}",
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
                f"{duration(comparison._SECONDS_TO_ACT)},"
                f" or {percent(comparison._AGE_SHARE_TO_ACT)} of the container's age if that is longer",
            ),
            ("Open predictions in a namespace", predictions.MAX_OPEN_PER_NAMESPACE),
            ("Predictions that notify in a namespace in a day", predictions.MAX_NOTIFIED_PER_DAY),
            *(
                (
                    f"Restart for `{name}`",
                    f"Above {percent(rule.usage_ratio)} of the limit,"
                    f" or with approval when {duration(rule.lead_seconds)} are left",
                )
                for name, rule in rules.items()
            ),
            (
                "Restart for `memory` after an OOM kill",
                f"Above {percent(prevention._MIN_RESTART_USAGE_RATIO_AFTER_OOM)} of the limit",
            ),
            ("Sizes of a volume's expansion", ", ".join(f"{step} %" for step in prevention._EXPANSION_PERCENTS)),
            ("An expansion should last", duration(prevention._VOLUME_RUNWAY_SECONDS)),
            ("Assumed cooldown between resizes", duration(runway.RESIZE_COOLDOWN_SECONDS)),
            ("Largest increase of `maxReplicas`", percent(prevention._MAX_HPA_GROWTH - 1)),
            (
                "Age from which a container is compared between releases",
                duration(revision_growth.MIN_AGE_SECONDS),
            ),
            (
                "A container is flat up to",
                f"{percent(revision_growth._MAX_FLAT_SHARE)} of the new revision's growth",
            ),
            ("The loads of two releases are similar up to a factor of", f"{load._MAX_RATIO:g}"),
            ("Gain in headroom and time left that `Prevented` needs", percent(runway_check._MIN_GAIN - 1)),
            ("Shortest verification", duration(prevention._MIN_WINDOW_SECONDS)),
        ],
    )


SECTIONS = (
    _describe_alerts,
    _describe_detector,
    _describe_stalled_starts,
    _describe_releases,
    _describe_change_analysis,
    _describe_forecasts,
)
