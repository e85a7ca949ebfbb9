#!/usr/bin/env python3
"""Measures the console's first page on a node with many orders, in turn with one that has few.

    bench/first-page.py target/release/firstcome [--orders 10000,1000000] [--paid 0.6]

The paid orders are the older ones, and all are of one day. Needs about 2 GB of disk per million orders.
Exits with 1 if the larger shop's median is more than twice that of the smaller one.
"""
import argparse
import contextlib
import http.client
import os
import subprocess
import tempfile
import time
import uuid
from collections.abc import Iterator
from pathlib import Path
from statistics import median, quantiles
from typing import Any

from mail_node import Node, start

TARGET = 2
FILL_SECONDS_MAX = 1800
# Nobody who buys has an address, so no mail is sent.
NO_SMTP_PORT = 1


class Shop:
    def __init__(self, node: Node) -> None:
        self.node, self.key = node, Path("master.key").resolve()
        self.admin = node.run("token --role admin --ttl 1h")
        self.login = {"email": "ann@example.com", "password": str(uuid.uuid4())}
        self.post("/v1/admin/bootstrap", self.login | {"name": "Ann", "phone": "01012345678"}, self.admin)

    def connect(self) -> Node:
        """A new connection, because the node closes idle ones."""
        return Node(self.node.binary, self.node.address, self.node.pid)

    def post(self, path: str, body: dict[str, Any], token: str = "") -> Any:
        return self.connect().post(path, body, token)

    def units(self) -> tuple[int, int]:
        """Those that are held, and those that are sold. Each order has one."""
        node = self.connect()
        sales = node.send("GET", "/v1/sales", None, self.admin)["data"]
        stocks = [node.send("GET", f"/v1/sales/{it['id']}/stock", None, self.admin) for it in sales]
        return sum(it["held"] for it in stocks), sum(it["sold"] for it in stocks)

    def fill(self, orders: int, *flags: str) -> None:
        """Buys until there are that many orders in all."""
        command = [self.node.binary, "bench", "--url", f"http://{self.node.address}", "--key-file", str(self.key)]
        command += ["--warmup", "0", "--seconds", str(FILL_SECONDS_MAX), "--connections", "128", *flags]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as load:
            try:
                while (left := orders - sum(self.units())) > 0:
                    if load.poll() is not None:
                        raise SystemExit(f"{left} orders are missing: {load.communicate()[1]}")
                    time.sleep(min(1, left / 50_000))
            finally:
                load.kill()

    def page_times(self, token: str, count: int) -> list[float]:
        """In milliseconds."""
        times = []
        with contextlib.closing(http.client.HTTPConnection(self.node.address, timeout=60)) as connection:
            connection.connect()
            for _ in range(count):
                began = time.perf_counter()
                connection.request("GET", "/console", headers={"Cookie": f"fc_at={token}", "Accept-Language": "en"})
                response = connection.getresponse()
                page = response.read().decode()
                times.append(1000 * (time.perf_counter() - began))
                assert response.status == 200 and "Revenue" in page, (response.status, page)
        return times


@contextlib.contextmanager
def filled(binary: str, orders: int, paid: float) -> Iterator[Shop]:
    with tempfile.TemporaryDirectory() as here, contextlib.chdir(here), start(binary, NO_SMTP_PORT) as node:
        shop, began = Shop(node), time.monotonic()
        shop.fill(round(orders * paid), "--pay")
        shop.fill(orders)
        held, sold = shop.units()
        print(f"{held + sold} orders, {sold} of them paid: filled in {time.monotonic() - began:.0f} s", flush=True)
        yield shop


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("binary", type=os.path.realpath)
    parser.add_argument("--orders", default="10000,1000000", metavar="FEW,MANY")
    parser.add_argument("--paid", type=float, default=0.6, help="their share, from 0 to 1 (0.6)")
    parser.add_argument("--rounds", type=int, default=20, help="of 10 pages at each node (20)")
    args = parser.parse_args()
    few, many = map(int, args.orders.split(","))
    with filled(args.binary, few, args.paid) as small, filled(args.binary, many, args.paid) as large:
        # The last checkpoint would slow both pages, and so flatter the ratio.
        time.sleep(10)
        tokens = {shop: shop.post("/v1/auth/login", shop.login)["access_token"] for shop in (small, large)}
        times: dict[Shop, list[float]] = {small: [], large: []}
        for _ in range(args.rounds):
            for shop, token in tokens.items():
                times[shop] += shop.page_times(token, 10)
    for orders, each in (few, times[small]), (many, times[large]):
        p95 = quantiles(each, n=20)[-1]
        print(f"first page with {orders} orders: median {median(each):.2f} ms, p95 {p95:.2f} ms, first {each[0]:.2f} ms")
    ratio = median(times[large]) / median(times[small])
    print(f"ratio: {ratio:.2f} (target: at most {TARGET})")
    raise SystemExit(ratio > TARGET)


if __name__ == "__main__":
    main()
