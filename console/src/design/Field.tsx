import { cloneElement, useId, type HTMLAttributes, type ReactElement } from "react";

interface Props {
  label: string;
  hint?: string;
  children: ReactElement<HTMLAttributes<HTMLElement>>;
}

export function Field({ label, hint, children }: Props) {
  const id = useId();
  const hintId = hint && `${id}-hint`;
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      {cloneElement(children, { id, "aria-describedby": hintId })}
      {hint && (
        <p id={hintId} className="muted small">
          {hint}
        </p>
      )}
    </div>
  );
}
