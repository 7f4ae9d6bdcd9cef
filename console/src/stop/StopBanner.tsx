import { useState } from "react";
import { api, unwrap, type Schemas } from "../api/client";
import { Button } from "../design/Button";
import { formatDateTime } from "../design/format";
import { Notice } from "../design/Notice";
import { StopDialog } from "./StopDialog";
import { useStops } from "./useStops";

type Stop = Schemas["Stop"];

const nameScope = ({ namespace }: Stop) => (namespace ? `namespace ${namespace}` : "all namespaces");

function describeStop({ stoppedBy, stoppedAt, reason }: Stop): string {
  const time = stoppedAt ? ` on ${formatDateTime(stoppedAt)}` : "";
  return `Stopped by ${stoppedBy || "the circuit breaker"}${time}${reason && `: ${reason}`}`;
}

export function StopBanner() {
  const { data } = useStops();
  // The dialog retains the stop that the user selected, so that it cannot end a later one.
  const [selected, select] = useState<Stop>();
  return (
    <>
      {data?.items.map((stop) => (
        <Notice key={stop.namespace ?? ""} tone="bad" role="alert">
          <div className="stop-banner row">
            <div>
              <strong>Fixes are stopped in {nameScope(stop)}.</strong> Diagnosis and paging continue.
              <p>{describeStop(stop)}</p>
            </div>
            <Button className="no-print" onClick={() => select(stop)}>
              Resume fixes
            </Button>
          </div>
        </Notice>
      ))}
      {selected && (
        <StopDialog
          title={`Resume fixes in ${nameScope(selected)}?`}
          submitLabel="Resume fixes"
          effects={data?.resumeEffects}
          send={(reason) => {
            const { namespace, stoppedAt } = selected;
            return unwrap(api.POST("/api/v1/resume", { body: { reason, namespace, stoppedAt } }));
          }}
          onClose={() => select(undefined)}
        >
          <Notice tone="warn">{describeStop(selected)}</Notice>
        </StopDialog>
      )}
    </>
  );
}
