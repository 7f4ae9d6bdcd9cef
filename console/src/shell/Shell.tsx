import { Compass } from "lucide-react";
import { Suspense, useEffect, useRef } from "react";
import { Link, Redirect, Route, Switch, useLocation } from "wouter";
import type { Schemas } from "../api/client";
import { DemoBar } from "../demo/DemoBar";
import { Empty } from "../design/Empty";
import { Loading } from "../design/Loading";
import { PageHeader } from "../design/PageHeader";
import { StopBanner } from "../stop/StopBanner";
import { StopButton } from "../stop/StopButton";
import { Account } from "./Account";
import { Brand } from "./Brand";
import { ErrorBoundary } from "./ErrorBoundary";
import { Navigation } from "./Navigation";
import { ROUTES } from "./routes";
import "./shell.css";

export function Shell({ me }: { me: Schemas["Me"] }) {
  const [location] = useLocation();
  const main = useRef<HTMLElement>(null);
  const previousLocation = useRef(location);
  useEffect(() => {
    if (previousLocation.current === location) return;
    previousLocation.current = location;
    main.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [location]);

  return (
    <div className="shell">
      <header className="sidebar no-print">
        <a className="button skip-link" href="#main">
          Skip to content
        </a>
        <Brand />
        <Navigation />
        <StopButton />
        <Account me={me} />
      </header>
      <div>
        {me.simulated && <DemoBar />}
        <main id="main" className="stack" ref={main} tabIndex={-1}>
          <StopBanner />
          <ErrorBoundary key={location}>
            <Suspense fallback={<Loading />}>
              <Switch>
                <Route path={/^\/(login)?$/}>
                  <Redirect to="/ops" replace />
                </Route>
                {ROUTES.flatMap(({ paths, page: Page }) =>
                  paths.map((path) => (
                    <Route key={path} path={path}>
                      <Page />
                    </Route>
                  )),
                )}
                <Route>
                  <PageHeader title="Page not found" />
                  <Empty icon={Compass} title="There is no page at this address">
                    <Link href="/ops">Go to Operations</Link>
                  </Empty>
                </Route>
              </Switch>
            </Suspense>
          </ErrorBoundary>
        </main>
      </div>
    </div>
  );
}
