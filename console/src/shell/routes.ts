import { Activity, ChartColumn, ClipboardCheck, History, ScanSearch, type LucideIcon } from "lucide-react";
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
  { paths: ["/changes"], page: lazy(() => import("../changes/ChangesPage")), nav: { label: "Changes", icon: History } },
  {
    paths: ["/transparency", "/transparency/:recording", "/transparency/:namespace/:name"],
    page: lazy(() => import("../transparency/TransparencyPage")),
    nav: { label: "Transparency", icon: ScanSearch },
  },
  {
    paths: ["/scorecard"],
    page: lazy(() => import("../scorecard/ScorecardPage")),
    nav: { label: "Scorecard", icon: ClipboardCheck },
  },
  {
    paths: ["/executive", "/demo"],
    page: lazy(() => import("../executive/ExecutivePage")),
    nav: { label: "Executive", icon: ChartColumn },
  },
  {
    paths: ["/scene", "/scene/:recording", "/scene/:namespace/:name"],
    page: lazy(() => import("../scene/ScenePage")),
  },
];
