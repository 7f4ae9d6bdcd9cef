import { ArrowRight } from "lucide-react";
import { Link } from "wouter";
import { incidentPath } from "../api/client";
import { Badge } from "../design/Badge";
import { PhaseBadge, RequestCountdown, SeverityBadge } from "../incident/badges";
import type { HeldRow } from "./useHeldOrder";

export function AttentionItem({ incident, isRemoved }: HeldRow) {
  const { approveBy, claimedBy } = incident;
  const title = incident.target || incident.name;
  const status = approveBy ? <RequestCountdown incident={incident} /> : <PhaseBadge incident={incident} />;
  return (
    <li className="row">
      <div className="attention-text">
        <div className="row">
          <strong>{title}</strong>
          <span className="muted">{incident.namespace}</span>
          <SeverityBadge incident={incident} />
          {incident.isOngoing && <Badge tone="bad">Ongoing</Badge>}
          {claimedBy && <span className="muted small">Claimed by {claimedBy}</span>}
        </div>
        <p className="muted">{incident.headline}</p>
      </div>
      {isRemoved ? <Badge>No longer in this list</Badge> : status}
      <Link className={approveBy ? "button primary" : "button"} href={incidentPath(incident)}>
        {approveBy ? "Review plan" : "Investigate"}
        <span className="visually-hidden">: {title}</span>
        <ArrowRight />
      </Link>
    </li>
  );
}
