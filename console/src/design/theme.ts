import { useSyncExternalStore } from "react";
import { watchMediaQuery } from "./mediaQuery";

type Theme = "light" | "dark";

const STORAGE_KEY = "theme";
const prefersDark = watchMediaQuery("(prefers-color-scheme: dark)");
const listeners = new Set<() => void>();

function getTheme(): Theme {
  const stored = localStorage.getItem(STORAGE_KEY);
  if (stored === "light" || stored === "dark") return stored;
  return prefersDark.matches() ? "dark" : "light";
}

function applyTheme() {
  document.documentElement.dataset.theme = getTheme();
  listeners.forEach((listener) => listener());
}

function subscribe(listener: () => void) {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

prefersDark.subscribe(applyTheme);
addEventListener("storage", applyTheme);
applyTheme();

export function setTheme(theme: Theme) {
  localStorage.setItem(STORAGE_KEY, theme);
  applyTheme();
}

export function useTheme(): Theme {
  return useSyncExternalStore(subscribe, getTheme);
}

/** Return the current value of a design token such as `--accent`, for drawing on a canvas. */
export function readToken(name: string): string {
  return getComputedStyle(document.documentElement).getPropertyValue(name).trim();
}
