import { ApiError } from "../api/client";
import { Button } from "./Button";
import { capitalize } from "./format";
import { Notice } from "./Notice";

export function ErrorNotice({ error, onRetry }: { error: Error; onRetry?: () => void }) {
  return (
    <Notice tone="bad" role="alert">
      <div className="row spread">
        <div>
          <strong>{capitalize(error.message)}</strong>
          {error instanceof ApiError && <p>{capitalize(error.advice)}</p>}
        </div>
        {onRetry && <Button onClick={onRetry}>Retry</Button>}
      </div>
    </Notice>
  );
}
