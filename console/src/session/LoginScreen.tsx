import { useQuery } from "@tanstack/react-query";
import { api, unwrap } from "../api/client";
import { Async } from "../design/Async";
import { ErrorNotice } from "../design/ErrorNotice";
import { PageHeader } from "../design/PageHeader";
import { Standalone } from "../shell/Standalone";
import { LoginMethods } from "./LoginMethods";

export function LoginScreen({ error }: { error?: Error }) {
  const options = useQuery({
    queryKey: ["session"],
    queryFn: () => unwrap(api.GET("/api/v1/session")),
    staleTime: Infinity,
  });
  return (
    <Standalone>
      <PageHeader title="Log in" subtitle="The console uses your own Kubernetes permissions." />
      {error && <ErrorNotice error={error} />}
      <Async query={options}>{(data) => <LoginMethods options={data} />}</Async>
    </Standalone>
  );
}
