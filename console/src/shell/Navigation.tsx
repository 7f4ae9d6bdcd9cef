import { Link, useLocation } from "wouter";
import { ROUTES } from "./routes";

export function Navigation() {
  const [location] = useLocation();
  const section = location.replace(/^\/incidents\//, "/ops/").split("/")[1];
  const isCurrent = (path: string) => path.split("/")[1] === section;
  return (
    <nav className="navigation" aria-label="Main">
      {ROUTES.map(
        ({ paths, nav }) =>
          nav && (
            <Link key={nav.label} href={paths[0]} aria-current={paths.some(isCurrent) ? "page" : undefined}>
              <nav.icon />
              {nav.label}
            </Link>
          ),
      )}
    </nav>
  );
}
