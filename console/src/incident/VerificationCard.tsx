import type { Schemas } from "../api/client";
import { Badge } from "../design/Badge";
import { Card } from "../design/Card";
import { formatTime, humanize } from "../design/format";
import { Meter } from "../design/Meter";
import { StatusItem } from "../design/StatusItem";
import { useSecondsUntil } from "../live/clock";
import { Countdown } from "../live/Countdown";

const TONES = { Pass: "good", Fail: "bad", Inconclusive: "warn" } as const;

function WindowMeter({ startedAt, deadline }: { startedAt: string; deadline: string }) {
  const elapsed = -useSecondsUntil(startedAt);
  return <Meter label="Verification window elapsed" value={elapsed} max={elapsed + useSecondsUntil(deadline)} />;
}

export function VerificationCard({
  verification,
  recovered,
  isRunning,
}: {
  verification: Schemas["Verification"];
  recovered?: Schemas["Condition"] | null | undefined;
  isRunning: boolean;
}) {
  const { result, startedAt, deadline, wellSince, checks, message, undoChecked } = verification;
  const status =
    isRunning && deadline ? (
      <Countdown tone="info" label="Window ends in" until={deadline} />
    ) : (
      result && <Badge tone={TONES[result]}>{result}</Badge>
    );
  return (
    <Card title="Verification" actions={status}>
      {isRunning && startedAt && deadline && <WindowMeter startedAt={startedAt} deadline={deadline} />}
      {message && !checks.some(({ name }) => message.includes(`${name}: `)) && <p>{message}</p>}
      {isRunning && wellSince && <p>Healthy since {formatTime(wellSince)}.</p>}
      <ul className="divided">
        {isRunning && recovered && (
          <StatusItem
            name="Service"
            status={recovered.status === "True" ? "Recovered" : "Recovery withdrawn"}
            tone={recovered.status === "True" ? "good" : "bad"}
          >
            {formatTime(recovered.lastTransitionTime)}: {recovered.message}
          </StatusItem>
        )}
        {checks.map((check, index) => (
          <StatusItem key={index} name={humanize(check.name)} status={check.result} tone={TONES[check.result]}>
            {check.message}
          </StatusItem>
        ))}
        {undoChecked && <StatusItem name="Undo" status={undoChecked} tone={TONES[undoChecked]} />}
      </ul>
    </Card>
  );
}
