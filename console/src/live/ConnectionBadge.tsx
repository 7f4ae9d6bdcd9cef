import { Radio, WifiOff } from "lucide-react";
import { Badge } from "../design/Badge";
import { capitalize } from "../design/format";
import type { Connection } from "./stream";

const TONES = { connecting: "plain", live: "good", stale: "warn", disconnected: "bad" } as const;

export function ConnectionBadge({ connection: { state, latencyMs } }: { connection: Connection }) {
  return (
    <Badge tone={TONES[state]}>
      {state === "disconnected" ? <WifiOff /> : <Radio />}
      <span role="status" aria-label="Connection">
        {capitalize(state)}
      </span>
      {state === "live" && <span title="Round trip to the server">· {latencyMs} ms</span>}
    </Badge>
  );
}
