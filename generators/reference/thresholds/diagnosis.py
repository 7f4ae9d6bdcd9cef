"""The thresholds with which evidence is collected and diagnosed."""

from collections.abc import Callable

from generators.reference.thresholds.section import Section, duration, percent, size
from incident_agents._diagnosis import confidence
from incident_agents._diagnosis.failure import measured
from incident_agents._diagnosis.localise import ranking
from incident_agents._diagnosis.symptoms import health
from incident_agents._voters import job_recorder, run_recorder
from incident_commander._facts.bundles import parsing
from incident_commander._facts.bundles.dump import sources
from incident_commander._facts.collect import first_logs, scope
from incident_commander._facts.intake import cascade
from incident_commander._facts.logs import course
from incident_commander._processes.coordinator.relations import (
    failure,
    intent,
    links,
    peers,
    roots,
    usual_rate,
    workloads,
)


def _describe_diagnosis() -> Section:
    errors, latency = measured._MIN_RISE["failing"], measured._MIN_RISE["slow"] / 1000
    return Section(
        "Diagnosis",
        "See [Diagnosis engine](diagnosis.md).",
        [
            ("A container's exit is a symptom for", health._STABLE_PERIOD),
            ("Highest error ratio that can be usual", percent(course.MAX_USUAL_ERROR_RATIO)),
            ("Rise in failed requests that rules out `Healthy`", f"{percent(errors)} of all requests"),
            ("Rise in latency that rules out `Healthy`", duration(latency)),
            (
                "Growth of a backlog that rules out `Healthy`",
                f"{measured._MIN_GROWTH_MESSAGES} messages over at least {duration(measured._MIN_GROWTH_SECONDS)}",
            ),
            (
                "Earliest onset before the alert that can be localised",
                duration(max(ranking._ALERT_DELAYS_SECONDS)),
            ),
            *(
                (f"Starting confidence for {basis.name.lower()} evidence", int(confidence.estimate(basis)))
                for basis in confidence.Basis
            ),
        ],
    )


def _describe_evidence() -> Section:
    limits = (scope.DEFAULT_LIMITS, scope.ON_DEMAND_LIMITS, scope.CAPTURE_LIMITS)
    readers: dict[str, Callable[[scope.Limits], object]] = {
        "Time": lambda limit: duration(limit.seconds),
        "Lines from the end of each log": lambda limit: limit.log_lines,
        "Size of those lines": lambda limit: size(limit.log_bytes),
        "Unhealthy pods of the target whose logs are read": lambda limit: limit.unhealthy_pods,
        "Other unhealthy pods, and likewise healthy dependencies": lambda limit: limit.other_pods,
        "Healthy pods, if the target has no unhealthy one": lambda limit: limit.healthy_pods,
        "Services whose traces are read": lambda limit: limit.trace_services,
        "Traces for each service and time window": lambda limit: limit.traces,
        "Time for traces and for logs from before the onset": lambda limit: duration(limit.baseline_seconds),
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
            ("Size that is read of each", size(scope.DEFAULT_LIMITS.first_log_bytes)),
            ("Age of the target's release", first_logs._MAX_TARGET_RELEASE_AGE),
            ("Age of another release in the namespace", first_logs._MAX_RELEASE_AGE),
            ("Shortest interval between lists of Pending pods", duration(run_recorder.DISCOVERY_SECONDS)),
            ("Followed releases", run_recorder._MAX_RELEASES),
            ("Age of a release at which following can begin", run_recorder._MAX_IMAGE_AGE),
            ("Followed pods of a release", run_recorder._MAX_PODS_PER_RELEASE),
            (
                "Interval between polls of those pods",
                f"{duration(run_recorder._MIN_POLL_SECONDS)} to {duration(run_recorder._MAX_POLL_SECONDS)}",
            ),
            (
                "Following ends after",
                f"{duration(run_recorder._MAX_QUIET_TIME)} without a start or an exit,"
                f" or {duration(run_recorder._MAX_FOLLOWED_TIME)}",
            ),
            ("Containers with a record", run_recorder._MAX_RECORDS),
            ("Followed Jobs and hooks", job_recorder._MAX_JOBS),
            ("Followed pods of a Job", job_recorder._MAX_PODS_PER_JOB),
            ("Longest interval between reads of a hook's log", duration(job_recorder._MAX_HOOK_POLL_SECONDS)),
            ("Longest interval between reads of another Job's log", duration(job_recorder._MAX_POLL_SECONDS)),
            ("Following a Job ends after", duration(job_recorder._MAX_FOLLOWED_TIME)),
            ("Containers of Jobs with a record", job_recorder._MAX_RECORDS),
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
            ("Unpacked size of an archive or pipe", size(limits.unpacked_bytes), refused),
            ("Ratio of the unpacked to the packed size", limits.expansion, refused),
            ("Size of a document", size(limits.document_bytes), skipped),
            ("Values in a document", parsing.MAX_VALUES, skipped),
            ("Values in all documents", limits.values, skipped),
            (
                "Path",
                f"{sources._MAX_PATH_LENGTH:,} characters and {sources._MAX_PATH_DEPTH} levels",
                "The entry is skipped",
            ),
            ("Logs of all healthy pods", size(limits.healthy_log_bytes), "Only their ends are read"),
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
                f"From {duration(cascade.MAX_CAUSE_LEAD)} before to {duration(cascade.MAX_CAUSE_LAG)} after",
            ),
            ("A weak suspicion links Incidents that began within", roots._MAX_LEAD_GAP),
            ("A waiting Incident is diagnosed again after", roots.MAX_ROOT_WAIT),
            ("A dependency remains a root after its escalation for", roots.MAX_ROOT_WAIT),
            ("An unhealthy workload waits after a shared fix for", links.MAX_UNHEALTHY_WAIT),
            ("A healthy workload whose alert still fires waits after a shared fix for", links._MAX_WAIT),
            ('Incidents can be "probably related" if they began within', intent.MAX_RELATED_GAP),
            ("Peers begin to fail within", peers.MAX_ONSET_DIFFERENCE),
            ("Longest wait for a peer's failure or alert", duration(peers.CORRELATION_SECONDS)),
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


SECTIONS = (_describe_diagnosis, _describe_evidence, _describe_first_logs, _describe_dumps, _describe_relations)
