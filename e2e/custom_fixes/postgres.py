"""Scenarios for end-idle-transactions. They also cover approval, parameters and a crash of the executor."""

import asyncio

from e2e.custom_fixes.team import EXAMPLES, TIMEOUT_SECONDS, Team, list_runs
from e2e.harness.api import path_of
from e2e.harness.operator import PROGRAMS
from e2e.harness.waiting import NotYet, wait_for

_EXEC = ("exec", "postgres-0", "--container=postgres", "--")
_SESSION = '(echo "$1"; sleep 3600) 2>&- | PGAPPNAME=$2 PGDATABASE=$3 psql --username=shop >/dev/null 2>&1 &'


async def approval(team: Team) -> None:
    """Mode Auto waits for approval of a Runbook that it does not name."""
    await team.offer_fix(auto=False)
    await _leak_transaction(team)
    incident = await team.wait_for_incident("AwaitingApproval")
    await _expect_untouched(team)
    await team.approve(incident)
    await _expect_fixed(team)
    command = f"{PROGRAMS}/incident-commander runbook check {EXAMPLES}/{team.example}.yaml"
    preview = await team.app.run_script(f"{command} --incident {incident['metadata']['name']}")
    team.expect("`runbook check` shows the parameter", "DATABASE=orders" in preview.out, True)


async def edited_template(team: Team) -> None:
    """A template that is edited after the approval does not run."""
    await team.offer_fix(auto=False)
    await _leak_transaction(team)
    incident = await team.wait_for_incident("AwaitingApproval")
    stack = team.app.stack
    async with team.executor_lock:
        await stack.operator.programs["executor"].end()
        try:
            await team.approve(incident)
            await team.kubectl("set", "env", f"cronjob/{team.example}", "PGAPPNAME=edited")
        finally:
            await stack.operator.programs["executor"].start()

    async def check_voided() -> None:
        status = (await stack.api.get(path_of(incident)))["status"]
        has_new_plan = status["phase"] == "AwaitingApproval" and status["plan"] != incident["status"]["plan"]
        if not has_new_plan and not status.get("outcome"):
            raise NotYet(status["phase"])

    await wait_for("the approved plan to be dropped", check_voided, seconds=300, say=stack.say, every=10)
    await _expect_untouched(team)


async def quoted_label(team: Team) -> None:
    """A database name with quotes and $(NAME) passes unchanged from the exporter to the Job."""
    await team.offer_fix(auto=True, DATABASE={"pattern": ".+"})
    await _leak_transaction(team, """it's "$(PGUSER)" $$ $HOME \\;""")
    await _expect_fixed(team)


async def executor_killed(team: Team) -> None:
    """The Job runs once although the executor is killed as soon as the Job exists."""
    await team.offer_fix(auto=False)
    await _leak_transaction(team)
    incident = await team.wait_for_incident("AwaitingApproval")
    executor = team.app.stack.operator.programs["executor"]
    async with team.executor_lock, asyncio.timeout(TIMEOUT_SECONDS):
        approving = asyncio.create_task(team.approve(incident))
        while not (jobs := await team.list_jobs()):  # noqa: ASYNC110
            await asyncio.sleep(0.05)
        await executor.kill()
        await executor.start()
        await approving
    team.expect("pods that had succeeded at the kill", jobs[0]["status"].get("succeeded", 0), 0)
    await _expect_fixed(team)


async def _leak_transaction(team: Team, database: str = "orders") -> None:
    """Create the example's role, and open one session that is idle in a transaction and two that are not."""
    await team.kubectl("create", "secret", "generic", team.example, "--from-literal=password=test-password")
    await _query(
        team,
        "CREATE ROLE session_reaper LOGIN PASSWORD 'test-password' IN ROLE pg_signal_backend, pg_read_all_stats;"
        "CREATE ROLE shop LOGIN",
    )
    await team.kubectl(*_EXEC, "createdb", "--username=postgres", "--strategy=file_copy", database)
    for name, statement in {"leaked": "BEGIN;", "idle": "SELECT;", "busy": "BEGIN; SELECT pg_sleep(3600);"}.items():
        await team.kubectl(*_EXEC, "sh", "-c", _SESSION, "sh", statement, name, database)


async def _expect_untouched(team: Team) -> None:
    team.expect("Jobs", len(await team.list_jobs()), 0)
    team.expect("sessions", await _list_sessions(team), ["busy", "idle", "leaked"])


async def _expect_fixed(team: Team) -> None:
    incident = await team.wait_for_incident("Remediated")
    team.expect("sessions", await _list_sessions(team), ["busy", "idle"])
    log = await team.kubectl("logs", "postgres-0", "--container=postgres")
    team.expect("logins by the Job", log.count("connection authorized: user=session_reaper"), 1)
    team.expect(
        "the Incident has the Job's log", [",shop,leaked," in run["log"] for run in list_runs(incident)], [True]
    )


async def _list_sessions(team: Team) -> list[str]:
    return sorted((await _query(team, "SELECT application_name FROM pg_stat_activity WHERE usename = 'shop'")).split())


async def _query(team: Team, sql: str) -> str:
    return await team.kubectl(*_EXEC, "psql", "--username=postgres", "--tuples-only", "--command", sql)
