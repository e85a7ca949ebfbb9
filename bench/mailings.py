#!/usr/bin/env python3
"""Measures what mailings take from the buyers of one node, with an SMTP server that answers at once.

    bench/mailings.py target/release/firstcome [--people 100000] [--rounds 5]

Needs wrk. Everybody has an account. First the memory and the time of a sign-up code during a message to
all, then entries with `line_mails` in turn with purchases, then purchases before and during a message.
"""
import argparse
import os
import tempfile
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from pathlib import Path
from statistics import median
from typing import Any

from mail_node import MailServer, Node, in_parallel, start, time_of_code, wait_until
from ratios import BUY, wrk

SECONDS = 3
ADDRESS = {"recipient": "Ann", "phone": "01012345678", "country": "KR", "postcode": "04524", "line1": "A 1"}
DRAW = {"opening": {"mode": "draw", "randomness": "local"}}
ENTER = BUY.replace("""'{"lines":[{"sale_id":"%s","quantity":1}]}'""", """'{"quantity":1}'""")


class Shop:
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
        Path("tokens").write_text("\n".join(self.tokens))

    def sale(self, units: int, opens_in: float, more: dict[str, Any]) -> str:
        price = {"amount": 15000, "currency": "KRW"}
        product = {"name": "Lamp", "price": price, "stock": units, "no_shipping": True}
        opens_at = (datetime.now(UTC) + timedelta(seconds=opens_in)).isoformat(timespec="milliseconds")
        sale = {"product_id": self.staff("/v1/admin/products", product)["id"], "title": "Drop", "units": units}
        return str(self.staff("/v1/admin/sales", sale | {"opens_at": opens_at} | more)["id"])

    def line_of_all(self) -> str:
        sale = self.sale(0, 0, {"waitlist": True})
        path = f"/v1/sales/{sale}/waitlist-entries"
        in_parallel(lambda at: self.node.post(path, {"quantity": 1}, self.tokens[at]), len(self.tokens))
        return sale

    def write_to(self, sale: str) -> str:
        message = {"to": "line", "subject": "Late", "text": "The factory is late. " * 50}
        return f"/v1/admin/messages/{self.staff(f'/v1/admin/sales/{sale}/messages', message)['id']}"

    def purchases(self) -> float:
        script = BUY % ("tokens", uuid.uuid4(), self.sale(len(self.tokens), 0, {}))
        return wrk(f"http://{self.node.address}/v1/orders", SECONDS, script).per_second

    def entries(self) -> float:
        """Of a draw that is frozen soon after the run, which ends its mails."""
        sale, before = self.sale(0, SECONDS + 1, DRAW), len(self.server.accepted)
        url = f"http://{self.node.address}/v1/sales/{sale}/waitlist-entries"
        rate = wrk(url, SECONDS, ENTER % ("tokens", uuid.uuid4())).per_second
        assert len(self.server.accepted) > before, "no entrant got a mail"
        time.sleep(2)
        return rate


def measure_message(shop: Shop, sale: str) -> None:
    node, server = shop.node, shop.server
    before, seen, began = node.memory_mib(), len(server.accepted), time.monotonic()
    message, most, codes = shop.write_to(sale), before, list[float]()
    with ThreadPoolExecutor(1) as pool:
        while shop.staff(message)["status"] == "sending":
            codes.append(pool.submit(time_of_code, node, server, f"late{len(codes)}").result())
            most = max(most, node.memory_mib())
            time.sleep(1)
    took = time.monotonic() - began
    shop.settle()
    told = [address for address, _ in server.accepted[seen:] if address.endswith("@bench.example")]
    print(f"a message: {len(set(told))} people in {took:.0f} s, {len(told) - len(set(told))} duplicates")
    print(f"memory: {before} MiB before, {most} MiB at most")
    print(f"{len(codes)} codes meanwhile: median {median(codes):.2f} s, max {max(codes):.2f} s", flush=True)


def report(name: str, rates: list[float], base: list[float]) -> None:
    def spread(runs: list[float]) -> str:
        return f"{median(runs):.0f}/s ({min(runs):.0f} to {max(runs):.0f})"

    print(f"{name}: {spread(rates)} against {spread(base)}: {median(rates) / median(base):.2f}", flush=True)


def measure_rates(shop: Shop, sale: str, rounds: int) -> None:
    shop.node.run("settings set line_mails=true")
    runs = [(shop.purchases(), shop.entries()) for _ in range(rounds)]
    report("entries with line_mails", [it[1] for it in runs], [it[0] for it in runs])
    before = [shop.purchases() for _ in range(rounds)]
    message = shop.write_to(sale)
    during = [shop.purchases() for _ in range(rounds)]
    assert shop.staff(message)["status"] == "sending", "the message ended early: take more people"
    report("purchases during a message", during, before)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("binary", type=os.path.realpath)
    parser.add_argument("--people", type=int, default=100_000, help="more than one run of wrk uses up")
    parser.add_argument("--rounds", type=int, default=5)
    args = parser.parse_args()
    server = MailServer(("127.0.0.1", 0), 0)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    with tempfile.TemporaryDirectory() as here:
        os.chdir(here)
        with start(args.binary, server.server_address[1], "--bench-routes") as node:
            holds = "pay_within_seconds=86400 max_pending_orders=100"
            node.run(f"settings set access_token_seconds=3600 line_mails=false {holds}")
            shop = Shop(node, server)
            shop.sign_up(args.people)
            sale = shop.line_of_all()
            shop.settle()
            measure_message(shop, sale)
            measure_rates(shop, sale, args.rounds)


if __name__ == "__main__":
    main()
