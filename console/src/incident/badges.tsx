import { RefreshCw } from "lucide-react";
import type { Schemas } from "../api/client";
import { Badge } from "../design/Badge";
import { ToneIcon, type Tone } from "../design/ToneIcon";
import { Countdown } from "../live/Countdown";

type Summary = Schemas["IncidentSummary"];

const SEVERITY_TONES = { Critical: "bad", Warning: "warn", Info: "plain" } as const;

/** Return the server's tone, with separate colours for waiting and running Incidents. */
export function getDisplayTone({ approveBy, tone, isOpen, needsAttention }: Summary): Tone {
  if (approveBy) return "warn";
  if (needsAttention) return tone === "good" ? "warn" : "bad";
  return isOpen && tone === "plain" ? "info" : tone;
}

export function SeverityBadge({ incident: { severity, isOpen } }: { incident: Summary }) {
  return <Badge tone={isOpen ? SEVERITY_TONES[severity] : "plain"}>{severity}</Badge>;
}

export function PhaseBadge({ incident }: { incident: Summary }) {
  const tone = getDisplayTone(incident);
  return (
    <Badge tone={tone}>
      {tone === "info" ? <RefreshCw /> : <ToneIcon tone={tone} />}
      {incident.label}
    </Badge>
  );
}

/** The time until a request expires. */
export function RequestCountdown({ incident: { approveBy } }: { incident: Summary }) {
  return approveBy && <Countdown label="Expires in" until={approveBy} />;
}
