import type { Schemas } from "../api/client";
import { Card } from "../design/Card";
import { Diff } from "../design/Diff";
import { formatTime, humanize } from "../design/format";
import { StatusItem } from "../design/StatusItem";
import { omitAdvice } from "./advice";

const TONES = {
  Intended: "info",
  Applied: "good",
  NoOp: "plain",
  Refused: "warn",
  Failed: "bad",
  Undoing: "info",
  Undone: "warn",
  UndoFailed: "bad",
} as const;

export function ExecutionCard({ incident: { attempts, guards, plan } }: { incident: Schemas["IncidentDetail"] }) {
  if (!attempts.length && !guards.length) return null;
  const passed = guards.filter(({ allowed }) => allowed);
  return (
    <Card title="Execution">
      <ul className="divided">
        {attempts.length === 0 && <li className="muted">No change has been attempted.</li>}
        {attempts.map(({ id, runbook, author, outcome, reason, startedAt, message }) => (
          <StatusItem
            key={id}
            name={author ? `Proposed by ${author}` : runbook}
            status={reason === "Lifted" ? reason : humanize(outcome)}
            tone={reason === "Lifted" ? "good" : TONES[outcome]}
          >
            {formatTime(startedAt)} · {omitAdvice(message, plan)}
          </StatusItem>
        ))}
        {guards
          .filter(({ allowed }) => !allowed)
          .map(({ guard, message }) => (
            <StatusItem key={guard} name={`Guard: ${guard}`} status="Blocked" tone="bad">
              {message}
            </StatusItem>
          ))}
      </ul>
      {attempts
        .flatMap(({ runs }) => runs ?? [])
        .map(({ stage, name, detail, log }) => (
          <details key={name} open>
            <summary>
              {stage} Job {name} {detail}
            </summary>
            {log && <Diff lines={log.split("\n").map((text) => ({ mark: "", text }))} />}
          </details>
        ))}
      {passed.length > 0 && (
        <details>
          <summary>Guards passed ({passed.length})</summary>
          <p className="small">{passed.map(({ guard }) => guard).join(", ")}</p>
        </details>
      )}
    </Card>
  );
}
