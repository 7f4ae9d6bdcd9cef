"""Detection of pods that still run with the old contents of a changed ConfigMap.

Environment variables and files mounted with ``subPath`` are never updated:
https://kubernetes.io/docs/concepts/configuration/configmap/#mounted-configmaps-are-updated-automatically
"""

from collections.abc import Iterator

from incident_agents._diagnosis.absence import is_known_absent
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.reasons.stale_config import find_error_naming_edit, is_refuted_by_ready_pods
from incident_agents._diagnosis.symptoms.config_edits import find_stale_config
from incident_agents._diagnosis.symptoms.impact import find_affected_workloads
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.authors import last_edit
from incident_commander._facts.logs import Level
from incident_commander._facts.logs.addresses import Address, is_ip, parse_hosts
from incident_commander._facts.logs.errors import get_severity
from incident_commander._facts.logs.transcript import RECENCY_CURRENT
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.api import kinds
from incident_commander.api.causes import Cause


def find_stale_configuration(case: Case) -> Iterator[Finding]:
    """Yield a finding for each affected workload that has not loaded its current configuration."""
    for workload in case.workloads:
        kind, _, name = find_stale_config(workload).partition("/")
        source = case.find(kinds.CONFIG_MAP, workload.namespace, name) if kind == kinds.CONFIG_MAP.kind else None
        source = source or next(
            (
                config_map
                for config_map in _find_subpath_config_maps(case, workload)
                if _find_stale_host(case, workload, config_map)
            ),
            None,
        )
        affected = find_affected_workloads(case, workload) if source is not None else ()
        if source is None or not affected or is_refuted_by_ready_pods(workload):
            continue
        stale_host = _find_stale_host(case, workload, source)
        error = stale_host[1:] if stale_host else find_error_naming_edit(case, workload, fields.name(source))
        if stale_host is None and (workload not in affected or not workload.ready):
            continue
        yield _build_finding(workload, source, affected, error, stale_host[0] if stale_host else "")


def _build_finding(
    workload: Workload,
    source: Object,
    affected: tuple[Workload, ...],
    error: tuple[Log, str] | None,
    stale_host: str,
) -> Finding:
    """Build the finding for pods that still run with an outdated ConfigMap."""
    name = fields.name(source)
    edit = last_edit(source)
    detail = f" and still call {stale_host}, which is no longer configured" if stale_host else ""
    return build_workload_finding(
        Cause.CONFIGURATION_CHANGED,
        workload,
        workload.active_pods,
        confidence=estimate(Basis.OBSERVED, error, impact=error),
        summary=(
            f"ConfigMap {name} was changed after the pods of {workload.ref} had read it: they run with the old "
            f"configuration{detail}"
        ),
        evidence=(
            *([citing.cite_log(*error)] if error else []),
            *([citing.cite_object(source, edit.path)] if edit is not None else []),
            *(
                citing.cite_object(workload.active_pods[0], f"{container.path}.state.running.startedAt")
                for container in list(pods.containers(workload.active_pods[0]))[:1]
            ),
        ),
        facts={
            "changedConfigMap": name,
            "configReadAtStart": "true",
            "staleConfigError": error[1] if error else "",
            "remedy": f"Restart the workload to reload ConfigMap {name}: `kubectl rollout restart "
            f"{workload.kind.lower()}/{workload.name} -n {workload.namespace}`",
            "avoid": "reverting the change: it has not taken effect yet",
        },
        affected=affected,
    )


def _find_subpath_config_maps(case: Case, workload: Workload) -> Iterator[Object]:
    """Yield the ConfigMaps that are mounted with ``subPath`` and have no recorded modification time."""
    for pod in workload.ready[:1]:
        volumes = {
            fields.text(v, "name"): fields.text(v, "configMap", "name") for v in fields.items(pod, "spec", "volumes")
        }
        for container in fields.items(pod, "spec", "containers"):
            for mount in fields.items(container, "volumeMounts"):
                name = volumes.get(fields.text(mount, "name"), "") if fields.text(mount, "subPath") else ""
                source = case.find(kinds.CONFIG_MAP, workload.namespace, name) if name else None
                if source is not None and not fields.items(source, "metadata", "managedFields"):
                    yield source


def _find_stale_host(case: Case, workload: Workload, source: Object) -> tuple[str, Log, str] | None:
    """Return a host from current error logs that the ConfigMap does not contain, although it lists other hosts."""
    text = " ".join(fields.strings(source, "data").values()).lower()
    configured = {address.host for line in text.split() for address in parse_hosts(line)}
    if not configured:
        return None
    for parsed_log in case.listen_to(workload):
        for remark in reversed(parsed_log.remarks):
            if parsed_log.recency(remark.last) < RECENCY_CURRENT or get_severity(remark.line) < Level.WARN:
                continue
            for address in parse_hosts(remark.line):
                if address.host not in text and (
                    _is_missing_service(case, workload, address)
                    or any(_is_same_domain_or_network(address.host, host) for host in configured)
                ):
                    return address.host, parsed_log.log, remark.line
    return None


def _is_missing_service(case: Case, workload: Workload, address: Address) -> bool:
    """Return True if the address names a Service that does not exist and does not appear in the pod spec."""
    if "." in address.host or not address.port or address.host in str(fields.mapping(workload.active_pods[0], "spec")):
        return False
    if case.find(kinds.POD, workload.namespace, address.host) is not None:
        return False  # servers put their own hostname in job and session IDs
    return is_known_absent(case.evidence, kinds.SERVICE, workload.namespace, address.host)


def _is_same_domain_or_network(former: str, present: str) -> bool:
    """Return True for two host names in the same domain or two IPs in the same /16 network."""
    if is_ip(former):
        return is_ip(present) and former.split(".")[:2] == present.split(".")[:2]
    domain = former.split(".", 1)[-1]
    return "." in domain and present.endswith(f".{domain}")
