import type { Schemas } from "../api/client";

const TONES: Record<string, string> = { "+": "good", "-": "bad" };

export function Diff({ lines }: { lines: Schemas["DiffLine"][] }) {
  return (
    <pre className="diff">
      {lines.map(({ mark, text }, index) => (
        <span key={index} data-tone={TONES[mark]}>
          <span className="diff-mark">{mark}</span>
          {text}
        </span>
      ))}
    </pre>
  );
}
