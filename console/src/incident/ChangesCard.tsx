import { useQuery } from "@tanstack/react-query";
import { Link } from "wouter";
import { api, unwrap, type IncidentRef } from "../api/client";
import { REFRESH_INTERVAL_MS } from "../api/queries";
import { ChangeList } from "../changes/ChangeList";
import { Async } from "../design/Async";
import { Card } from "../design/Card";
import { Gaps } from "../design/Gaps";

export function ChangesCard({ incident: { namespace, name } }: { incident: IncidentRef }) {
  // Polled instead of refreshed with each update of the Incident, because a read can occupy two agents.
  const query = useQuery({
    queryKey: ["changes", namespace, name],
    queryFn: () =>
      unwrap(api.GET("/api/v1/incidents/{namespace}/{name}/changes", { params: { path: { namespace, name } } })),
    refetchInterval: REFRESH_INTERVAL_MS,
  });
  return (
    <Card title="Recent changes" actions={<Link href={`/changes?namespace=${namespace}&hours=24`}>All changes</Link>}>
      <Async query={query}>
        {({ items, gaps }) => (
          <>
            {items.length + gaps.length === 0 && (
              <p className="muted">No changes were recorded before this Incident.</p>
            )}
            {items.length > 0 && <ChangeList items={items} />}
            <Gaps gaps={gaps} />
          </>
        )}
      </Async>
    </Card>
  );
}
