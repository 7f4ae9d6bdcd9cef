import type { Schemas } from "../api/client";
import { Citations } from "../design/Citations";

export function EvidenceDetails({ citations }: { citations: Schemas["Citation"][] }) {
  if (!citations.length) return null;
  return (
    <details>
      <summary>Evidence ({citations.length})</summary>
      <Citations citations={citations} />
    </details>
  );
}
