import { Badge } from "../design/Badge";

export interface Check {
  name: string;
  /** Null if the check could not run. */
  passed: boolean | null;
  detail: string;
}

export function CheckList({ checks }: { checks: Check[] }) {
  return (
    <ul className="divided check-results">
      {checks.map(({ name, passed, detail }, index) => (
        <li key={index}>
          <div>
            <strong>{name}</strong>
            <p className="muted small">{detail}</p>
          </div>
          {passed === null ? (
            <Badge tone="warn">Not checked</Badge>
          ) : (
            <Badge tone={passed ? "good" : "bad"}>{passed ? "Passed" : "Failed"}</Badge>
          )}
        </li>
      ))}
    </ul>
  );
}
