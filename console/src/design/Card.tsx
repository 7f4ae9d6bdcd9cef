import { useId, type ReactNode } from "react";

interface Props {
  title: string;
  actions?: ReactNode;
  /** Omit the padding, for a table or a canvas. */
  flush?: boolean;
  children: ReactNode;
}

export function Card({ title, actions, flush, children }: Props) {
  const id = useId();
  return (
    <section className="card" aria-labelledby={id}>
      <div className="card-header row spread">
        <h2 id={id}>{title}</h2>
        {actions}
      </div>
      {flush ? children : <div className="card-body stack">{children}</div>}
    </section>
  );
}
