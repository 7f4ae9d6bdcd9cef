/** Return a media query as a store for `useSyncExternalStore`. */
export function watchMediaQuery(query: string) {
  const events = matchMedia(query);
  // Chromium drops a list's pending change event when its `matches` is read, so reads use a second list.
  const state = matchMedia(query);
  return {
    matches: () => state.matches,
    subscribe: (listener: () => void) => {
      events.addEventListener("change", listener);
      return () => events.removeEventListener("change", listener);
    },
  };
}
