import { useMutation } from "@tanstack/react-query";
import type { ReactNode } from "react";
import { Button } from "./Button";
import { ErrorNotice } from "./ErrorNotice";

export type FormValues = Partial<Record<string, string>>;

interface Props {
  submitLabel: string;
  onSubmit: (values: FormValues) => Promise<void>;
  onCancel?: () => void;
  children: ReactNode;
}

/** A form that sends one request at a time and displays the error if it fails. */
export function Form({ submitLabel, onSubmit, onCancel, children }: Props) {
  // The values may include a token, which must not stay in the mutation cache.
  const { mutate, isPending, error } = useMutation({ mutationFn: onSubmit, gcTime: 0 });
  return (
    <form
      className="stack"
      onSubmit={(event) => {
        event.preventDefault();
        if (!isPending) mutate(Object.fromEntries(new FormData(event.currentTarget)) as FormValues);
      }}
    >
      {children}
      {error && <ErrorNotice error={error} />}
      <div className="row form-actions">
        {onCancel && (
          <Button disabled={isPending} onClick={onCancel}>
            Cancel
          </Button>
        )}
        <Button type="submit" variant="primary" aria-disabled={isPending}>
          {isPending ? "Sending…" : submitLabel}
        </Button>
      </div>
    </form>
  );
}
