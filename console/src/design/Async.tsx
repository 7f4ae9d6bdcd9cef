import type { UseQueryResult } from "@tanstack/react-query";
import type { ReactNode } from "react";
import { ApiError } from "../api/client";
import { isTransient } from "../api/queries";
import { ErrorNotice } from "./ErrorNotice";
import { capitalize, formatTime } from "./format";
import { Gaps } from "./Gaps";
import { Loading } from "./Loading";
import { Notice } from "./Notice";

/** A query's data, or its loading, forbidden or error state. A transient error keeps the data and marks it stale. */
export function Async<T>({ query, children }: { query: UseQueryResult<T>; children: (data: T) => ReactNode }) {
  const { data, error } = query;
  if (error instanceof ApiError && error.status === 403) return <Gaps gaps={[error.message, error.advice]} />;
  if (error && (data === undefined || !isTransient(error)))
    return <ErrorNotice error={error} onRetry={() => void query.refetch()} />;
  if (data === undefined) return <Loading />;
  return (
    <>
      {error && (
        <Notice tone="warn">
          Stale: last updated at {formatTime(query.dataUpdatedAt)}. {capitalize(error.message)}
        </Notice>
      )}
      {children(data)}
    </>
  );
}
