#!/usr/bin/env python3
"""Sends a crowd of winners to a simulated WooCommerce, from one node with default settings.

    bench/other-shop.py target/release/firstcome [--winners 1000] [--delay 0.3] [--workers N] [--busy 429|503]

All winners ask for their links at once, and each pays five seconds after getting one. WooCommerce takes --delay
for a request. With --workers it serves only that many at once, so it slows down under load. With --busy it
refuses all requests for 20 s of every minute. Fails if an order ends unpaid.
"""
import argparse
import json
import os
import tempfile
import threading
import time
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlsplit

from mail_node import MailServer, Node, in_parallel, start, wait_until

PAYS_AFTER = 5
RETRY_AFTER = 5


def now() -> str:
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%S")


class WooCommerce(ThreadingHTTPServer):
    """The routes of `wc/v3` that a sale uses. An order's id is its position plus 1."""

    def __init__(self, delay: float, workers: int, busy: int | None) -> None:
        super().__init__(("127.0.0.1", 0), Request)
        self.delay, self.workers, self.busy = delay, threading.Semaphore(workers), busy
        self.lock = threading.Lock()
        self.orders: list[dict[str, Any]] = []
        self.opened_at = float("inf")
        self.served = self.refused = 0

    def answer(self, path: str, query: dict[str, str], body: dict[str, Any] | None) -> Any:
        match path.split("/")[4:], body:
            case ["products"], None:
                return [{"id": 1, "sku": "L-1", "type": "simple"}]
            case ["orders"], None:
                found = [it for it in self.orders if it["date_modified_gmt"] > query.get("modified_after", "")]
                found = [it for it in found if query.get("created_via", it["created_via"]) == it["created_via"]]
                size, page = int(query.get("per_page", 10)), int(query.get("page", 1))
                return found[(page - 1) * size : page * size]
            case ["orders"], dict(order):
                number = len(self.orders) + 1
                order |= {"id": number, "total": "9.00", "date_modified_gmt": now()}
                self.orders.append(order | {"payment_url": f"https://old.example/pay/{number}"})
                return self.orders[-1]
            case ["orders", str(name)], _ if name.isdigit():
                if body:
                    self.orders[int(name) - 1] |= body | {"date_modified_gmt": now()}
                return self.orders[int(name) - 1]
        return []

    def pay(self, number: int) -> None:
        with self.lock:
            paid = {"status": "processing", "payment_method": "card", "date_paid": now(), "date_modified_gmt": now()}
            self.orders[number - 1] |= paid


class Request(BaseHTTPRequestHandler):
    server: WooCommerce

    def respond(self) -> None:
        shop, target = self.server, urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        open_for = time.monotonic() - shop.opened_at
        if shop.busy and open_for > 0 and 10 < open_for % 60 < 30:
            shop.refused += 1
            status, text = shop.busy, "<h1>Busy</h1>"
        else:
            with shop.workers:
                time.sleep(shop.delay)
            with shop.lock:
                shop.served += 1
                answer = shop.answer(target.path, dict(parse_qsl(target.query)), json.loads(body) if body else None)
                status, text = 200, json.dumps(answer)
        self.send_response(status)
        self.send_header("retry-after", str(RETRY_AFTER))
        self.end_headers()
        self.wfile.write(text.encode())

    do_GET = do_POST = do_PUT = respond

    def log_message(self, format: str, *args: Any) -> None:
        pass


def all_orders(node: Node, admin: str) -> list[Any]:
    found, cursor = [], ""
    while True:
        page = node.send("GET", f"/v1/admin/orders?limit=100{cursor}", None, admin)
        found += page["data"]
        if not page["next_cursor"]:
            return found
        cursor = f"&cursor={page['next_cursor']}"


def rush(node: Node, shop: WooCommerce, winners: int) -> None:
    admin, tokens = node.run("token --role admin --ttl 3h"), node.run(f"token --role customer --count {winners}").split()
    node.run("settings set checkout=external")
    product = {"name": "Lamp", "sku": "L-1", "no_shipping": True, "stock": winners, "price": {"amount": 900, "currency": "EUR"}}
    line = {"product_id": node.post("/v1/admin/products", product, admin)["id"], "quantity": 1}
    ids = {}
    in_parallel(lambda n: ids.update({n: node.post("/v1/orders", {"lines": [line]}, tokens[n])["id"]}), winners)

    def click(number: int) -> None:
        # The request ends with 503 if the link takes more than 8 s, and the link is made all the same.
        try:
            node.post(f"/v1/orders/{ids[number]}/payments", {"provider": "external"}, tokens[number])
        except AssertionError as refusal:
            assert "provider_unavailable" in str(refusal), refusal

    shop.opened_at = began = time.monotonic()
    threading.Thread(target=in_parallel, args=(click, winners, winners)).start()
    linked: dict[str, float] = {}
    paid: dict[str, float] = {}
    shown: dict[str, float] = {}

    def all_are_paid() -> bool:
        time.sleep(1)
        for order in all_orders(node, admin):
            assert order["status"] in ("payment_pending", "paid"), order
            name, there = order["id"], order["payment"].get("external")
            if there and time.monotonic() - linked.setdefault(name, time.monotonic()) > PAYS_AFTER and name not in paid:
                shop.pay(int(there["number"]))
                paid[name] = time.monotonic()
            if order["status"] == "paid":
                shown.setdefault(name, time.monotonic())
        return len(shown) == winners

    wait_until("all have paid", all_are_paid)
    print(f"the last of {winners} links came after {max(linked.values()) - began:.0f} s")
    print(f"the slowest payment showed after {max(shown[it] - paid[it] for it in paid):.0f} s")
    print(f"WooCommerce made {len(shop.orders)} orders, served {shop.served} requests and refused {shop.refused}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", type=os.path.abspath)
    parser.add_argument("--winners", type=int, default=1000)
    parser.add_argument("--delay", type=float, default=0.3)
    parser.add_argument("--workers", type=int, default=100)
    parser.add_argument("--busy", type=int, choices=[429, 503])
    args = parser.parse_args()
    with (
        tempfile.TemporaryDirectory() as folder,
        WooCommerce(args.delay, args.workers, args.busy) as shop,
        MailServer(("127.0.0.1", 0), 0) as relay,
    ):
        os.chdir(folder)
        for server in (shop, relay):
            threading.Thread(target=server.serve_forever, daemon=True).start()
        Path("woo.key").touch(0o600)
        Path("woo.key").write_text("ck_1:cs_1")
        flags = [
            "--set=webhooks.private_networks=127.0.0.0/8",
            f"--set=payments.external.url=http://127.0.0.1:{shop.server_port}",
            "--set=payments.external.secret_file=woo.key",
        ]
        with start(args.binary, relay.server_address[1], *flags) as node:
            rush(node, shop, args.winners)


if __name__ == "__main__":
    main()
