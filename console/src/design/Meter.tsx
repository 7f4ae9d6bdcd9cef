import type { Tone } from "./ToneIcon";

export function Meter({
  label,
  value,
  max = 100,
  tone = "info",
}: {
  label: string;
  value: number;
  max?: number;
  tone?: Tone;
}) {
  const percent = max > 0 ? Math.round(Math.min(1, Math.max(0, value / max)) * 100) : 0;
  return (
    <div className="meter" data-tone={tone} role="meter" aria-label={label} aria-valuenow={percent}>
      <div style={{ width: `${percent}%` }} />
    </div>
  );
}
