"""``verify``: check an Incident's certificate, in a cluster or from exported files."""

from collections.abc import Sequence
from pathlib import Path

from pydantic import ValidationError
from rich.console import Console, Group
from rich.padding import Padding
from rich.text import Text

from incident_commander._cli.options import Output
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.files import read_objects
from incident_commander._cli.work.output import print_data
from incident_commander._cli.work.session import TO_VERIFY, CommandContext, create_console, fail, read_as
from incident_commander._cli.work.verify_history import render_limitations, report_no_decision, verify_all
from incident_commander._core.consensus.audit import NOT_COVERED, Finding, audit, has_no_decision
from incident_commander._core.ports import Object
from incident_commander._fixes.planning.policy import split_policy_names, strictest_consensus
from incident_commander.api import kinds
from incident_commander.api.agent import Agent
from incident_commander.api.incident import Incident
from incident_commander.api.policy import ConsensusPolicy, RemediationPolicy
from incident_commander.errors import Forbidden, IncidentCommanderError, NotFound


async def verify_on_line(ctx: CommandContext, name: str, output: Output) -> ExitCode:
    """Verify an Incident against the cluster's Agents and policy."""
    _, incident = await ctx.incident(name)
    try:
        agents = await ctx.agents()
    except Forbidden as error:
        raise CommandError(ctx.operation, str(error), TO_VERIFY, ExitCode.FORBIDDEN) from None
    policy, unread = await _fetch_consensus_policy(ctx, incident)
    return _audit_and_print(ctx.out, incident, agents, policy, output, unread=unread)


def verify_files(
    incident_file: Path,
    keys_file: Path,
    policy_file: Path | None,
    name: str | None,
    namespace: str | None,
    output: Output,
    program: str,
) -> ExitCode:
    """Verify exported Incidents offline. Without ``name``, verify all in the file."""
    tried = f"read {incident_file}"
    try:
        incidents = _select_incidents(read_objects(incident_file), incident_file, name, namespace)
        tried = f"read {keys_file}"
        agents = [read_as(Agent, item, tried) for item in read_objects(keys_file) if item.get("kind") == "Agent"]
        if not agents:
            raise CommandError(
                tried, "the file contains no Agent", "export them: `kubectl get agents -o yaml > agents.yaml`"
            )
        policies: Sequence[Object] | None = None
        if policy_file is not None:
            tried = f"read {policy_file}"
            policies = read_objects(policy_file)
        note = (
            "" if policies is not None else "checked against the default quorum; pass --policy to use a policy's rules"
        )
        if len(incidents) > 1:
            return verify_all(
                create_console(),
                incidents,
                agents,
                lambda i: _find_exported_policy(i, policies, policy_file),
                note,
                output,
            )
        incident = read_as(Incident, incidents[0], f"read {incident_file}")
        policy = None
        if policies is not None and policy_file is not None:
            policy = _merge_exported_policies(policies, policy_file, incident.status.policy)
    except IncidentCommanderError as error:
        return fail(error, tried, program)
    return _audit_and_print(create_console(), incident, agents, policy, output, note=note)


def _audit_and_print(
    out: Console,
    incident: Incident,
    agents: Sequence[Agent],
    policy: ConsensusPolicy | None,
    output: Output,
    *,
    note: str = "",
    unread: str = "",
) -> ExitCode:
    """Audit the Incident and print the result.

    ``note`` describes a check skipped on purpose. ``unread`` describes missing data, which fails verification.
    """
    if has_no_decision(incident):
        return report_no_decision(out, [incident.key], output)
    findings = audit(incident, agents, policy)
    has_failure = any(finding.passed is False for finding in findings)
    if unread:
        findings = [*findings, Finding("the quorum satisfies the policy", None, unread)]
    verified = all(finding.passed for finding in findings)
    if output is not Output.TABLE:
        checks = [{"claim": f.claim, "holds": f.passed, "detail": f.detail} for f in findings]
        report = {
            "incident": incident.key,
            "verified": verified,
            "checks": checks,
            "notCovered": "; ".join(NOT_COVERED),
        }
        print_data(out, report, output)
        return ExitCode.DONE if verified else ExitCode.NO
    failure_label = ("NOT VERIFIED", "bold red") if has_failure or not unread else ("NOT FULLY VERIFIED", "bold yellow")
    out.print(
        Text.assemble(styled(incident.key, "bold"), "  ", ("VERIFIED", "bold green") if verified else failure_label)
    )
    if note or unread:
        out.print(Text.assemble(("note: ", "bold"), styled(note or unread)))
    for finding in findings:
        out.print(_render_finding(finding))
    out.print(render_limitations())
    return ExitCode.DONE if verified else ExitCode.NO


