"""Commands through an imported JetStream API, and in an account with little room."""

import json
import subprocess

from support.programs import program
from support.server import HOST, Server, Workspace
from support.wait import PATIENCE_SECONDS

CONFIG = """
jetstream { store_dir: "$STORE/store" }
accounts {
  A {
    jetstream { max_file: 5MB }, users: [{user: a, password: a}]
    exports: [{service: "$JS.API.>", response_type: stream}, {service: copy}, {stream: "_INBOX.>"}]
  }
  B {
    jetstream: on, users: [{user: b, password: b}]
    imports: [
      {service: {account: A, subject: "$JS.API.>"}, to: "A.>"}, {service: {account: A, subject: copy}}
      {stream: {account: A, subject: "_INBOX.>"}}
    ]
  }
  C { jetstream: on, users: [{user: c, password: c}] }
}
"""


class Accounts(Workspace):
    """Has the contexts `a`, `b` and `c`, and `imported`, in which B uses the JetStream of A."""

    def start(self, side: str) -> None:
        server = Server(self, side, "S")
        server.configure(CONFIG)
        server.start()
        contexts = self.directory / "nats/context"
        contexts.mkdir(parents=True)
        for name, user, prefix in ("a", "a", ""), ("b", "b", ""), ("c", "c", ""), ("imported", "b", "A"):
            context = {"url": f"{HOST}:{server.nats_port}", "user": user, "password": user}
            (contexts / f"{name}.json").write_text(json.dumps(context | {"jetstream_api_prefix": prefix}))

    def run(self, context: str, line: str, status: int = 0, stdin: str = "") -> subprocess.CompletedProcess[str]:
        command = [program("NATS_RS_BIN"), *line.split(), "--context", context, "--timeout", "60s"]
        environment = {"XDG_CONFIG_HOME": str(self.directory)}
        result = subprocess.run(
            command, env=environment, input=stdin, capture_output=True, text=True, timeout=PATIENCE_SECONDS, check=False
        )
        assert result.returncode == status, (line, result.stderr)
        return result


def a_local_store_of_the_same_name_is_spared(site: Accounts) -> None:
    for context in "ab":
        site.run(context, "object add O")
        site.run(context, "object put O --name small", stdin=context)
    site.run("imported", "object del O small -f", 8)
    site.run("imported", "object put O --name small -f", 8, stdin="new")
    for context in "ab":
        assert site.run(context, "object get O small -f -O /dev/stdout").stdout == context


def a_clone_through_an_import_is_refused(site: Accounts) -> None:
    site.run("c", "stream add Q --subjects copy --retention work --defaults")
    site.run("c", "pub --jetstream copy job")
    assert "unfinished" not in site.run("c", "stream clone Q Q --to-context imported", 8).stderr
    site.run("a", "stream info Q", 3)


def a_download_ends_without_flow_control(site: Accounts) -> None:
    site.run("a", "object put O --name large", stdin="x" * 4_500_000)
    download = site.run("imported", "object get O large -O -")
    assert len(download.stdout) == 4_500_000 and "$JS.FC.>" in download.stderr, download.stderr


def a_clone_that_cannot_fit_does_not_begin(site: Accounts) -> None:
    assert "the account has room for" in site.run("a", "stream clone OBJ_O SECOND", 8).stderr


def run_all(side: str) -> None:
    with Accounts() as site:
        site.start(side)
        a_local_store_of_the_same_name_is_spared(site)
        a_clone_through_an_import_is_refused(site)
        a_download_ends_without_flow_control(site)
        a_clone_that_cannot_fit_does_not_begin(site)
    print("ok accounts")
