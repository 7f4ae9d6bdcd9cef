"""Applications of Argo CD, as ``argocd app get`` and ``argocd app list`` print them.

The form is that of ``printAppSummaryTable`` and ``printAppResources`` in
https://github.com/argoproj/argo-cd/blob/master/cmd/argocd/commands/app.go
"""

import re
from collections.abc import Iterator, Mapping, Sequence

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.pasted.times import normalise_timestamp
from incident_commander._facts.bundles.pasted.tree import Node, parse_columns, parse_table
from incident_commander.api.kinds import Kind

APPLICATION = Kind("argoproj.io", "v1alpha1", "applications", "Application")
_DEFAULT_NAMESPACE = "argocd"
_CONDITIONS, _RESOURCES = (
    re.compile(r"CONDITION +MESSAGE\b"),
    re.compile(r"(?:TIMESTAMP +)?GROUP +KIND +NAMESPACE +NAME\b"),
)
_DONE = re.compile(r"\b(?:unchanged|configured|created|pruned|replaced|serverside-applied|patched|ignored)\b[^:]*$")
"""The end of a message for a successfully synced resource."""


def parse_details(root: Node, lines: Sequence[str]) -> Object | None:
    """Parse ``argocd app get`` output, or return None for other output."""
    if "Sync Status" not in root or "Health Status" not in root:
        return None
    namespace, _, name = root["Name"].rpartition("/")
    resources = list(_parse_resources(parse_columns(_find_table(lines, _RESOURCES))))
    failed = [resource for resource in resources if resource["status"] == "SyncFailed"]
    conditions = [
        {
            "type": row["CONDITION"],
            "message": row["MESSAGE"],
            "lastTransitionTime": normalise_timestamp(row.get("LAST TRANSITION", "")),
        }
        for row in parse_table(_find_table(lines, _CONDITIONS))
        if row.keys() >= {"CONDITION", "MESSAGE"}
    ]
    status: Object = {
        "sync": {"status": root["Sync Status"].partition(" ")[0]},
        "health": {"status": root["Health Status"].partition(" ")[0]},
        "conditions": conditions,
    }
    if root["Phase"] or failed:
        phase, message = root["Phase"] or "Failed", root["Message"]
        status["operationState"] = {"phase": phase, "message": message, "syncResult": {"resources": failed}}
    spec: Object = {"destination": {"server": root["Server"], "namespace": root["Namespace"]}}
    spec["source"] = {"repoURL": root["Repo"], "path": root["Path"], "targetRevision": root["Target"]}
    return APPLICATION.body(
        metadata={"name": name, "namespace": namespace or _DEFAULT_NAMESPACE}, spec=spec, status=status
    )


def _find_table(lines: Sequence[str], heading: re.Pattern[str]) -> Sequence[str]:
    """Return the lines from a table's heading to the next blank line."""
    start = next((n for n, line in enumerate(lines) if heading.match(line)), len(lines))
    end = next((n for n in range(start, len(lines)) if not lines[n]), len(lines))
    return lines[start:end]


def _parse_resources(rows: Sequence[Mapping[str, str]]) -> Iterator[Object]:
    for row in rows:
        message = row.get("MESSAGE", "")
        refused = bool(message) and row.get("STATUS") != "Synced" and not _DONE.search(message)
        names = {key.lower(): row.get(key, "") for key in ("GROUP", "KIND", "NAMESPACE", "NAME")}
        yield {**names, "status": "SyncFailed" if refused else row.get("STATUS", ""), "message": message}


def parse_rows(rows: Sequence[Mapping[str, str]]) -> list[Object]:
    """Parse ``argocd app list`` rows. The NAMESPACE column is the destination namespace."""
    applications = []
    for row in rows:
        namespace, _, name = row.get("NAME", "").rpartition("/")
        types = [condition for condition in row.get("CONDITIONS", "").split(",") if condition not in ("", "<none>")]
        status: Object = {"sync": {"status": row.get("STATUS", "")}, "health": {"status": row.get("HEALTH", "")}}
        status["conditions"] = [{"type": condition.partition("(")[0]} for condition in types]
        spec = {"destination": {"namespace": row.get("NAMESPACE", "")}}
        applications.append(
            APPLICATION.body(
                metadata={"name": name, "namespace": namespace or _DEFAULT_NAMESPACE}, spec=spec, status=status
            )
        )
    return applications