def _render_finding(finding: Finding) -> Group:
    if finding.passed is None:
        return Group(Text.assemble(("· ", "dim"), styled(f"not checked: {finding.claim}", "dim")))
    mark = ("✓ ", "green") if finding.passed else ("✗ ", "bold red")
    head = Text.assemble(mark, styled(finding.claim))
    if not finding.detail:
        return Group(head)
    detail = styled(finding.detail, "dim" if finding.passed else "red")
    return Group(head, Padding(detail, (0, 0, 0, 2), expand=False))


async def _fetch_consensus_policy(ctx: CommandContext, incident: Incident) -> tuple[ConsensusPolicy | None, str]:
    """Return the strictest consensus rules of the Incident's policies, or the reason why they are unreadable."""
    policies = []
    for name in split_policy_names(incident.status.policy):
        ctx.set_operation(f"read RemediationPolicy {name}")
        try:
            policies.append(_read_policy(await ctx.cluster.get(kinds.REMEDIATION_POLICY, None, name), ctx.operation))
        except (NotFound, Forbidden) as error:
            return None, f"policy {name} cannot be read ({error}): only the default quorum was checked"
    return strictest_consensus(policies) if policies else None, ""


def _select_incidents(documents: Sequence[Object], path: Path, name: str | None, namespace: str | None) -> list[Object]:
    """Return the matching Incidents: at least one, and exactly one if ``name`` (NAME or NAMESPACE/NAME) is set."""
    incidents = [d for d in documents if d.get("kind") == "Incident"]
    bare_name = name
    if name is not None and "/" in name:
        namespace, _, bare_name = name.partition("/")
    for field, value in (("name", bare_name), ("namespace", namespace)):
        if value is not None:
            incidents = [d for d in incidents if (d.get("metadata") or {}).get(field) == value]
    if not incidents or (name is not None and len(incidents) > 1):
        problem = f"the file contains {len(incidents)} Incidents" + (f" named {name}" if name else "")
        raise CommandError(
            f"find the Incident in {path}",
            problem + (f" in namespace {namespace}" if namespace else ""),
            "specify NAMESPACE/NAME, or -n NAMESPACE"
            if incidents
            else "export one: `kubectl get incident NAME -n NAMESPACE -o yaml > incident.yaml`, "
            "or specify an Incident from the file",
        )
    return incidents


def _find_exported_policy(
    incident: Incident, documents: Sequence[Object] | None, path: Path | None
) -> ConsensusPolicy | None:
    name = incident.status.policy
    return (
        _merge_exported_policies(documents, path, name) if documents is not None and path is not None and name else None
    )


def _merge_exported_policies(documents: Sequence[Object], path: Path, effective: str) -> ConsensusPolicy:
    """Return the strictest consensus rules of the exported RemediationPolicies named in ``effective``."""
    policies = []
    for name in split_policy_names(effective) or [effective]:
        matching = [
            document
            for document in documents
            if document.get("kind") == "RemediationPolicy" and (document.get("metadata") or {}).get("name") == name
        ]
        if len(matching) != 1:
            raise CommandError(
                f"find RemediationPolicy {name!r} in {path}",
                f"the file contains {len(matching)} policies with that name",
                f"export it: `kubectl get remediationpolicy {name} -o yaml > policy.yaml`",
            )
        policies.append(_read_policy(matching[0], f"read {path}"))
    return strictest_consensus(policies)


def _read_policy(stored: Object, operation: str) -> RemediationPolicy:
    try:
        return RemediationPolicy.model_validate(stored)
    except ValidationError as error:
        first = error.errors(include_url=False, include_context=False, include_input=False)[0]
        path = ".".join(str(part) for part in first["loc"])
        raise CommandError(operation, f"{path}: {first['msg']}", "correct the policy") from None
