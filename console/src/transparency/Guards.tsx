import type { Schemas } from "../api/client";
import { Card } from "../design/Card";
import { humanize } from "../design/format";
import { CheckList } from "./CheckList";

export function Guards({ guards, tree }: { guards: Schemas["GuardResult"][]; tree: Schemas["DecisionNode"][] }) {
  const verdict = tree.find((node) => node.stage === "guard");
  return (
    <Card title="Guards">
      {guards.length ? (
        <CheckList
          checks={guards.map(({ guard, allowed, message, reason }) => ({
            name: humanize(guard),
            passed: allowed,
            detail: message || humanize(reason),
          }))}
        />
      ) : (
        <p>{verdict?.label ?? "No guard results on record"}.</p>
      )}
      <p className="muted small">Guards run before each change. A single refusal blocks it, whatever the vote.</p>
    </Card>
  );
}
