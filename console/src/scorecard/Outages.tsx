import type { Schemas } from "../api/client";

export function Outages({ score }: { score: Schemas["OutageScore"] }) {
  const { total, withoutPage, withoutPageFixed, withoutPageUndone, avoidable, paged, unknown } = score;
  const overruled = `${score.avoidableRejected} rejected and ${score.avoidableUndone} undone by a user`;
  const fixed = `${withoutPageFixed} fixed by the operator, ${withoutPageUndone} undone by a user`;
  const counts = [
    { count: withoutPage, label: "ended without a page", detail: withoutPage > 0 && fixed },
    { count: avoidable, label: "more would have under the preset auto", detail: avoidable > 0 && overruled },
    { count: paged, label: "would still have paged", detail: unknown > 0 && `${unknown} more unknown` },
  ];
  return (
    <div role="group" aria-label="Outages" className="outage-score">
      <strong>
        {total} {total === 1 ? "outage" : "outages"}
      </strong>
      {counts.map(({ count, label, detail }) => (
        <div key={label}>
          <p>
            <strong>{count}</strong> {label}
          </p>
          {detail && <p className="muted small">{detail}</p>}
        </div>
      ))}
    </div>
  );
}
