import { Link } from "wouter";
import { incidentPath } from "../api/client";
import { Badge } from "../design/Badge";
import { humanize } from "../design/format";
import { PhaseBadge, SeverityBadge } from "../incident/badges";
import { Ago } from "../live/Ago";
import type { HeldRow } from "./useHeldOrder";

export function IncidentRow({ incident, isRemoved, root }: HeldRow & { root?: HeldRow["incident"] }) {
  const { certainty, rootIncident, openedAt } = incident;
  return (
    <tr className={root && "effect"}>
      <td>
        <Link href={incidentPath(incident)}>{incident.target || incident.name}</Link>
        <p className="muted small">{[incident.namespace, incident.alert].filter(Boolean).join(" · ")}</p>
      </td>
      <td>
        <SeverityBadge incident={incident} />
      </td>
      <td>{isRemoved ? <Badge>No longer in this list</Badge> : <PhaseBadge incident={incident} />}</td>
      <td data-label="Cause">
        {incident.correction ? <s>{humanize(incident.cause)}</s> : humanize(incident.cause)}
        {certainty && <p className="muted small">{incident.correction ?? humanize(certainty)}</p>}
      </td>
      <td data-label="Fix">
        {incident.fix}
        {rootIncident && <p className="muted small">Effect of {root?.target || rootIncident}</p>}
      </td>
      <td data-label="Claimed by">{incident.claimedBy}</td>
      <td className="muted">{openedAt && <Ago at={openedAt} />}</td>
    </tr>
  );
}
