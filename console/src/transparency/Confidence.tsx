import { Meter } from "../design/Meter";

export function Confidence({ percent }: { percent: number }) {
  return (
    <div>
      <p className="row spread small">
        <span className="muted">Confidence</span>
        <strong>{percent} of 100</strong>
      </p>
      <Meter label="Confidence" value={percent} />
    </div>
  );
}
