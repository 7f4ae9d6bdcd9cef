import type { LucideIcon } from "lucide-react";
import type { ComponentProps } from "react";
import { Button } from "../design/Button";

export function IconButton({
  label,
  icon: Icon,
  ...props
}: { label: string; icon: LucideIcon } & ComponentProps<typeof Button>) {
  return (
    <Button variant="ghost" aria-label={label} title={label} {...props}>
      <Icon />
    </Button>
  );
}
