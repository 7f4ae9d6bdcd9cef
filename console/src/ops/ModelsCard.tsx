import { Async } from "../design/Async";
import { Card } from "../design/Card";
import { capitalize, formatMoney, formatNumber } from "../design/format";
import { Meter } from "../design/Meter";
import { StatusItem } from "../design/StatusItem";
import { useStatus } from "./queries";

const formatUsd = (value: number) => formatMoney(value, "USD");

export function ModelsCard() {
  return (
    <Card title="Language models">
      <Async query={useStatus()}>
        {({ models, budgets }) => (
          <ul className="divided">
            {models.length === 0 && (
              <li className="muted">No model calls are reported. Diagnosis also works without a model.</li>
            )}
            {models.map((model) => (
              <StatusItem key={model.name} name={model.name} status={model.state} tone={model.tone}>
                <p>
                  {formatNumber(model.succeeded)} calls succeeded · {formatNumber(model.failed)} failed
                  {model.meanLatencySeconds !== null && ` · ${formatNumber(model.meanLatencySeconds)} s mean latency`}
                </p>
                <p>
                  {formatUsd(model.spentUsd)} spent · {formatUsd(model.savedUsd)} saved
                </p>
              </StatusItem>
            ))}
            {budgets.map(({ period, spentUsd, capUsd }) => (
              <li key={period} className="stack tight">
                <p className="row spread">
                  {capitalize(period)}
                  <span className="muted">
                    {formatUsd(spentUsd)} {capUsd === null ? "(no cap)" : `of ${formatUsd(capUsd)}`}
                  </span>
                </p>
                {capUsd !== null && (
                  <Meter
                    label={`Budget used: ${period}`}
                    value={spentUsd}
                    max={capUsd}
                    tone={spentUsd >= capUsd ? "bad" : "info"}
                  />
                )}
              </li>
            ))}
          </ul>
        )}
      </Async>
    </Card>
  );
}
