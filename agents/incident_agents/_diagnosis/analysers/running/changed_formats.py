"""Detection of unchanged consumers that cannot parse messages after a producer's rollout."""

from collections.abc import Iterator
from datetime import timedelta

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.symptoms.callees import is_unchanged
from incident_agents._diagnosis.symptoms.failure_rate import measure_failures
from incident_agents._diagnosis.topology.stores import detect_datastore
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause

_UNREADABLE = get_phrases("UnreadableMessage")
_MAX_FAILURE_DELAY = timedelta(minutes=3)


def detect_format_changes(case: Case) -> Iterator[Finding]:
    """Yield a finding for each consumer whose parse errors began after exactly one rollout in its namespace.

    Timing is the only evidence, because a broker hides which workload produces for which.
    """
    released = [w for w in case.workloads if w.recent_release and w.ready and not detect_datastore(w)]
    for reader in case.workloads if released else ():
        failures = measure_failures(case, reader) if is_unchanged(reader) else None
        if failures is None or not _UNREADABLE.search(failures.citations[0].value):
            continue
        rollouts = ((w, w.revisions[0].since) for w in released if w.namespace == reader.namespace)
        writers = [w for w, since in rollouts if since is not None and failures.began_after(since, _MAX_FAILURE_DELAY)]
        if len(writers) == 1:
            yield build_workload_finding(
                Cause.CRASH_AFTER_ROLLOUT,
                writers[0],
                confidence=estimate(Basis.INTERPRETED, timing=True),
                summary=(
                    f"{reader.ref} cannot parse its input since the rollout of {writers[0].ref}, which probably "
                    f"changed the format: {extract_message(failures.citations[0].value, 200)}"
                ),
                evidence=[
                    failures.citations[0],
                    citing.cite_object(writers[0].revisions[0].source, "metadata.creationTimestamp"),
                ],
                facts={
                    "lasting": (
                        f"Update {reader.name} to read both formats first. Check what happened to the unprocessed "
                        "messages."
                    ),
                    "avoid": f"restarting {reader.name}: it would receive the same messages",
                },
                affected=[reader],
            )
