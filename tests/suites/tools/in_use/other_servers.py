"""Commands that take the data of the site to another account or server, or need one of another kind."""

from suites.tools.in_use.tool_site import ToolSite
from support.busy.connection import Connection
from support.busy.record import Period
from support.programs import GO, OURS
from support.server import HOST, JETSTREAM, Server


def start_server(site: ToolSite, side: str, name: str, config: str) -> tuple[Server, str]:
    server = Server(site, side, name)
    server.configure(config)
    server.start()
    return server, f"nats://{HOST}:{server.nats_port}"


def backups_restore_what_existed_throughout(site: ToolSite) -> None:
    for number, (create, restore, streams) in enumerate(
        [
            ("backup create KV_CONFIG", "backup restore", ["KV_CONFIG"]),
            ("stream backup JOBS", "stream restore", ["JOBS"]),
            ("account backup", "account restore", ["KV_PROFILES", "OBJ_FILES", "EVENTS", "NEWS", "ORDERS"]),
        ]
    ):
        run = site.expect(f"{create} backup{number} --yes", f"./backup{number}")
        site.expect(f"{restore} backup{number} --context spare --ignore-switches --yes", "spare/*")
        for stream in streams:
            site.app.records[stream].check(site.spare.entries(stream), run.period)
        for stream in site.spare.api("STREAM.NAMES")["streams"]:
            site.spare.api(f"STREAM.DELETE.{stream}")
    site.expect("backup create --contexts admin,app installation", "./installation")
    site.advance()
    assert "ORDERS" in site.expect("backup compare --contexts admin,app installation", statuses=[0, 4]).stdout


def a_profile_is_written_beside_other_files(site: ToolSite) -> None:
    # Only nats-server has profiles.
    _, url = start_server(site, GO, "PROFILED", "accounts { $SYS { users: [{ user: admin, password: admin }] } }")
    site.expect(f"server request profile heap results --context admin --server {url}", "./results/heap-*")
    assert list(site.work.glob("results/heap-*"))


def a_push_prunes_no_account_that_it_cannot_read(site: ToolSite) -> None:
    site.prepare("auth operator add P --store jwts", "auth account add A --store jwts")
    config = site.prepare(f"auth operator config --store jwts --allow-delete --dir {site.directory}/resolver")
    _, url = start_server(site, site.side, "RESOLVER", config)
    flags = f"--store jwts --no-context --server {url}"
    site.expect(f"auth account push --all --prune --yes {flags}")
    account = site.work / "jwts/stores/P/accounts/A"
    account.rename(site.work / "moved")
    account.symlink_to("unmounted")
    site.expect(f"auth account push --all --prune --yes {flags}", statuses=[8])
    account.unlink()
    site.expect(f"auth account pull --all {flags}", "./jwts/stores/P/accounts/A")
    assert (account / "A.jwt").read_text() == site.read("moved/A.jwt")


def the_account_moves(site: ToolSite) -> None:
    """This ends the applications, so it is the last scenario of its site."""
    leaf = f"{HOST}:{site.reserve_port()}"
    accounts = "accounts { APP { jetstream: enabled, users: [{ user: app, password: app }] } }"
    server, _ = start_server(site, OURS, "TARGET", f'{JETSTREAM}\n{accounts}\nleafnodes {{ listen: "{leaf}" }}')
    sides = f"--from app --to nats://app:app@{HOST}:{server.nats_port} --leaf nats://{leaf}"
    own = site.write("state/scratch/mine", "mine")
    site.expect(f"migrate plan {sides}")
    site.expect(f"migrate start {sides} --no-follow --state first --yes", "./first")
    site.expect("migrate status --state first")
    site.expect("migrate rollback --state first --yes", "./first")
    site.expect(f"migrate start {sides} --no-follow --state state --yes", "./state")
    site.advance()
    site.stop_applications()
    site.app.settle()
    run = site.expect("migrate cutover --state state --max-pause 1m --forward-for 0s --yes", "./state app/*")
    site.expect("migrate finish --state state --yes", "./state")
    target = Connection([server], "app")
    site.callback(target.close)
    for stream, record in site.app.records.items():
        record.check(target.entries(stream), Period.since(run.period.begin))
    assert own.exists()


SCENARIOS = [
    backups_restore_what_existed_throughout,
    a_profile_is_written_beside_other_files,
    a_push_prunes_no_account_that_it_cannot_read,
    the_account_moves,
]
