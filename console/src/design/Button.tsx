import type { ComponentProps } from "react";

interface Props extends ComponentProps<"button"> {
  variant?: "primary" | "danger" | "ghost";
}

export function Button({ variant, className = "", ...props }: Props) {
  return <button type="button" className={`button ${variant ?? ""} ${className}`} {...props} />;
}
