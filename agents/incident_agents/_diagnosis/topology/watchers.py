"""Find custom resources, such as monitoring checks, that repeatedly probe an address."""

import json

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.topology.configuration import list_address_settings
from incident_agents._diagnosis.topology.custom_owners import iter_custom_resources
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields


def find_probing_resource(case: Case, workload: Workload) -> Object | None:
    """Return the newest custom resource whose spec contains a ``host:port`` that the workload also calls."""
    called = {
        f"{setting.address.host}:{setting.port}"
        for setting in list_address_settings(case, workload)
        if setting.port is not None
    }
    matches = [
        obj
        for obj in (iter_custom_resources(case) if called else ())
        if (spec := json.dumps(fields.mapping(obj, "spec"), default=str)) and any(address in spec for address in called)
    ]
    return max(matches, key=lambda obj: fields.text(obj, "metadata", "creationTimestamp"), default=None)
