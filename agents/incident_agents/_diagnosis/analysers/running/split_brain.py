"""Redis split brain: two pods accept writes although Sentinel should ensure a single master.

Redis writes its role before each line of its log, S for a replica and M for a master:
https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/ and ``serverLogRaw`` of src/server.c
"""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

_ROLE = re.compile(r"(?:^|\s)\d{1,7}:(?P<role>[MSX]) \d{1,2} \w{3} \d{4} ")
_MAX_TAIL_LINES = 50


def find_split_brain(case: Case) -> Iterator[Finding]:
    """Yield a finding per Sentinel-managed Redis or Valkey workload with more than one master."""
    for workload in case.workloads:
        if "redis" not in workload.image and "valkey" not in workload.image:
            continue
        roles = [(pod, _read_roles(case, pod)) for pod in workload.ready]
        masters = [(pod, pod_roles["M"]) for pod, pod_roles in roles if "M" in pod_roles and "S" not in pod_roles]
        if len(masters) > 1 and any("X" in pod_roles for _, pod_roles in roles):
            yield _build_finding(workload, masters)


def _read_roles(case: Case, pod: Object) -> dict[str, Citation]:
    """Map the current role of each Redis process in the pod to the log line that shows it."""
    roles = {}
    for log in case.logs(pod):
        for line in reversed(log.lines[-_MAX_TAIL_LINES:] if not log.previous else ()):
            if (match := _ROLE.search(line)) is not None:
                roles[match["role"]] = citing.cite_log(log, line)
                break
    return roles


def _build_finding(workload: Workload, masters: list[tuple[Object, Citation]]) -> Finding:
    """Build the finding for several Redis pods that each act as master."""
    names = [fields.name(pod) for pod, _ in masters]
    return build_workload_finding(
        Cause.APPLICATION_ERROR,
        workload,
        [pod for pod, _ in masters],
        confidence=estimate(Basis.OBSERVED, "second member"),
        summary=Summary(
            f"{' and '.join(names)} of {workload.ref} are both master (split brain)",
            "writes to one are not replicated to the other",
        ),
        evidence=[citation for _, citation in masters],
        facts={
            "remedy": f"Decide which one has the newest data, and make the other its replica: "
            f"`kubectl exec {names[-1]} "
            f"-n {workload.namespace} -- redis-cli REPLICAOF <HOST> 6379`; then sentinel reset on each Sentinel.",
            "avoid": "making the pod with the newer data a replica: its unreplicated writes are lost",
        },
    )
