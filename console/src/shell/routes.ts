import { Activity, type LucideIcon } from "lucide-react";
import { lazy, type ComponentType } from "react";

interface PageRoute {
  paths: [string, ...string[]];
  page: ComponentType;
  /** The navigation entry, which links to the first path. */
  nav?: { label: string; icon: LucideIcon };
}

export const ROUTES: PageRoute[] = [
  { paths: ["/ops"], page: lazy(() => import("../ops/OpsPage")), nav: { label: "Operations", icon: Activity } },
  { paths: ["/incidents/:namespace/:name"], page: lazy(() => import("../incident/IncidentPage")) },
];
