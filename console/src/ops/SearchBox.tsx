import { useEffect, useEffectEvent, useRef, useState } from "react";

const DEBOUNCE_MS = 200;

export function SearchBox({ value, onChange }: { value: string; onChange: (value: string) => void }) {
  const input = useRef<HTMLInputElement>(null);
  const [draft, setDraft] = useState<string>();
  const commit = useEffectEvent((text: string) => {
    onChange(text);
    setDraft(undefined);
  });

  useEffect(() => {
    if (draft === undefined) return;
    const timer = setTimeout(() => commit(draft), DEBOUNCE_MS);
    return () => clearTimeout(timer);
  }, [draft]);

  useEffect(() => {
    function focusOnShortcut(event: KeyboardEvent) {
      if (event.key !== "k" || !(event.ctrlKey || event.metaKey)) return;
      event.preventDefault();
      input.current?.focus();
    }
    addEventListener("keydown", focusOnShortcut);
    return () => removeEventListener("keydown", focusOnShortcut);
  }, []);

  return (
    <input
      ref={input}
      id="incident-search"
      type="search"
      aria-label="Search Incidents"
      aria-keyshortcuts="Control+K Meta+K"
      placeholder="Search workload, alert or cause (Ctrl+K)"
      maxLength={256}
      value={draft ?? value}
      onChange={(event) => setDraft(event.target.value)}
    />
  );
}
