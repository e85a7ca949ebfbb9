"""One node and an SMTP server on loopback, for the benchmarks of mail."""
import contextlib
import http.client
import json
import os
import socket
import socketserver
import subprocess
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

CLIENTS = 8
ADDRESS = {"recipient": "Ann", "phone": "01012345678", "country": "KR", "postcode": "04524", "line1": "A 1"}


class MailServer(socketserver.ThreadingTCPServer):
    """Accepts mail after a delay, and keeps its recipient and the time. It refuses unknown@."""

    allow_reuse_address = daemon_threads = True
    request_queue_size = 256

    def __init__(self, address: tuple[str, int], delay: float) -> None:
        super().__init__(address, Dialogue)
        self.delay = delay
        self.accepted: list[tuple[str, float]] = []
        # Recipients from the start of their mail on, and the sign-in codes of accepted mails.
        self.named: set[str] = set()
        self.codes: list[tuple[str, str]] = []
        # The recipient, the subject and the Message-ID of each accepted mail.
        self.headers: list[tuple[str, bytes, bytes]] = []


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
                    self.server.named.add(recipient)
                elif line.startswith(b"DATA"):
                    self.wfile.write(b"354 go ahead\r\n")
                    codes, subject, message_id = [], b"", b""
                    while (text := self.rfile.readline()) != b".\r\n":
                        if not text:
                            return
                        if text.startswith(b"Subject:"):
                            subject = text
                        if text.startswith(b"Message-ID:"):
                            message_id = text
                        if len(text) == 10 and text[:8].isdigit():
                            codes.append((recipient, text[:8].decode()))
                    time.sleep(self.server.delay)
                    self.server.headers.append((recipient, subject, message_id))
                    self.server.accepted.append((recipient, time.monotonic()))
                    self.server.codes += codes
                self.wfile.write(b"250 fine\r\n")


class Node:
    def __init__(self, binary: str, address: str, pid: int) -> None:
        self.binary, self.address, self.pid = binary, address, pid
        self.local = threading.local()

    def run(self, command: str) -> str:
        return subprocess.check_output([self.binary, *command.split()], text=True).strip()

    def post(self, path: str, body: dict[str, Any], token: str = "") -> Any:
        return self.send("POST", path, json.dumps(body), token)

    def send(self, method: str, path: str, body: str | None, token: str) -> Any:
        if not hasattr(self.local, "connection"):
            self.local.connection = http.client.HTTPConnection(self.address)
        headers = {"Content-Type": "application/json", "Idempotency-Key": str(uuid.uuid4())}
        if token:
            headers["Authorization"] = f"Bearer {token}"
        self.local.connection.request(method, path, body, headers)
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


def in_parallel(work: Callable[[int], None], count: int, clients: int = CLIENTS) -> None:
    with ThreadPoolExecutor(clients) as pool:
        list(pool.map(work, range(count)))


@contextlib.contextmanager
def start(binary: str, smtp_port: int, *flags: str) -> Iterator[Node]:
    with socket.create_server(("127.0.0.1", 0)) as probe:
        address = f"127.0.0.1:{probe.getsockname()[1]}"
    os.environ.update(FIRSTCOME_URL=f"http://{address}", FIRSTCOME_MASTER_KEY_FILE="master.key")
    subprocess.run([binary, "keys", "init", "master.key"], check=True, capture_output=True)
    settings = ["transport=smtp", "smtp.host=127.0.0.1", f"smtp.port={smtp_port}", "smtp.tls=none"]
    command = [binary, "serve", "--listen", address, *flags, *(f"--set=mail.{it}" for it in settings)]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:

        def is_ready() -> bool:
            assert process.poll() is None, f"the node exited with {process.returncode}"
            return subprocess.run([binary, "health"], capture_output=True).returncode == 0

        try:
            wait_until("the node is ready", is_ready)
            yield Node(binary, address, process.pid)
        finally:
            process.terminate()


def time_of_code(node: Node, server: MailServer, name: str) -> float:
    """Seconds from the request for a sign-up code until the mail server has it."""
    began, seen = time.monotonic(), len(server.accepted)
    node.ask_for_code(name)
    address = f"{name}@example.com"
    wait_until("the code has left", lambda: address in dict(server.accepted[seen:]))
    return dict(server.accepted[seen:])[address] - began


class Shop:
    """A node with an admin, and the tokens of its buyers."""

    def __init__(self, node: Node, server: MailServer) -> None:
        self.node, self.server = node, server
        self.admin = node.run("token --role admin --ttl 1h")
        self.tokens: list[str] = []

    def staff(self, path: str, body: dict[str, Any] | None = None) -> Any:
        """On a new connection, because the node closes idle ones."""
        node = Node(self.node.binary, self.node.address, self.node.pid)
        return node.send("GET", path, None, self.admin) if body is None else node.post(path, body, self.admin)

    def settle(self) -> None:
        waiting = "/v1/admin/effects?state=waiting&limit=1"
        wait_until("no mail waits", lambda: not self.staff(waiting)["data"])
        time.sleep(2)

    def sign_up(self, people: int) -> None:
        def create(_: int) -> None:
            account = self.node.post("/v1/bench/accounts", {"address": ADDRESS}, self.admin)
            self.tokens.append(account["access_token"])

        in_parallel(create, people)

    def sale(self, units: int, opens_in: float, more: dict[str, Any]) -> str:
        price = {"amount": 15000, "currency": "KRW"}
        product = {"name": "Lamp", "price": price, "stock": units, "no_shipping": True}
        opens_at = (datetime.now(UTC) + timedelta(seconds=opens_in)).isoformat(timespec="milliseconds")
        sale = {"product_id": self.staff("/v1/admin/products", product)["id"], "title": "Drop", "units": units}
        return str(self.staff("/v1/admin/sales", sale | {"opens_at": opens_at} | more)["id"])
