import type { IncidentRef } from "../api/client";
import { useIncidentPart } from "../api/queries";
import { Async } from "../design/Async";
import { Badge } from "../design/Badge";
import { Card } from "../design/Card";
import { Gaps } from "../design/Gaps";
import { Ago } from "../live/Ago";

export function ChangesCard({ incident }: { incident: IncidentRef }) {
  return (
    <Card title="Recent changes">
      <Async query={useIncidentPart(incident, "changes")}>
        {({ items, gaps }) => (
          <>
            {items.length + gaps.length === 0 && (
              <p className="muted">No changes were recorded before this Incident.</p>
            )}
            {items.length > 0 && (
              <ul className="divided">
                {items.map(({ at, object, description, differences, isRelated }, index) => (
                  <li key={index}>
                    <p className="row">
                      <strong>{object}</strong>
                      {isRelated && <Badge tone="warn">Related</Badge>}
                      <span className="muted small">
                        <Ago at={at} />
                      </span>
                    </p>
                    <p>{description}</p>
                    <pre className="muted">{differences.join("\n")}</pre>
                  </li>
                ))}
              </ul>
            )}
            <Gaps gaps={gaps} />
          </>
        )}
      </Async>
    </Card>
  );
}
