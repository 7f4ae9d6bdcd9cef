import type { LucideIcon } from "lucide-react";
import type { ComponentType } from "react";

interface PageRoute {
  paths: [string, ...string[]];
  page: ComponentType;
  /** The navigation entry, which links to the first path. */
  nav?: { label: string; icon: LucideIcon };
}

export const ROUTES: PageRoute[] = [];
