import { Timer } from "lucide-react";
import { Badge } from "../design/Badge";
import { formatDateTime, formatDuration } from "../design/format";
import type { Tone } from "../design/ToneIcon";
import { useSecondsUntil } from "./clock";

export function Countdown({ label, until, tone = "warn" }: { label: string; until: string; tone?: Tone }) {
  const seconds = useSecondsUntil(until);
  return (
    <Badge tone={tone}>
      <Timer />
      <span role="timer" title={formatDateTime(until)}>
        {seconds > 0 ? `${label} ${formatDuration(seconds)}` : "Deadline reached"}
      </span>
    </Badge>
  );
}
