import { useSyncExternalStore } from "react";
import { watchMediaQuery } from "../design/mediaQuery";

const preference = watchMediaQuery("(prefers-reduced-motion: reduce)");

export function useReducedMotion(): boolean {
  return useSyncExternalStore(preference.subscribe, preference.matches);
}
