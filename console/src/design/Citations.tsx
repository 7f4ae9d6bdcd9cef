import type { Schemas } from "../api/client";

export function Citations({ citations }: { citations: Schemas["Citation"][] }) {
  return (
    <ul className="divided">
      {citations.map(({ kind, ref, path, value }, index) => (
        <li key={index}>
          <p className="muted small">{[kind, ref, path].filter(Boolean).join(" · ")}</p>
          <code>{value}</code>
        </li>
      ))}
    </ul>
  );
}
