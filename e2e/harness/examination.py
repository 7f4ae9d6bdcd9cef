"""Checks after a run: operator health, dashboards, RBAC and alert rules."""

from collections.abc import Sequence
from dataclasses import replace

from e2e.harness import dashboards, grants, rules
from e2e.harness.api import INCIDENTS, Json
from e2e.harness.manifests import OUT
from e2e.harness.people import REPORTER
from e2e.harness.result import Result
from e2e.harness.suite import Suite
from e2e.harness.waiting import Failure
from incident_commander.api.incident import Outcome
from incident_commander.api.names import OPERATOR_NAMESPACE

_MIN_REMEDIATIONS = 5
"""Duration panels need several observations, because a new series has no rate."""


async def examine(suite: Suite, results: Sequence[Result], *, whole: bool, everything: bool) -> str:
    """Return all problems, or an empty string.

    ``whole``: all core scenarios ran; ``everything``: all scenarios ran.
    """
    found = [
        await _check_operator(suite),
        await _check_dashboards(suite, results),
        await _check_permissions(suite, whole, everything),
    ]
    if everything:
        found.append(await _check_alert_rules(suite))
    return "; ".join(text for text in found if text)


async def _check_operator(suite: Suite) -> str:
    """Report a crashed process or a quarantined agent."""
    try:
        await suite.operator.alive()
    except Failure as failure:
        return str(failure)
    agents = await suite.api.items(f"{INCIDENTS}/agents")
    quarantined = {
        agent["metadata"]["name"]: agent["status"]["quarantine"]
        for agent in agents
        if agent.get("status", {}).get("quarantine")
    }
    return f"agents are quarantined: {quarantined}" if quarantined else ""


async def _check_dashboards(suite: Suite, results: Sequence[Result]) -> str:
    """Report dashboard panels that should have data but are empty."""
    outcomes = [((result.incident or {}).get("status") or {}).get("outcome") for result in results]
    if outcomes.count(Outcome.REMEDIATED) < _MIN_REMEDIATIONS:
        suite.say(f"dashboards: skipped because fewer than {_MIN_REMEDIATIONS} Incidents of this run were fixed")
        return ""
    had = {
        dashboards.FROM_CADVISOR: suite.operator.in_pods,
        dashboards.ABOUT_MESSAGES: suite.channels is not None,
        dashboards.FROM_GITOPS: False,
        dashboards.FROM_MODELS: False,
        dashboards.FROM_SCANNER: False,
        dashboards.FROM_DETECTOR: False,
        dashboards.FROM_SINKS: False,
    }
    asked = dashboards.queries(without=[series for series, there in had.items() if not there])
    viewer = dashboards.Viewer(namespace=OPERATOR_NAMESPACE, range="30m", step="20s")
    empty = await dashboards.ask(suite.monitoring.prometheus, asked, viewer)
    text = dashboards.report(asked, empty)
    (OUT / "dashboards.txt").write_text(f"{text}\n")
    suite.say(text.splitlines()[0])
    return text if empty else ""


async def _check_permissions(suite: Suite, whole: bool, everything: bool) -> str:
    """Report denied requests and, after a complete run, unused permissions."""
    if suite.audit is None:
        return ""
    asked = list(suite.audit.rights(OPERATOR_NAMESPACE))
    granted = grants.granted(*await _list_rbac(suite), OPERATOR_NAMESPACE, but=[REPORTER])
    reasons = [reason for reason in grants.listed() if not (everything and reason.core)]
    finding = grants.examine(granted, asked, reasons)
    used = sorted({f"{right} {'allowed' if allowed else 'REFUSED'}" for right, allowed in asked})
    parts = {"requested": used, "unused": finding.unused, f"unused, see {grants.REASONS.name}": finding.excused}
    lines = [line for title, rights in parts.items() for line in (f"# {title}", *map(str, rights))]
    (OUT / "rights.txt").write_text("\n".join([*lines, ""]))
    suite.say(
        f"RBAC: {len(used)} permissions used, {len(finding.refused)} denied, {len(finding.unused)} unused, "
        f"{len(finding.excused)} unused with a reason"
    )
    return str(finding if whole else replace(finding, unused=()))


async def _list_rbac(suite: Suite) -> tuple[list[Json], list[Json]]:
    """List all roles and bindings in the cluster."""
    found: dict[str, list[Json]] = {"role": [], "rolebinding": []}
    for what, objects in found.items():
        for kind in (f"cluster{what}s", f"{what}s"):
            listed = await suite.api.items(f"/apis/rbac.authorization.k8s.io/v1/{kind}")
            title = ("Cluster" if kind.startswith("cluster") else "") + ("Role" if what == "role" else "RoleBinding")
            objects += [{**one, "kind": title} for one in listed]
    return found["role"], found["rolebinding"]


async def _check_alert_rules(suite: Suite) -> str:
    """Report chart alerts whose series never appeared and have no listed exemption."""
    silent = await rules.silent(suite.monitoring.prometheus)
    text = rules.report(silent, len(rules.expressions()))
    (OUT / "rules.txt").write_text(f"{text}\n")
    suite.say(text.splitlines()[0])
    return "; ".join(str(one) for one in silent if not one.why)
