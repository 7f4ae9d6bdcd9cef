"""The project's resources as CustomResourceDefinitions: their names, and the columns of ``kubectl get``."""

from dataclasses import dataclass
from typing import Any

from generators.crds.schema import retain_field, structural
from incident_commander.api import kinds
from incident_commander.api.agent import Agent
from incident_commander.api.change_query import CHANGE_QUERY, ChangeQuery
from incident_commander.api.diagnosis_rule import DiagnosisRule
from incident_commander.api.fix_proposal import FIX_PROPOSAL, FixProposal
from incident_commander.api.incident import Incident
from incident_commander.api.meta import Model
from incident_commander.api.notification_policy import NotificationPolicy
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.removed_settings import REMOVED_SETTINGS
from incident_commander.api.runbook import Runbook
from incident_commander.api.service_profile import ServiceProfile


@dataclass(frozen=True, slots=True)
class Column:
    """A printer column for ``kubectl get``."""

    name: str
    field: str
    description: str
    type: str = "string"


@dataclass(frozen=True, slots=True)
class Resource:
    """A kind with its model."""

    kind: kinds.Kind
    model: type[Model]
    short_name: str
    columns: tuple[Column, ...]
    wide: tuple[Column, ...]
    """Additional columns for ``-o wide``."""
    selectable: tuple[str, ...] = ()
    """Fields that ``--field-selector`` takes."""
    removed: tuple[str, ...] = ()
    """Paths below ``spec`` that only stored objects have, and that the API server must not prune."""

    def definition(self) -> dict[str, Any]:
        """Build the CustomResourceDefinition."""
        schema = structural(self.model)
        for path in self.removed:
            retain_field(schema, f"spec.{path}")
        age = {"name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"}
        version = {
            "name": self.kind.version,
            "served": True,
            "storage": True,
            **({"subresources": {"status": {}}} if "status" in schema["properties"] else {}),
            "additionalPrinterColumns": [
                *(_build_column(column) for column in self.columns),
                age,
                *(_build_column(column, priority=1) for column in self.wide),
            ],
            **({"selectableFields": [{"jsonPath": f".{path}"} for path in self.selectable]} if self.selectable else {}),
            "schema": {"openAPIV3Schema": schema},
        }
        names = {
            "kind": self.kind.kind,
            "listKind": f"{self.kind.kind}List",
            "plural": self.kind.plural,
            "singular": self.kind.kind.lower(),
            "shortNames": [self.short_name],
            "categories": ["incident-commander"],
        }
        return {
            "apiVersion": kinds.CUSTOM_RESOURCE_DEFINITION.api_version,
            "kind": kinds.CUSTOM_RESOURCE_DEFINITION.kind,
            "metadata": {"name": self.kind.resource, "labels": {"app.kubernetes.io/part-of": "incident-commander"}},
            "spec": {
                "group": self.kind.group,
                "scope": "Namespaced" if self.kind.namespaced else "Cluster",
                "names": names,
                "versions": [version],
            },
        }


def _build_column(column: Column, **priority: int) -> dict[str, Any]:
    path = f".{column.field}"
    return {"name": column.name, "type": column.type, "jsonPath": path, **priority, "description": column.description}


