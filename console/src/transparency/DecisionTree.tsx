import type { Schemas } from "../api/client";
import { Badge } from "../design/Badge";
import { Card } from "../design/Card";
import { capitalize } from "../design/format";

type DecisionNode = Schemas["DecisionNode"];

/** The chosen path runs down the trunk; the alternatives branch off at each stage. */
export function DecisionTree({ nodes }: { nodes: DecisionNode[] }) {
  const stages = [...new Set(nodes.map((node) => node.stage))];
  return (
    <Card title="Decision tree">
      <ol className="decision-tree">
        {stages.map((stage) => (
          <li key={stage}>
            <h3 className="muted small">{capitalize(stage)}</h3>
            <ul className="decision-options">
              {nodes
                .filter((node) => node.stage === stage)
                .map((node) => (
                  <Option key={node.id} node={node} />
                ))}
            </ul>
          </li>
        ))}
      </ol>
    </Card>
  );
}

function Option({ node: { label, detail, tone, chosen, stage } }: { node: DecisionNode }) {
  return (
    <li data-chosen={chosen} data-tone={tone === "plain" ? "info" : tone}>
      <p className="row spread">
        <strong>{label}</strong>
        {!chosen && <Badge>{stage === "hypothesis" || stage === "plan" ? "Not chosen" : "Superseded"}</Badge>}
      </p>
      {detail && <p className="muted small">{detail}</p>}
    </li>
  );
}
