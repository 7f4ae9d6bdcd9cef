import type { Schemas } from "../api/client";
import { useMe } from "../api/queries";
import { Dialog } from "../design/Dialog";
import { Facts } from "../design/Facts";
import { Field } from "../design/Field";
import { Form, type FormValues } from "../design/Form";
import { capitalize, formatDuration } from "../design/format";
import { Notice } from "../design/Notice";
import { scheduleRefresh } from "../live/refresh";
import { ACTIONS, submitDecision, type PendingDecision } from "./actions";
import { PlanSteps } from "./PlanSteps";
import { ProposedFix } from "./ProposedFix";
import { RepositoryChange } from "./RepositoryChange";

const SNOOZE_SECONDS = [900, 3600, 4 * 3600, 24 * 3600];

interface Props {
  pending: PendingDecision;
  onDone: (result: Schemas["DecisionResult"]) => void;
  onClose: () => void;
}

export function DecisionDialog({ pending, onDone, onClose }: Props) {
  const { summary, plan, attempts, snooze, overview } = pending.incident;
  const { action, effect, warnings, planDigest } = pending.decision;
  const user = useMe().data?.name;
  const approvedPlan = action === "Approve" ? plan : null;
  const reverts = action === "Undo" || action === "Lift";
  const undoSteps = reverts && attempts.findLast((attempt) => attempt.planDigest === planDigest)?.undo;

  async function submit(values: FormValues) {
    try {
      onDone(await submitDecision(pending, values));
    } finally {
      scheduleRefresh({ queryKey: ["incident", summary.namespace, summary.name] });
    }
  }

  return (
    <Dialog title={reverts ? `${action} the fix` : `${action}: ${summary.target || summary.name}`} onClose={onClose}>
      <Form submitLabel={ACTIONS[action].confirmLabel} onSubmit={submit} onCancel={onClose}>
        {/* The server describes a snooze of the default duration, which the user can change here. */}
        <p>{action === "Snooze" ? "Pause reminders and escalation for this Incident." : capitalize(effect)}</p>
        {approvedPlan?.fixProposal && <ProposedFix fix={approvedPlan.fixProposal} />}
        {approvedPlan && <PlanSteps steps={approvedPlan.steps} />}
        {approvedPlan?.repository && <RepositoryChange change={approvedPlan.repository} />}
        {undoSteps && (
          <pre className="diff">
            {undoSteps.map((step, index) => (
              <span key={index}>{step}</span>
            ))}
          </pre>
        )}
        {approvedPlan && overview?.caution && <Notice tone="warn">{overview.caution}</Notice>}
        {warnings.map((warning) => (
          <Notice key={warning} tone="warn">
            {capitalize(warning)}
          </Notice>
        ))}
        <Facts
          items={{
            Namespace: summary.namespace,
            "Blast radius": approvedPlan?.blastRadius,
            "Needs approval": approvedPlan && overview?.reason,
            "Plan digest": planDigest && <code>{planDigest}</code>,
            "Recorded as": user,
          }}
        />
        {action === "Note" && (
          <Field label="Note">
            <textarea name="text" rows={4} maxLength={1024} required />
          </Field>
        )}
        {(planDigest || action === "Close") && (
          <Field label="Reason (optional)">
            <textarea name="reason" rows={2} maxLength={1024} />
          </Field>
        )}
        {action === "Snooze" && (
          <Field label="Duration">
            <select name="seconds" defaultValue={3600}>
              {SNOOZE_SECONDS.map((seconds) => (
                <option key={seconds} value={seconds}>
                  {formatDuration(seconds)}
                </option>
              ))}
              {snooze && <option value={0}>End the current snooze</option>}
            </select>
          </Field>
        )}
      </Form>
    </Dialog>
  );
}
