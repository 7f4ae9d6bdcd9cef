import type { Schemas } from "../api/client";
import { Diff } from "../design/Diff";

export function RepositoryChange({ change }: { change: Schemas["RepositoryChangeView"] }) {
  return (
    <div className="stack tight">
      <strong>{change.summary}</strong>
      {change.diff.length > 0 && <Diff lines={change.diff} />}
    </div>
  );
}
