import type { ReactNode } from "react";
import { Brand } from "./Brand";
import { ThemeToggle } from "./ThemeToggle";

/** The layout without navigation, used until the user is known. */
export function Standalone({ children }: { children: ReactNode }) {
  return (
    <main className="standalone card stack">
      <div className="row spread">
        <Brand />
        <ThemeToggle />
      </div>
      {children}
    </main>
  );
}
