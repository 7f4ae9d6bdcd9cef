import type { Schemas } from "../api/client";
import { Button } from "../design/Button";
import { formatNumber } from "../design/format";

export const PAGE_SIZE = 15;

interface Props {
  page: Schemas["IncidentList"];
  /** The cursors that led from the first page to this one. */
  cursors: string[];
  isLoading: boolean;
  onChange: (cursors: string[]) => void;
}

export function Pagination({ page: { total, nextCursor }, cursors, isLoading, onChange }: Props) {
  return (
    <div className="pagination row spread">
      <p className="muted small" role="status">
        {formatNumber(total)} {total === 1 ? "Incident" : "Incidents"}
        {cursors.length > 0 && `, page ${cursors.length + 1}`}
      </p>
      {(nextCursor || cursors.length > 0) && (
        <div className="row">
          <Button aria-disabled={!cursors.length} onClick={() => onChange(cursors.slice(0, -1))}>
            Newer
          </Button>
          <Button
            aria-disabled={!nextCursor || isLoading}
            onClick={() => nextCursor && !isLoading && onChange([...cursors, nextCursor])}
          >
            Older
          </Button>
        </div>
      )}
    </div>
  );
}
