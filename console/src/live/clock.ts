import { useSyncExternalStore } from "react";

// Deadlines use the server's clock: the browser's may be wrong, and the demo's runs at any speed.
let anchor = { serverMs: Date.now(), localMs: Date.now(), speed: 1 };
let now = anchor.serverMs;
const listeners = new Set<() => void>();

function tick() {
  now = anchor.serverMs + (Date.now() - anchor.localMs) * anchor.speed;
  listeners.forEach((listener) => listener());
}

function subscribe(listener: () => void) {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

setInterval(tick, 1000);

export function syncClock(serverTime: string, speed = anchor.speed) {
  anchor = { serverMs: Date.parse(serverTime), localMs: Date.now(), speed };
  tick();
}

/** Return the seconds from the server's current time to a timestamp; negative for the past. */
export function useSecondsUntil(at: string): number {
  return (Date.parse(at) - useSyncExternalStore(subscribe, () => now)) / 1000;
}
