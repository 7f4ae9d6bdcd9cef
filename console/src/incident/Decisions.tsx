import { useState } from "react";
import type { Schemas } from "../api/client";
import { useMe } from "../api/queries";
import { Button } from "../design/Button";
import { capitalize } from "../design/format";
import { Notice } from "../design/Notice";
import type { Tone } from "../design/ToneIcon";
import { ACTIONS, type PendingDecision } from "./actions";
import { DecisionDialog } from "./DecisionDialog";

export function Decisions({ incident }: { incident: Schemas["IncidentResponse"] }) {
  const isDemo = useMe().data?.simulated;
  const [pending, setPending] = useState<PendingDecision>();
  const [feedback, setFeedback] = useState<{ tone: Tone; lines: string[] }>();

  // Feedback such as "the plan will be applied" is outdated in the next phase. Warnings stay.
  const [phase, setPhase] = useState(incident.summary.phase);
  if (phase !== incident.summary.phase) {
    setPhase(incident.summary.phase);
    if (feedback?.tone !== "warn") setFeedback(undefined);
  }

  // Unavailable buttons stay focusable, so that keyboard and touch users can also get the reason.
  function choose(decision: Schemas["AvailableDecision"]) {
    if (!decision.enabled)
      return setFeedback({ tone: "plain", lines: [`${decision.action} is unavailable: ${decision.disabledReason}`] });
    setFeedback(undefined);
    setPending({ incident, decision });
  }

  function showResult({ message, warnings }: Schemas["DecisionResult"]) {
    setPending(undefined);
    setFeedback({ tone: warnings.length ? "warn" : "good", lines: [message, ...warnings] });
  }

  const approvalBlocker =
    incident.summary.approveBy &&
    incident.decisions.find(({ action, command }) => action === "Approve" && !command)?.disabledReason;
  return (
    <div className="no-print">
      {incident.decisions
        .filter(({ command }) => command)
        .map(({ action, command }) => (
          <p key={action}>
            To {action.toLowerCase()} this fix with your own credentials, run <code>{command}</code>
          </p>
        ))}
      <div className="decision-buttons row" role="group" aria-label="Decisions">
        {incident.decisions
          .filter(({ applicable }) => applicable)
          .sort((a, b) => Number(b.action === "Lift") - Number(a.action === "Lift"))
          .map((decision) => {
            const { action, enabled, effect, disabledReason } = decision;
            const { icon: Icon, variant } = ACTIONS[action];
            return (
              <Button
                key={action}
                variant={enabled ? variant : undefined}
                aria-disabled={!enabled}
                title={capitalize(enabled ? effect : disabledReason)}
                onClick={() => choose(decision)}
              >
                <Icon />
                {action}
              </Button>
            );
          })}
      </div>
      <div className="decision-feedback" role="status">
        {feedback ? (
          <Notice tone={feedback.tone}>
            {feedback.lines.map((line) => (
              <p key={line}>{capitalize(line)}</p>
            ))}
          </Notice>
        ) : (
          approvalBlocker && (
            <Notice tone="plain">
              Approve is unavailable: {approvalBlocker}
              {isDemo && <p>In this demo, only namespace payments is read-only.</p>}
            </Notice>
          )
        )}
      </div>
      {pending && <DecisionDialog pending={pending} onDone={showResult} onClose={() => setPending(undefined)} />}
    </div>
  );
}
