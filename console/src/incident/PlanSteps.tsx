import type { Schemas } from "../api/client";
import { CodeText } from "../design/CodeText";
import { Diff } from "../design/Diff";
import { capitalize } from "../design/format";
import { Notice } from "../design/Notice";

export function PlanSteps({ steps }: { steps: Schemas["StepView"][] }) {
  return (
    <ol className="stack">
      {steps.map((step, index) => (
        <li key={index} className="stack tight">
          {step.action === "PatchObject" ? (
            <strong>Changes to {step.target}</strong>
          ) : (
            <div>
              <strong>{capitalize(step.summary)}</strong>
              <p className="muted small">
                {step.action} · {step.target}
              </p>
            </div>
          )}
          {step.diff.map((lines, hunk) => (
            <Diff key={hunk} lines={lines} />
          ))}
          {step.diffNote && (
            <p className="muted">
              <CodeText text={step.diffNote} />
            </p>
          )}
          {!step.canUndo && step.verb !== "None" && (
            <Notice tone="warn">This step cannot be undone{step.undoReason ? `: ${step.undoReason}` : "."}</Notice>
          )}
        </li>
      ))}
    </ol>
  );
}