RESOURCES = (
    Resource(
        kinds.INCIDENT,
        Incident,
        "inc",
        columns=(
            Column("Phase", "status.phase", "Current lifecycle phase."),
            Column("Cause", "status.cause", "Most likely cause."),
            Column("Action", "status.action", "Planned or executed action."),
            Column("Outcome", "status.outcome", "Final result."),
            # The API server prints the first match: spec.targetRef.name, or else status.plan.object.name.
            Column(
                "About",
                "*['targetRef.name','plan.object.name']",
                "Name of the target; the wide column Target has its kind, too.",
            ),
        ),
        wide=(
            Column("Severity", "spec.severity", "Severity of the Incident."),
            Column("Target", "status.target", "Kind and name of the target."),
            Column("Votes", "status.votes", "Approving agents out of all agents."),
            Column("Confidence", "status.confidence", "Confidence in the cause, in percent.", "integer"),
            Column("Alert", "status.alert", "The first alert."),
            Column("Mode", "status.mode", "Mode of the policy in force."),
            Column("Cost", "status.explanation.cost", "Language model cost in US dollars."),
            Column("Message", "status.message", "Latest status message."),
        ),
        selectable=("status.phase",),
    ),
    Resource(
        kinds.REMEDIATION_POLICY,
        RemediationPolicy,
        "rpol",
        removed=REMOVED_SETTINGS,
        columns=(
            Column("Mode", "spec.mode", "Observe, Approve or Auto."),
            Column("Accepted", 'status.conditions[?(@.type=="Accepted")].status', "Whether the policy is valid."),
            Column(
                "Effective",
                'status.conditions[?(@.type=="Effective")].reason',
                "Whether the policy can allow any action and, if not, why.",
            ),
            Column("Namespaces", "spec.match.namespaces", "Matched namespaces; empty matches all."),
        ),
        wide=(
            Column("Actions", "spec.actions", "Allowed actions."),
            Column("Roles", "spec.consensus.requiredRoles", "Agent roles that must approve."),
            Column("Attempts", "spec.limits.maxAttempts", "Attempts per Incident.", "integer"),
            Column("GitOps", "spec.gitOps", "Handling of GitOps-managed targets."),
        ),
    ),
    Resource(
        kinds.NOTIFICATION_POLICY,
        NotificationPolicy,
        "npol",
        columns=(
            Column("Tells", "spec.notify[0].destination", "The first destination."),
            Column("Accepted", 'status.conditions[?(@.type=="Accepted")].status', "Whether the policy is valid."),
            Column("Delivering", 'status.conditions[?(@.type=="Delivering")].status', "Whether its messages arrive."),
            Column("Namespaces", "spec.match.namespaces", "Matched namespaces; empty matches all."),
        ),
        wide=(Column("Escalation", "spec.escalation[0].after", "Delay before the first escalation step."),),
    ),
    Resource(
        kinds.RUNBOOK,
        Runbook,
        "rb",
        columns=(
            Column("Causes", "spec.match.causes", "Causes that the Runbook addresses."),
            Column("Action", "spec.steps[0].action", "The first step."),
            Column("Priority", "spec.priority", "Higher is tried first.", "integer"),
            Column("Accepted", 'status.conditions[?(@.type=="Accepted")].status', "Whether the Runbook is usable."),
            Column("Problem", 'status.conditions[?(@.status=="False")].message', "Why the Runbook is unusable."),
        ),
        wide=(Column("Confidence", "spec.match.minConfidence", "Minimum confidence.", "integer"),),
    ),
    Resource(
        kinds.AGENT,
        Agent,
        "agt",
        columns=(
            Column("Role", "spec.role", "Role of the agent."),
            Column("Quarantined", "status.quarantine.offence", "Reason for the quarantine, if any."),
            Column("Suspicion", "status.suspicion", "Number of late, missing or inconsistent statements.", "integer"),
        ),
        wide=(
            Column("ServiceAccount", "spec.serviceAccount", "ServiceAccount of the agent."),
            Column("Expires", "spec.publicKeys[0].notAfter", "Expiry of the first key."),
        ),
    ),
    Resource(
        kinds.DIAGNOSIS_RULE,
        DiagnosisRule,
        "drule",
        columns=(
            Column("Source", "spec.source", "Log, Event or Condition."),
            Column("Ignore", "spec.ignore", "Whether the message is known noise.", "boolean"),
            Column("Accepted", 'status.conditions[?(@.type=="Accepted")].status', "Whether the rule is valid."),
        ),
        wide=(Column("Message", 'status.conditions[?(@.type=="Accepted")].message', "Why the rule is invalid."),),
    ),
    Resource(
        FIX_PROPOSAL,
        FixProposal,
        "fix",
        columns=(
            Column("Author", "spec.author", "The proposer."),
            Column("Incident", "status.incident", "The Incident that handles the fix."),
            Column("Phase", "status.phase", "Progress."),
            Column("Verdict", "status.verdict", "The result."),
        ),
        wide=(Column("Message", "status.message", "Details of the phase or verdict."),),
    ),
    Resource(
        CHANGE_QUERY,
        ChangeQuery,
        "chq",
        columns=(Column("Requester", "spec.requester.username", "Creator of the query."),),
        wide=(Column("Since", "spec.since", "Start of the period."),),
    ),
    Resource(
        kinds.SERVICE_PROFILE,
        ServiceProfile,
        "sprof",
        columns=(
            Column("Tier", "spec.tier", "Service tier."),
            Column("Team", "spec.team", "Owning team."),
            Column("Targets", "spec.targets", "Matched workloads; empty matches the whole namespace."),
        ),
        wide=(
            Column("Cost", "spec.cost.perMinute", "Cost per minute of full outage."),
            Column("Currency", "spec.cost.currency", "Currency of the cost."),
            Column("Users", "spec.users", "Concurrent users.", "integer"),
        ),
    ),
)
