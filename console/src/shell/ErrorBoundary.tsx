import { Component, type ReactNode } from "react";
import { ErrorNotice } from "../design/ErrorNotice";

/** A fallback for content that fails to render or load, for example after an upgrade replaced its script. */
export class ErrorBoundary extends Component<{ children: ReactNode }> {
  state: { error?: Error } = {};

  static getDerivedStateFromError(error: Error) {
    return { error };
  }

  render() {
    const { error } = this.state;
    return error ? <ErrorNotice error={error} onRetry={() => location.reload()} /> : this.props.children;
  }
}
