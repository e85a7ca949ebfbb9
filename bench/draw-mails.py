#!/usr/bin/env python3
"""Measures how fast a large draw mails its winners, and how long a sign-in code takes while the others are mailed.

    bench/draw-mails.py target/release/firstcome [--people 100000] [--winners 1000]

Run it with two releases to compare them. No winner commits, so the other entrants' mails start when the test
clock has moved on by two hours.
"""
import argparse
import os
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from statistics import median

from mail_node import MailServer, Shop, in_parallel, start, time_of_code, wait_until

DRAW = {"opening": {"mode": "draw", "randomness": "local"}}

OPENS_IN = 1800
CODES = 20


def count(server: MailServer, subject: bytes) -> int:
    return sum(subject in line for _, line, _ in server.headers)


def measure(shop: Shop, winners: int) -> None:
    node, server = shop.node, shop.server
    sale = shop.sale(winners, OPENS_IN, DRAW)
    path, entry = f"/v1/sales/{sale}/waitlist-entries", {"quantity": 1, "reserve": True}
    in_parallel(lambda at: node.post(path, entry, shop.tokens[at]), len(shop.tokens))
    node.run("settings set line_mails=true")
    shop.settle()

    began = time.monotonic()
    shop.staff("/v1/admin/test-clock/advances", {"seconds": OPENS_IN})
    wait_until("all winners have their mail", lambda: count(server, b"You won") >= winners)
    took = time.monotonic() - began
    time.sleep(3)
    print(f"{winners} winners of {len(shop.tokens)} mailed in {took:.2f} s, and {count(server, b'not drawn')} others")

    shop.staff("/v1/admin/test-clock/advances", {"seconds": 2 * 3600})
    time.sleep(3)
    codes = []
    with ThreadPoolExecutor(1) as pool:
        for number in range(CODES):
            codes.append(pool.submit(time_of_code, node, server, f"late{number}").result())
            time.sleep(0.2)
    print(f"{CODES} codes: median {median(codes):.2f} s, max {max(codes):.2f} s")
    print(f"{count(server, b'not drawn')} of the others had been mailed by then")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("binary", type=os.path.realpath)
    parser.add_argument("--people", type=int, default=100_000)
    parser.add_argument("--winners", type=int, default=1_000)
    args = parser.parse_args()
    server = MailServer(("127.0.0.1", 0), 0)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    with tempfile.TemporaryDirectory() as here:
        os.chdir(here)
        with start(args.binary, server.server_address[1], "--bench-routes", "--test-clock") as node:
            node.run("settings set access_token_seconds=3600 line_mails=false pay_within_seconds=86400")
            shop = Shop(node, server)
            shop.sign_up(args.people)
            measure(shop, args.winners)


if __name__ == "__main__":
    main()
