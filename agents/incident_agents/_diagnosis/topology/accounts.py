"""Custom resources that define database or broker permissions, such as KafkaUser, Permission and PostgresRole."""

import re

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.topology.configuration import get_variables
from incident_agents._diagnosis.topology.custom_owners import iter_custom_resources
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import read_by
from incident_commander.api import kinds

_ACCOUNT_KIND = re.compile(r"(?:User|Account|Role|Grants?|Permissions?|ACLs?)$")


def find_account(case: Case, workload: Workload) -> Object | None:
    """Return the account resource that a workload references by environment variable or generated Secret."""
    accounts = [obj for obj in iter_custom_resources(case) if _ACCOUNT_KIND.search(fields.text(obj, "kind"))]
    if not accounts:
        return None
    spec = fields.mapping(workload.object, "spec", "template", "spec") or fields.mapping(workload.object, "spec")
    used = {*get_variables(case, workload).values(), *(name for kind, name in read_by(spec) if kind == kinds.SECRET)}
    return next((obj for obj in accounts if _names(obj) & used), None)


def _names(obj: Object) -> set[str]:
    """Return the names that identify an account: its resource name, user name and generated Secret."""
    generated = (fields.text(obj, "status", key) for key in ("username", "secret"))
    return {fields.name(obj), *generated, fields.text(obj, "spec", "user")} - {""}


def advise_grant(account: Object, resource: str) -> str:
    """Return advice for granting the account access to ``resource``."""
    kind, group = fields.text(account, "kind"), fields.text(account, "apiVersion").partition("/")[0]
    where = f"{fields.name(account)} -n {fields.namespace(account)}"
    return (
        f"Allow {resource or 'the operation'} in {kind} {fields.name(account)}: `kubectl edit {kind.lower()}.{group} "
        f"{where}`"
    )
