import type { Schemas } from "../api/client";
import { Badge } from "../design/Badge";
import { Card } from "../design/Card";
import { Facts } from "../design/Facts";

export function InsightsCard({ insights }: { insights: Schemas["Insight"][] }) {
  return (
    <Card title="Insights" actions={<Badge tone="info">Not reviewed</Badge>}>
      <p className="muted">Background from language models or past incidents. It does not affect the plan.</p>
      <ul className="divided">
        {insights.map(({ label, text, sources }, index) => (
          <li key={index}>
            <Facts items={{ [label]: text, Sources: sources.join(", ") }} />
          </li>
        ))}
      </ul>
    </Card>
  );
}
