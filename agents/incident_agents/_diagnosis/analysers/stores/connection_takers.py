"""Attribution of exhausted database connections to a client, by pool size, replica count or exporter metrics."""

import re
from dataclasses import replace

from incident_agents._diagnosis.analysers.stores.sessions import attribute_to_session_holder
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.reasons.raised_settings import find_raised_setting
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.scalings import list_scale_ups
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause

_POOL_SETTING = re.compile(r"pool|conn", re.IGNORECASE)
_AVOID = "restarting the refused clients, or adding replicas to any client"


def attribute_connection_usage(case: Case, finding: Finding, store: Workload | None) -> Finding:
    """Attribute a connection exhaustion finding to the client whose usage grew just before it."""
    if finding.cause is not Cause.DATABASE_CONNECTIONS_EXHAUSTED or store is None:
        return finding
    clients = [w for w in case.workloads if store.ref in build_call_graph(case).get(w.ref, ())]
    # A database address is often in a Secret, whose data is not collected.
    possible_clients = [
        w for w in case.workloads if w.namespace == store.namespace and not build_call_graph(case).get(w.ref)
    ]
    for caller in (w for w in (*clients, *possible_clients) if w is not store):
        for container in fields.items(caller.object, "spec", "template", "spec", "containers"):
            name = fields.text(container, "name")
            increase = find_raised_setting(caller, name, _POOL_SETTING)
            if increase is None:
                continue
            pods = len(caller.active_pods)
            return replace(
                finding,
                object=caller.target,
                summary=(
                    finding.summary + f"; {caller.ref} uses the connections: its latest revision raised "
                    f"{increase.name} from {increase.before} to {increase.now}, for each of its {pods} pods"
                ),
                evidence=(
                    *finding.evidence[:2],
                    *(citing.cite_object(obj, path) for obj, path in caller.differences(name)[:4]),
                    *finding.evidence[2:],
                ),
                facts={
                    **finding.facts,
                    "remedy": Remedy(
                        f"Set {increase.name} of {caller.short_ref} back to {increase.before}, or low enough that its "
                        f"{pods} pods and all other clients stay within the connection limit of {store.name}.",
                        target=caller.short_ref,
                    ),
                    "avoid": _AVOID,
                },
                affected=finding.affected | {caller.ref},
            )
    scaled_up = next(filter(None, (_attribute_to_scale_up(case, finding, caller, store) for caller in clients)), None)
    return scaled_up or attribute_to_session_holder(case, finding, store)


def _attribute_to_scale_up(case: Case, finding: Finding, caller: Workload, database: Workload) -> Finding | None:
    """Add a client's scale-up to the finding. The database remains the object, since the new pods may be needed."""
    scale_ups = list_scale_ups(case, caller)
    if not scale_ups:
        return None
    before, now = scale_ups[-1].before, scale_ups[0].after
    return replace(
        finding,
        summary=finding.summary + f"; {caller.ref} was scaled from {before} to {now} pods, each with its own pool",
        evidence=(*finding.evidence[:2], citing.cite_event(scale_ups[0].event), *finding.evidence[2:]),
        facts={
            **finding.facts,
            "remedy": Remedy(
                f"Scale {caller.short_ref} back to {before} replicas (or cap its autoscaler), or shrink its pool "
                f"so that {now} pods and all other clients stay within the connection limit of {database.name}.",
                target=caller.short_ref,
            ),
            "avoid": _AVOID,
        },
        affected=finding.affected | {caller.ref},
    )
