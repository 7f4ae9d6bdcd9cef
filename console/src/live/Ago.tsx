import { formatDateTime, formatDuration } from "../design/format";
import { useSecondsUntil } from "./clock";

export function Ago({ at }: { at: string }) {
  const [largestUnit] = formatDuration(-useSecondsUntil(at)).split(" ");
  return (
    <time className="nowrap" dateTime={at} title={formatDateTime(at)}>
      {largestUnit} ago
    </time>
  );
}
