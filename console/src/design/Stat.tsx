import type { ReactNode } from "react";

export function Stat({ label, value, hint }: { label: string; value: ReactNode; hint?: ReactNode }) {
  return (
    <dl className="card stat">
      <dt className="muted">{label}</dt>
      <dd className="stat-value">{value}</dd>
      {hint && <dd className="muted small">{hint}</dd>}
    </dl>
  );
}
