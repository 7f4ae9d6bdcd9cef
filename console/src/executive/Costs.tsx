import type { Schemas } from "../api/client";
import { Card } from "../design/Card";
import { formatMoney } from "../design/format";

export function Costs({ costs }: { costs: Schemas["CostTotal"][] }) {
  return (
    <Card title="Estimated cost of outages">
      {costs.map(({ currency, value, low, high, basis }) => (
        <div key={currency}>
          <p className="row spread">
            <span className="stat-value">{formatMoney(value, currency)}</span>
            <span>
              {low === null || high === null
                ? "Range unknown"
                : `Range: ${formatMoney(low, currency)} to ${formatMoney(high, currency)}`}
            </span>
          </p>
          <p className="muted small">{basis}</p>
        </div>
      ))}
      {!costs.length && (
        <p className="muted">No estimate: it needs measured impact and a cost per minute in a ServiceProfile.</p>
      )}
    </Card>
  );
}
