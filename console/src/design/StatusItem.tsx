import type { ReactNode } from "react";
import { Badge } from "./Badge";
import type { Tone } from "./ToneIcon";

/** A list item with a name, a status badge and optional details. */
export function StatusItem({
  name,
  status,
  tone,
  children,
}: {
  name: ReactNode;
  status: string;
  tone?: Tone;
  children?: ReactNode;
}) {
  return (
    <li>
      <div className="row spread">
        <strong>{name}</strong>
        <Badge tone={tone}>{status}</Badge>
      </div>
      {children && <div className="muted small">{children}</div>}
    </li>
  );
}
