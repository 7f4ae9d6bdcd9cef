import type { Schemas } from "../api/client";
import { CodeText } from "../design/CodeText";
import { Notice } from "../design/Notice";

export function ProposedFix({ fix: { author, reason, warning } }: { fix: Schemas["ProposedFixView"] }) {
  return (
    <>
      <p>
        Proposed by <strong>{author}</strong>
      </p>
      <figure className="author-claim">
        <figcaption className="muted small">The author’s claim, which the operator has not checked</figcaption>
        <blockquote>{reason}</blockquote>
      </figure>
      {warning && (
        <Notice tone="warn">
          <CodeText text={warning} />
        </Notice>
      )}
    </>
  );
}
