import type { Schemas } from "../api/client";
import { Facts } from "../design/Facts";
import { Notice } from "../design/Notice";

export function Steps({ steps }: { steps: Schemas["ToolStep"][] }) {
  return (
    <ul className="small">
      {steps.map((step) => (
        <li key={step.id}>
          {step.id} <code>{step.tool}</code> {step.arguments}{" "}
          <span className="muted">
            · {step.status}, {step.rows} {step.rows === 1 ? "row" : "rows"}
          </span>
        </li>
      ))}
    </ul>
  );
}

function Evidence({ row }: { row: Schemas["CitedRow"] }) {
  const count = row.count && (row.count === 1 ? "once" : `${row.count} times`);
  return (
    <div>
      <p>
        {row.id} {row.source}: {count ? <q>{row.text}</q> : <code>{row.text}</code>}
      </p>
      <p className="muted small">{[row.finding, count, row.time, row.health].filter(Boolean).join(" · ")}</p>
    </div>
  );
}

export function Answer({ investigation }: { investigation: Schemas["Investigation"] }) {
  const { question, engine, cause, disagreement, claims, dropped, steps, partial, model, cost, tokens } = investigation;
  return (
    <>
      <h3>{question}</h3>
      <Facts
        items={{
          "Engine's verdict": engine,
          "Model's cause": cause?.object ?? (claims.length > 0 ? "No cause established." : "No answer with evidence."),
          Interpretation: cause && <em>{cause.text}</em>,
          Caution: cause?.caution,
          Symptom: cause?.symptom,
          "Model's fix": investigation.fixProposal,
          "Model's fix (not submitted)": investigation.heldFix,
          "No fix, because": investigation.noFixReason,
          "Model's advice (unchecked)": investigation.advice?.text,
          "Suggested Runbook": investigation.advice?.runbook,
        }}
      />
      {disagreement && <Notice>Disagreement: {disagreement}</Notice>}
      {claims.length > 0 && (
        <ul className="divided">
          {claims.map(({ text, result, source, quote, evidence }, index) => (
            <li key={index}>
              <Facts
                items={{
                  Evidence: evidence?.map((row, position) => <Evidence key={position} row={row} />),
                  Quotation: !evidence && `${result} ${source}: "${quote}"`,
                  Interpretation: <em>{text}</em>,
                }}
              />
            </li>
          ))}
        </ul>
      )}
      {dropped.length > 0 && <Notice>Dropped: {dropped.join("; ")}.</Notice>}
      {partial && <Notice>Stopped early: {partial}.</Notice>}
      <details>
        <summary>Tool calls ({steps.length})</summary>
        <Steps steps={steps} />
      </details>
      <p className="muted small">
        {[model, `$${Number(cost).toFixed(4)}`, `${tokens.toLocaleString()} tokens`].filter(Boolean).join(" · ")}.
        Evidence is rendered from the cited data. Interpretations are the model's own, unchecked, and can be false.
      </p>
    </>
  );
}
