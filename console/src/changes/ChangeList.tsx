import { Check, Copy } from "lucide-react";
import { useState } from "react";
import type { Schemas } from "../api/client";
import { Badge } from "../design/Badge";
import { Button } from "../design/Button";
import { capitalize, formatTime } from "../design/format";
import { Notice } from "../design/Notice";
import { Ago } from "../live/Ago";
import "./changes.css";

export function ChangeList({ items }: { items: Schemas["ChangeView"][] }) {
  return (
    <ul className="divided changes">
      {items.map(
        (
          { id, at, object, description, differences, isRelated, isWithheld, revertCommand, caution, obstacle },
          index,
        ) => (
          <li key={`${id}-${index}`} className="change">
            <p className="small">
              {formatTime(at)}{" "}
              <span className="muted">
                <Ago at={at} />
              </span>
            </p>
            <div>
              <p className="row">
                <strong>{object}</strong>
                <span className="muted">{description}</span>
                {isRelated && <Badge tone="warn">Related</Badge>}
                {isWithheld && <Badge>Shared</Badge>}
              </p>
              {isWithheld ? (
                <p className="muted small">The content is not shown. An administrator can preview and revert it.</p>
              ) : (
                differences.map((line, index) => <pre key={index}>{line}</pre>)
              )}
              {caution && <Notice tone="warn">{caution}</Notice>}
            </div>
            {revertCommand && <Command text={revertCommand} label={`Copy the revert command for ${object}`} />}
            {obstacle && <p className="muted small">Cannot be reverted. {capitalize(obstacle)}.</p>}
          </li>
        ),
      )}
    </ul>
  );
}

/** Browsers offer the clipboard only over HTTPS and on localhost. Elsewhere, a click selects the command. */
function Command({ text, label }: { text: string; label: string }) {
  const [isCopied, setCopied] = useState(false);
  const copy = () => void navigator.clipboard.writeText(text).then(() => setCopied(true));
  return (
    <div className="change-command">
      <code>{text}</code>
      {window.isSecureContext && (
        <Button variant="ghost" aria-label={isCopied ? "Copied" : label} onClick={copy} onBlur={() => setCopied(false)}>
          {isCopied ? <Check /> : <Copy />}
        </Button>
      )}
    </div>
  );
}
