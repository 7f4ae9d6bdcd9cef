import { Async } from "../design/Async";
import { Card } from "../design/Card";
import { StatusItem } from "../design/StatusItem";
import { usePolicies } from "./queries";

export function PoliciesCard() {
  return (
    <Card title="Policies">
      <Async query={usePolicies()}>
        {({ items }) => (
          <ul className="divided">
            {items.length === 0 && <li className="muted">No RemediationPolicy exists.</li>}
            {items.map(({ name, spec, conditions }) => (
              <StatusItem key={name} name={name} status={spec.mode} tone="info">
                {[
                  spec.match.namespaces.join(", "),
                  spec.minConfidence > 0 && `Minimum confidence ${spec.minConfidence}%`,
                ]
                  .filter(Boolean)
                  .join(" · ")}
                {conditions
                  .filter(({ status }) => status !== "True")
                  .map(({ type, message }) => (
                    <p key={type}>{message}</p>
                  ))}
              </StatusItem>
            ))}
          </ul>
        )}
      </Async>
    </Card>
  );
}
