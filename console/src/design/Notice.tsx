import type { ReactNode } from "react";
import { ToneIcon, type Tone } from "./ToneIcon";

export function Notice({
  tone = "info",
  role,
  children,
}: {
  tone?: Tone;
  role?: "alert" | "status";
  children: ReactNode;
}) {
  return (
    <div className="notice" data-tone={tone} role={role}>
      <ToneIcon tone={tone} />
      <div>{children}</div>
    </div>
  );
}
