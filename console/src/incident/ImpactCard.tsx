import type { Schemas } from "../api/client";
import { Card } from "../design/Card";
import { Facts } from "../design/Facts";
import { formatNumber } from "../design/format";
import { Gaps } from "../design/Gaps";

export function ImpactCard({ impact }: { impact: Schemas["Impact"] }) {
  const estimates = Object.entries({
    Duration: impact.minutes,
    Failed: impact.failed,
    Users: impact.users,
    Cost: impact.money,
    "Error budget": impact.errorBudget,
  }).flatMap(([label, estimate]) => (estimate ? { label, ...estimate } : []));
  return (
    <Card title="Estimated impact">
      <Facts
        items={Object.fromEntries(
          estimates.map(({ label, value, unit }) => [label, `${formatNumber(Number(value))} ${unit}`]),
        )}
      />
      {impact.endUnconfirmed && <p className="muted small">The end of the impact is not confirmed.</p>}
      <details>
        <summary>Basis and range</summary>
        <div className="stack tight small">
          {estimates.map(({ label, low, high, unit, formula, source }) => (
            <p key={label}>
              <strong>
                {label}: {low}–{high} {unit}.
              </strong>{" "}
              {formula} ({source})
            </p>
          ))}
          <Gaps gaps={impact.unknown} />
        </div>
      </details>
    </Card>
  );
}
