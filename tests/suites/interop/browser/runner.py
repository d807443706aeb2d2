"""Runs scenarios in headless Chromium, with the JavaScript client bundled as for a web page.

    NODE=… NODE_PACKAGES=… runner.py CHROMIUM

The page (page.mjs) uses the scenarios of transport_node. It posts each line for the driver here, and gets the driver's next line back.
"""

import http.server
import os
import pathlib
import queue
import signal
import subprocess
import sys
import tempfile
import threading

HERE = pathlib.Path(__file__).resolve().parent
PAGE = b'<!doctype html><link rel="icon" href="data:,"><script type="module" src="/page.mjs"></script>'

FLAGS = [
    "--headless",
    "--disable-gpu",
    "--disable-dev-shm-usage",
    "--no-first-run",
    "--disable-background-timer-throttling",
    # The browser reaches nothing but the servers of the test.
    "--disable-quic",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--no-proxy-server",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    # Their certificates come from an authority that the test has just made.
    "--ignore-certificate-errors",
    # Cookies need no keyring of the desktop.
    "--password-store=basic",
]


def bundled_client():
    modules = pathlib.Path(os.environ["NODE_PACKAGES"], "node_modules")
    # Optimising the WebAssembly of esbuild would take four times as long as its work.
    node = [os.environ["NODE"], "--liftoff-only"]
    command = [*node, modules / "esbuild-wasm/bin/esbuild", "--bundle", "--format=esm", "--log-level=error"]
    source = (HERE / "client.mjs").read_bytes()
    return subprocess.run(command, cwd=modules.parent, input=source, stdout=subprocess.PIPE, check=True).stdout


def handler(files, lines):
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            if self.path in files:
                self.respond(files[self.path], "text/html" if self.path == "/" else "text/javascript")
            else:
                self.send_error(404)

        def do_POST(self):
            sys.stdout.buffer.write(self.rfile.read(int(self.headers["Content-Length"])) + b"\n")
            sys.stdout.buffer.flush()
            self.respond(lines.get().encode(), "application/json")

        def respond(self, body, kind):
            self.send_response(200)
            self.send_header("Content-Type", f"{kind}; charset=utf-8")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_arguments):
            pass

    return Handler


def main():
    scripts = [*(HERE.parent / "transport_node").glob("*.mjs"), *HERE.glob("*.mjs")]
    files = {"/": PAGE, **{f"/{path.name}": path.read_bytes() for path in scripts}, "/client.mjs": bundled_client()}
    lines = queue.Queue()
    site = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler(files, lines))
    threading.Thread(target=site.serve_forever, daemon=True).start()
    # Chromium does not start as root with its sandbox.
    flags = FLAGS + (["--no-sandbox"] if os.geteuid() == 0 else [])
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as profile, tempfile.TemporaryFile() as log:
        command = [sys.argv[1], *flags, f"--user-data-dir={profile}", f"http://127.0.0.1:{site.server_port}/"]
        browser = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        try:
            for line in sys.stdin:
                lines.put(line)
        finally:
            if browser.poll() is None:
                os.killpg(browser.pid, signal.SIGKILL)
                browser.wait()
            else:
                log.seek(0)
                sys.exit(f"Chromium ended with status {browser.returncode}:\n{log.read().decode(errors='replace')}")


if __name__ == "__main__":
    main()
