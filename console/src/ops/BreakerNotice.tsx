import { Notice } from "../design/Notice";
import { useStatus } from "./queries";

export function BreakerNotice() {
  const breaker = useStatus().data?.breaker;
  if (!breaker || !(breaker.tripped || breaker.trippedNamespaces.length)) return null;
  return (
    <Notice tone="bad" role="alert">
      <strong>
        The circuit breaker has stopped remediation in{" "}
        {breaker.tripped ? "all namespaces" : breaker.trippedNamespaces.join(", ")}.
      </strong>{" "}
      {breaker.reason}
    </Notice>
  );
}
