import { ArrowRight } from "lucide-react";
import { Link } from "wouter";
import { incidentPath } from "../api/client";
import { Badge } from "../design/Badge";
import { humanize } from "../design/format";
import { PhaseBadge, SeverityBadge } from "../incident/badges";
import { Countdown } from "../live/Countdown";
import type { HeldRow } from "./useHeldOrder";

export function AttentionItem({ incident, isRemoved }: HeldRow) {
  const { approveBy, claimedBy } = incident;
  const title = incident.target || incident.name;
  const status = approveBy ? <Countdown label="Expires in" until={approveBy} /> : <PhaseBadge incident={incident} />;
  return (
    <li className="row">
      <div className="attention-text">
        <div className="row">
          <strong>{title}</strong>
          <span className="muted">{incident.namespace}</span>
          <SeverityBadge incident={incident} />
        </div>
        <p className="muted">
          {[
            humanize(incident.cause) || incident.alert,
            approveBy ? `Proposed: ${humanize(incident.action)}` : incident.verdict,
            claimedBy && `Claimed by ${claimedBy}`,
          ]
            .filter(Boolean)
            .join(" · ")}
        </p>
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
