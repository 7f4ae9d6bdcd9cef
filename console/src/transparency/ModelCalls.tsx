import type { Schemas } from "../api/client";
import { Badge } from "../design/Badge";
import { Card } from "../design/Card";
import { formatNumber, humanize, NO_VALUE } from "../design/format";
import { Table } from "../design/Table";

export function ModelCalls({ reasoning: { modelCalls, modelCostUsd } }: { reasoning: Schemas["ReasoningView"] }) {
  return (
    <Card
      title="Language models"
      flush={modelCalls.length > 0}
      actions={<Badge>{modelCostUsd === null ? "No cost" : `Total: ${modelCostUsd} USD`}</Badge>}
    >
      {modelCalls.length ? (
        <Table
          label="Model requests"
          columns={["Model", "Prompt", "Result", "Input tokens", "Output tokens", "Latency (ms)", "Cost (USD)"]}
          rows={modelCalls.map((call) => [
            call.model,
            call.prompt,
            <>
              {humanize(call.result)}
              {call.notes.map((note, index) => (
                <p key={index} className="muted small">
                  {note}
                </p>
              ))}
            </>,
            ...[call.inputTokens, call.outputTokens, call.milliseconds].map((value) =>
              value == null ? NO_VALUE : formatNumber(value),
            ),
            call.costUsd,
          ])}
        />
      ) : (
        <p className="muted">No language model was called for this Incident.</p>
      )}
    </Card>
  );
}
