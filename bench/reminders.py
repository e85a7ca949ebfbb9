#!/usr/bin/env python3
"""Mails the reminders of a crowd from three nodes, while the leadership changes twice.

    bench/reminders.py target/release/firstcome [--people 100000] [--delay 0.05]

Everybody signs up and books a reminder. The test clock then skips to an hour before the opening. After a
third of the mails the leader hands over, and after two thirds the next one is killed. Meanwhile a new buyer
asks for a code every second. Fails if a reminder is missing or late, if one is repeated before the kill, or if
a code waits for more than 5 s. Nodes queue at most 250 reminders a second, so the default takes many minutes.
"""
import argparse
import contextlib
import os
import socket
import subprocess
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from statistics import median
from typing import Any

from mail_node import ADDRESS, MailServer, Node, in_parallel, time_of_code, wait_until

NAMES = ["n1", "n2", "n3"]
TITLE = b"Drop"
LEAD = timedelta(hours=1)
CODE_SECONDS_MAX = 5


def free_addresses(count: int) -> list[str]:
    with contextlib.ExitStack() as stack:
        probes = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [f"127.0.0.1:{probe.getsockname()[1]}" for probe in probes]


class Cluster:
    def __init__(self, nodes: dict[str, Node]) -> None:
        self.nodes = nodes
        self.admin = self.any().run("token --role admin --ttl 3h")

    def any(self) -> Node:
        """A running node, on a new connection, because nodes close idle ones."""
        node = next(iter(self.nodes.values()))
        return Node(node.binary, node.address, node.pid)

    def get(self, path: str) -> Any:
        return self.any().send("GET", path, None, self.admin)

    def post(self, path: str, body: dict[str, Any]) -> Any:
        return self.any().post(path, body, self.admin)

    def hand_over(self) -> None:
        self.post("/v1/cluster/leader-transfers", {})

    def kill_leader(self) -> None:
        os.kill(self.nodes.pop(self.get("/v1/cluster")["leader"]).pid, 9)
        wait_until("another node leads", self.has_leader)

    def has_leader(self) -> bool:
        try:
            return self.get("/v1/cluster")["leader"] in self.nodes
        except AssertionError:  # Nodes answer 503 during an election.
            return False


@contextlib.contextmanager
def start(binary: str, smtp_port: int) -> Iterator[Cluster]:
    addresses = free_addresses(6)
    apis, peers = addresses[:3], addresses[3:]
    listed = ", ".join(f'{{ name = "{n}", api = "{a}", peer = "{p}" }}' for n, a, p in zip(NAMES, apis, peers, strict=True))
    relay = f'mail.transport = "smtp"\nmail.smtp = {{ host = "127.0.0.1", port = {smtp_port}, tls = "none" }}\n'
    Path("cluster.toml").write_text(f'cluster.name = "bench"\ncluster.nodes = [{listed}]\n{relay}')
    os.environ.update(FIRSTCOME_URL=f"http://{apis[0]}", FIRSTCOME_MASTER_KEY_FILE="master.key")
    subprocess.run([binary, "keys", "init", "master.key"], check=True, capture_output=True)
    serve = [binary, "serve", "--config", "cluster.toml", "--bootstrap", "--bench-routes", "--test-clock"]
    with contextlib.ExitStack() as stack:
        nodes = {}
        for name, api in zip(NAMES, apis, strict=True):
            command = [*serve, "--node", name, "--data-dir", name]
            process = stack.enter_context(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
            stack.callback(process.kill)
            nodes[name] = Node(binary, api, process.pid)
        wait_until("the cluster is ready", lambda: subprocess.run([binary, "health"], capture_output=True).returncode == 0)
        yield Cluster(nodes)


def book(cluster: Cluster, people: int, opens_at: datetime) -> str:
    """Creates a sale, and that many buyers who each book a reminder. Returns the sale's path."""
    product = {"name": "Lamp", "price": {"amount": 15000, "currency": "KRW"}, "stock": 500}
    sale = {"product_id": cluster.post("/v1/admin/products", product)["id"], "title": TITLE.decode(), "units": 500}
    sale["opens_at"] = opens_at.isoformat(timespec="milliseconds")
    path, node = f"/v1/sales/{cluster.post('/v1/admin/sales', sale)['id']}", cluster.any()

    def sign_up_and_book(_: int) -> None:
        token = node.post("/v1/bench/accounts", {"address": ADDRESS}, cluster.admin)["access_token"]
        assert node.send("PUT", f"{path}/reminder", None, token)["status"] == "scheduled"

    in_parallel(sign_up_and_book, people, clients=48)
    assert cluster.get(path)["reminders"] == people
    return path


def measure(cluster: Cluster, server: MailServer, people: int) -> None:
    opens_at = datetime.now(UTC) + timedelta(days=10)
    sale = book(cluster, people, opens_at)
    print(f"{people} reminders are booked", flush=True)

    def is_outbox_empty() -> bool:
        return not cluster.get("/v1/admin/effects?state=waiting&limit=1")["data"]

    wait_until("the codes of the sign-ups have left", is_outbox_empty)

    def reminded() -> list[str]:
        # A sign-up code can still reach the relay after it has left the outbox, so the subject decides.
        return [address for address, subject, _ in server.headers if TITLE in subject]

    skip = opens_at - LEAD - datetime.now(UTC)
    cluster.post("/v1/admin/test-clock/advances", {"seconds": int(skip.total_seconds())})
    changes = [(people // 3, cluster.hand_over), (2 * people // 3, cluster.kill_leader)]
    began, codes, repeats_before_kill = time.monotonic(), list[float](), 0
    while len(mailed := set(reminded())) < people:
        assert time.monotonic() - began < LEAD.total_seconds(), f"only {len(mailed)} left before the opening"
        if changes and len(mailed) >= changes[0][0]:
            so_far = reminded()
            repeats_before_kill = len(so_far) - len(set(so_far))
            print(f"{len(mailed)} have left after {time.monotonic() - began:.0f} s; changing the leader", flush=True)
            changes.pop(0)[1]()
        codes.append(time_of_code(cluster.any(), server, f"late{len(codes)}"))
        time.sleep(1)
    took = time.monotonic() - began
    wait_until("no mail waits", is_outbox_empty)
    repeats = len(reminded()) - people
    print(f"{people} reminders in {took:.0f} s; the sale is {cluster.get(sale)['state']}")
    print(f"sent twice: {repeats_before_kill} after the handover, {repeats - repeats_before_kill} after the kill")
    print(f"{len(codes)} codes meanwhile: median {median(codes):.2f} s, max {max(codes):.2f} s")
    assert not changes, "the mails left before the leadership had changed: take more people"
    assert repeats_before_kill == 0, "a reminder was sent twice although no node was killed"
    ids = Counter(address for address, subject, _ in set(server.headers) if TITLE in subject)
    assert max(ids.values()) == 1, "a buyer got two mails with different Message-IDs"
    assert max(codes) <= CODE_SECONDS_MAX


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("binary", type=os.path.realpath)
    parser.add_argument("--people", type=int, default=100_000)
    parser.add_argument("--delay", type=float, default=0.05, help="seconds that the relay takes for a mail")
    args = parser.parse_args()
    server = MailServer(("127.0.0.1", 0), args.delay)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    with tempfile.TemporaryDirectory() as here:
        os.chdir(here)
        with start(args.binary, server.server_address[1]) as cluster:
            measure(cluster, server, args.people)


if __name__ == "__main__":
    main()
