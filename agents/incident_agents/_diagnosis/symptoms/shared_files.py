"""Detect replicas that share a volume whose files need exclusive access."""

from incident_agents._diagnosis.finding import MAX_FACT_LENGTH
from incident_agents._diagnosis.symptoms.known_errors import KnownErrorMatch
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import pods
from incident_commander._facts.kube.ownership import list_claims


def describe_shared_claim(workload: Workload, known_error: KnownErrorMatch | None) -> tuple[str, dict[str, str]]:
    """Return a summary suffix and scale-down advice if replicas share a PVC that needs exclusive access."""
    if known_error is None or not known_error.error.single:
        return "", {}
    claims_by_pod = [set(list_claims(pod)) for pod in workload.active_pods if pods.phase(pod) in ("Pending", "Running")]
    shared = set.intersection(*claims_by_pod) if len(claims_by_pod) > 1 else set[str]()
    if not shared:
        return "", {}
    scale_down = (
        f"Scale to 1 replica: `kubectl scale {workload.kind}/{workload.name} -n {workload.namespace} --replicas=1`. "
    )
    remedy = scale_down + known_error.advice["remedy"]
    suffix = f"; {len(claims_by_pod)} replicas share PVC {min(shared)}"
    return suffix, {"remedy": remedy if len(remedy) <= MAX_FACT_LENGTH else scale_down.strip()}
