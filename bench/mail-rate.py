#!/usr/bin/env python3
"""Measures the mail of one node through an SMTP server on loopback that is slow for each message.

    bench/mail-rate.py target/release/firstcome

First the time for many sign-up codes, then the time for one code behind a queue of notices.
"""
import argparse
import contextlib
import http.client
import json
import os
import socket
import socketserver
import statistics
import subprocess
import tempfile
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

CLIENTS = 8
OWNER = "owner@example.com"


class MailServer(socketserver.ThreadingTCPServer):
    """Accepts mail after a delay, and keeps its recipient and the time. It refuses unknown@."""

    allow_reuse_address = daemon_threads = True
    request_queue_size = 256

    def __init__(self, address: tuple[str, int], delay: float) -> None:
        super().__init__(address, Dialogue)
        self.delay = delay
        self.accepted: list[tuple[str, float]] = []


class Dialogue(socketserver.StreamRequestHandler):
    server: MailServer

    def handle(self) -> None:
        recipient = ""
        with contextlib.suppress(ConnectionError):
            self.wfile.write(b"220 slow\r\n")
            for line in self.rfile:
                if line.startswith(b"RCPT TO:<unknown@"):
                    self.wfile.write(b"550 5.1.1 unknown\r\n")
                    continue
                if line.startswith(b"RCPT"):
                    recipient = line.decode().split("<")[1].split(">")[0]
                elif line.startswith(b"DATA"):
                    self.wfile.write(b"354 go ahead\r\n")
                    if b".\r\n" not in self.rfile:
                        return
                    time.sleep(self.server.delay)
                    self.server.accepted.append((recipient, time.monotonic()))
                self.wfile.write(b"250 fine\r\n")


class Node:
    def __init__(self, binary: str, address: str, pid: int) -> None:
        self.binary, self.address, self.pid = binary, address, pid
        self.local = threading.local()

    def run(self, command: str) -> str:
        return subprocess.check_output([self.binary, *command.split()], text=True).strip()

    def post(self, path: str, body: dict[str, Any], token: str = "") -> Any:
        if not hasattr(self.local, "connection"):
            self.local.connection = http.client.HTTPConnection(self.address)
        headers = {"Content-Type": "application/json", "Idempotency-Key": str(uuid.uuid4())}
        if token:
            headers["Authorization"] = f"Bearer {token}"
        self.local.connection.request("POST", path, json.dumps(body), headers)
        response = self.local.connection.getresponse()
        answer = json.load(response)
        assert response.status < 300, answer
        return answer

    def ask_for_code(self, name: str) -> None:
        self.post("/v1/auth/email-verifications", {"email": f"{name}@example.com"})

    def memory_mib(self) -> int:
        status = Path(f"/proc/{self.pid}/status").read_text()
        return int(status.split("RssAnon:")[1].split()[0]) // 1024


