import { Button } from "../design/Button";

interface Props {
  scope: { month?: string; namespace?: string; team?: string };
  onChange: (params: URLSearchParams) => void;
}

export function ScopeForm({ scope, onChange }: Props) {
  function submit(form: FormData) {
    onChange(
      new URLSearchParams([...form].map(([key, value]) => [key, String(value).trim()]).filter(([, value]) => value)),
    );
  }

  return (
    <form className="report-scope no-print" aria-label="Report scope" action={submit}>
      <label>
        <span className="muted small">Month</span>
        <input type="month" name="month" placeholder="YYYY-MM" defaultValue={scope.month} />
      </label>
      <label>
        <span className="muted small">Namespace</span>
        <input name="namespace" placeholder="All namespaces" defaultValue={scope.namespace} />
      </label>
      <label>
        <span className="muted small">Team</span>
        <input name="team" placeholder="All teams" defaultValue={scope.team} />
      </label>
      <Button type="submit">Apply</Button>
    </form>
  );
}
