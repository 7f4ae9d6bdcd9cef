import { Async } from "../design/Async";
import { Card } from "../design/Card";
import { formatNumber } from "../design/format";
import { StatusItem } from "../design/StatusItem";
import { useStatus } from "./queries";

export function DeliveryCard() {
  return (
    <Card title="Destinations and sinks">
      <Async query={useStatus()}>
        {({ destinations, sinks }) =>
          destinations.length + sinks.length === 0 ? (
            <p className="muted">No delivery metrics are available.</p>
          ) : (
            <ul className="divided">
              {Object.entries({ Destination: destinations, Sink: sinks }).flatMap(([kind, items]) =>
                items.map(({ name, state, tone, succeeded, failed }) => (
                  <StatusItem key={kind + name} name={name} status={state} tone={tone}>
                    {kind} · {formatNumber(succeeded)} delivered · {formatNumber(failed)} failed
                  </StatusItem>
                )),
              )}
            </ul>
          )
        }
      </Async>
    </Card>
  );
}
