import type { Schemas } from "../api/client";

export function ConfidenceInterval({ accuracy: { low, high } }: { accuracy: Schemas["Accuracy"] }) {
  return (
    <span className="nowrap" title="95% confidence interval">
      {Math.round(low * 100)}–{Math.round(high * 100)}%
    </span>
  );
}
