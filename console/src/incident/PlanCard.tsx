import type { Schemas } from "../api/client";
import { Badge } from "../design/Badge";
import { Card } from "../design/Card";
import { Facts } from "../design/Facts";
import { capitalize, formatDuration, humanize } from "../design/format";
import { Notice } from "../design/Notice";
import { StatusItem } from "../design/StatusItem";
import { PlanSteps } from "./PlanSteps";
import { ProposedFix } from "./ProposedFix";
import { RepositoryChange } from "./RepositoryChange";

export function PlanCard({
  incident: { plan, rejectedPlans, nextSteps, summary, autonomy },
}: {
  incident: Schemas["IncidentResponse"];
}) {
  const shortenAdvice = (step: Schemas["StepView"]) =>
    step.verb === "None" && summary.outcome && nextSteps.some((text) => text.includes(step.summary))
      ? { ...step, summary: "escalate to on-call with the advice above" }
      : step;
  return (
    <Card title={plan?.fixProposal ? "Proposed fix" : "Plan"} actions={plan && <Badge>{plan.risk} risk</Badge>}>
      {plan ? (
        <>
          {plan.proposalOnly && (
            <Notice>
              <strong>Proposal only.</strong> {plan.proposalReason}
            </Notice>
          )}
          {plan.fixProposal && <ProposedFix fix={plan.fixProposal} />}
          <PlanSteps steps={plan.steps.map(shortenAdvice)} />
          {plan.repository && <RepositoryChange change={plan.repository} />}
          <Facts
            items={{
              "Blast radius": capitalize(plan.blastRadius),
              "Needs approval": !autonomy && capitalize(plan.approvalReason),
              "Preset auto": autonomy && capitalize(autonomy.underAuto),
              Verification: `Must stay healthy for ${formatDuration(plan.settleSeconds)}, within ${formatDuration(plan.verificationSeconds)}`,
              Runbook: !plan.fixProposal && plan.runbook,
              FixProposal: plan.fixProposal?.name,
            }}
          />
          {autonomy && <AutonomyDetails autonomy={autonomy} />}
        </>
      ) : (
        <p className="muted">No fix is proposed.</p>
      )}
      {rejectedPlans.length > 0 && (
        <details open={!plan}>
          <summary>Rejected Runbooks ({rejectedPlans.length})</summary>
          <ul className="divided">
            {rejectedPlans.map(({ runbook, reason, message }, index) => (
              <StatusItem key={index} name={runbook} status={humanize(reason)}>
                {message}
              </StatusItem>
            ))}
          </ul>
        </details>
      )}
    </Card>
  );
}

function AutonomyDetails({ autonomy }: { autonomy: Schemas["AutonomyView"] }) {
  return (
    <details>
      <summary>Who applies this plan</summary>
      <Facts
        items={{
          "In mode Auto": `${humanize(autonomy.decision)}: ${autonomy.reason}`,
          Rule: autonomy.rule,
          Proof: autonomy.proof,
          ...autonomy.facts,
          Concerns: autonomy.concerns.length > 0 && autonomy.concerns.map((text) => <p key={text}>{text}</p>),
        }}
      />
    </details>
  );
}
