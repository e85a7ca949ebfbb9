#!/usr/bin/env python3
"""Measures the mail of one node through an SMTP server on loopback that is slow for each message.

    bench/mail-rate.py target/release/firstcome

First the time for many sign-up codes, then the time for one code behind a queue of notices.
"""
import argparse
import os
import statistics
import tempfile
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

from mail_node import MailServer, Node, in_parallel, start, time_of_code, wait_until

OWNER = "owner@example.com"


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

    with ThreadPoolExecutor(1) as pool:
        times = list(pool.map(lambda number: time_of_code(node, server, f"late{number}"), range(5)))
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
    parser.add_argument("binary", help="the firstcome to measure")
    parser.add_argument("--delay", type=float, default=0.3, help="seconds for each message (0.3)")
    parser.add_argument("--codes", type=int, default=600, help="0 skips this part (600)")
    parser.add_argument("--notices", type=int, default=10_000, help="0 skips this part (10000)")
    parser.add_argument("--backlog", type=int, default=0, help="memory with this many codes queued")
    args = parser.parse_args()
    server = MailServer(("127.0.0.1", 0), args.delay)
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
