import { useEffect, useRef, type KeyboardEvent } from "react";
import type { Schemas } from "../api/client";
import { formatDuration, humanize } from "../design/format";
import { ToneIcon } from "../design/ToneIcon";
import type { Player } from "./usePlayer";

export function StepList({ frames, player: { index, last, seek } }: { frames: Schemas["Frame"][]; player: Player }) {
  const listRef = useRef<HTMLOListElement>(null);
  useEffect(() => {
    const list = listRef.current;
    const current = list?.querySelector<HTMLElement>("[aria-current]");
    if (!list || !current) return;
    // scrollIntoView would also scroll the page.
    const { offsetTop, offsetHeight } = current;
    list.scrollTop = Math.min(offsetTop, Math.max(list.scrollTop, offsetTop + 2 * offsetHeight - list.clientHeight));
    if (list.contains(document.activeElement)) current.focus({ preventScroll: true });
  }, [index]);

  function handleKey(event: KeyboardEvent) {
    const step = { ArrowUp: index - 1, ArrowDown: index + 1, Home: 0, End: last }[event.key];
    if (step === undefined) return;
    event.preventDefault();
    seek(step);
  }

  const startMs = Date.parse(frames[0]?.at ?? "");
  return (
    <ol className="playback-steps" ref={listRef} onKeyDown={handleKey}>
      {frames.map((frame, step) => (
        <li key={step}>
          <button
            type="button"
            aria-current={step === index ? "step" : undefined}
            tabIndex={step === index ? 0 : -1}
            data-upcoming={step > index}
            onClick={() => seek(step)}
          >
            <ToneIcon tone={step > index ? "plain" : frame.tone === "plain" ? "info" : frame.tone} />
            <span>
              {humanize(frame.reason)} <span className="muted small">{frame.agent}</span>
            </span>
            <span className="muted small nowrap">+{formatDuration((Date.parse(frame.at) - startMs) / 1000)}</span>
          </button>
        </li>
      ))}
    </ol>
  );
}
