import { capitalize } from "./format";
import { Notice } from "./Notice";

/** The data that the server could not read. */
export function Gaps({ gaps }: { gaps: string[] }) {
  if (!gaps.length) return null;
  return (
    <Notice tone="plain">
      {gaps.map((gap, index) => (
        <p key={index} className="small">
          {capitalize(gap)}
        </p>
      ))}
    </Notice>
  );
}