def wait_until(what: str, holds: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 600
    while not holds():
        assert time.monotonic() < deadline, f"timed out waiting until {what}"
        time.sleep(0.05)


def in_parallel(work: Callable[[int], None], count: int) -> None:
    with ThreadPoolExecutor(CLIENTS) as pool:
        list(pool.map(work, range(count)))


@contextlib.contextmanager
def start(binary: str, smtp_port: int) -> Iterator[Node]:
    with socket.create_server(("127.0.0.1", 0)) as probe:
        address = f"127.0.0.1:{probe.getsockname()[1]}"
    os.environ.update(FIRSTCOME_URL=f"http://{address}", FIRSTCOME_MASTER_KEY_FILE="master.key")
    subprocess.run([binary, "keys", "init", "master.key"], check=True, capture_output=True)
    settings = ["transport=smtp", "smtp.host=127.0.0.1", f"smtp.port={smtp_port}", "smtp.tls=none"]
    command = [binary, "serve", "--listen", address, *(f"--set=mail.{it}" for it in settings)]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:

        def is_ready() -> bool:
            assert process.poll() is None, f"the node exited with {process.returncode}"
            return subprocess.run([binary, "health"], capture_output=True).returncode == 0

        try:
            wait_until("the node is ready", is_ready)
            yield Node(binary, address, process.pid)
        finally:
            process.terminate()


def measure_codes(node: Node, server: MailServer, count: int) -> None:
    began = time.monotonic()
    in_parallel(lambda number: node.ask_for_code(f"buyer{number}"), count)
    wait_until("all codes have left", lambda: len(dict(server.accepted)) == count)
    took = server.accepted[-1][1] - began
    print(f"{count} codes: {took:.1f} s, {len(server.accepted) - count} duplicates", flush=True)


def measure_priority(node: Node, server: MailServer, count: int) -> None:
    """Each canceled order is one notice to its customer."""
    admin = node.run("token --role admin")
    account = {"email": OWNER, "password": str(uuid.uuid4()), "name": "O", "phone": "01012345678"}
    owner = node.post("/v1/admin/bootstrap", account, admin)["id"]
    product = node.run("product create --name Lamp --price 15000KRW --stock 100 --no-shipping -q")
    lines = [{"product_id": product, "quantity": 1}]
    before, memory_before, caused = len(server.accepted), node.memory_mib(), 0

    def cause_notice(_: int) -> None:
        order = node.post("/v1/orders", {"lines": lines}, token)["id"]
        node.post(f"/v1/orders/{order}/cancellations", {}, token)

    while (queued := caused - (len(server.accepted) - before)) < count:
        token = node.run(f"token --role customer --subject {owner}")
        more = min(count - queued + 500, 5000)
        in_parallel(cause_notice, more)
        caused += more
    print(f"{queued} notices queued: memory from {memory_before} to {node.memory_mib()} MiB")

    def time_of_code(name: str) -> float:
        began, seen = time.monotonic(), len(server.accepted)
        node.ask_for_code(name)
        address = f"{name}@example.com"
        wait_until("the code has left", lambda: address in dict(server.accepted[seen:]))
        return dict(server.accepted[seen:])[address] - began

    with ThreadPoolExecutor(1) as pool:
        times = list(pool.map(time_of_code, [f"late{number}" for number in range(5)]))
    print(f"a code behind them, 5 times: median {statistics.median(times):.2f} s, max {max(times):.2f} s")


def measure_backlog(node: Node, server: MailServer, count: int) -> None:
    before, asked = len(server.accepted), 0
    while (queued := asked - (len(server.accepted) - before)) < count:
        print(f"{queued} codes queued: {node.memory_mib()} MiB", flush=True)
        in_parallel(lambda _: node.ask_for_code(uuid.uuid4().hex), 10_000)
        asked += 10_000
    before = len(server.accepted)
    time.sleep(10)
    rate = (len(server.accepted) - before) / 10
    print(f"{queued} codes queued: {node.memory_mib()} MiB, {rate:.0f} mails a second")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    mode = parser.add_mutually_exclusive_group(required=True)
    mode.add_argument("binary", nargs="?", help="the firstcome to measure")
    mode.add_argument("--serve", metavar="HOST:PORT", help="only run the mail server")
    parser.add_argument("--delay", type=float, default=0.3, help="seconds for each message (0.3)")
    parser.add_argument("--codes", type=int, default=600, help="0 skips this part (600)")
    parser.add_argument("--notices", type=int, default=10_000, help="0 skips this part (10000)")
    parser.add_argument("--backlog", type=int, default=0, help="memory with this many codes queued")
    args = parser.parse_args()
    host, port = (args.serve or "127.0.0.1:0").rsplit(":", 1)
    server = MailServer((host, int(port)), args.delay)
    if args.serve:
        return server.serve_forever()
    threading.Thread(target=server.serve_forever, daemon=True).start()
    binary = os.path.realpath(args.binary)
    with tempfile.TemporaryDirectory() as here:
        os.chdir(here)
        with start(binary, server.server_address[1]) as node:
            if args.codes > 0:
                measure_codes(node, server, args.codes)
            if args.notices > 0:
                measure_priority(node, server, args.notices)
            if args.backlog > 0:
                measure_backlog(node, server, args.backlog)


if __name__ == "__main__":
    main()
