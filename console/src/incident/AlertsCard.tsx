import type { Schemas } from "../api/client";
import { Card } from "../design/Card";
import { Facts } from "../design/Facts";
import { capitalize } from "../design/format";
import { StatusItem } from "../design/StatusItem";

export function AlertsCard({ alerts }: { alerts: Schemas["Alert"][] }) {
  if (!alerts.length) return null;
  return (
    <Card title="Alerts">
      <ul className="divided">
        {alerts.map(({ fingerprint, labels, annotations, status }) => (
          <StatusItem
            key={fingerprint}
            name={labels.alertname ?? fingerprint}
            status={capitalize(status)}
            tone={status === "firing" ? "bad" : "good"}
          >
            {annotations.summary}
            <details>
              <summary>Labels and annotations</summary>
              <Facts items={{ ...annotations, ...labels }} />
            </details>
          </StatusItem>
        ))}
      </ul>
    </Card>
  );
}
