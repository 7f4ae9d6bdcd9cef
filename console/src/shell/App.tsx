import { isUnauthenticated, useMe } from "../api/queries";
import { ErrorNotice } from "../design/ErrorNotice";
import { Loading } from "../design/Loading";
import { PageHeader } from "../design/PageHeader";
import { LoginScreen } from "../session/LoginScreen";
import { Shell } from "./Shell";
import { Standalone } from "./Standalone";

export function App({ loginLinkError }: { loginLinkError?: Error }) {
  const { data: me, error, refetch } = useMe();
  if (isUnauthenticated(error))
    return <LoginScreen error={me || error.reason === "IssuerNotTrusted" ? error : loginLinkError} />;
  if (me) return <Shell me={me} />;
  if (!error) return <Loading />;
  return (
    <Standalone>
      <PageHeader title="Console unavailable" />
      <ErrorNotice error={error} onRetry={() => void refetch()} />
    </Standalone>
  );
}
