#!/usr/bin/env python3
"""Queues sign-in codes at a slow relay. Buyers ask again after a minute, and type each code that arrives.

    bench/code-queue.py target/release/firstcome [--buyers 20000] [--delay 0.3]

Exits with 1 if a code is refused, or somebody is sent two.
"""
import argparse
import contextlib
import os
import tempfile
import threading
import time
from collections import Counter

from mail_node import MailServer, Node, in_parallel, start

ASK_AGAIN_SECONDS = 61


def succeeds(node: Node, path: str, body: dict[str, str]) -> bool:
    try:
        node.post(f"/v1/auth/{path}", body)
    except AssertionError:
        return False
    return True


def measure(node: Node, server: MailServer, buyers: int) -> bool:
    names, asked_at = [f"buyer{number}@example.com" for number in range(buyers)], {}

    def ask(name: str) -> None:
        node.post("/v1/auth/sign-in-codes", {"email": name})
        asked_at[name] = time.monotonic()

    began = time.monotonic()
    in_parallel(lambda number: ask(names[number]), buyers)
    promised = node.post("/v1/auth/sign-in-codes", {"email": "late@example.com"}).get("wait_seconds")
    late_at, admin = time.monotonic(), node.run("token --role admin")
    waiting, again, typed, refused = sorted(names, key=asked_at.__getitem__, reverse=True), 0, 0, 0
    while typed < len(server.codes) or node.send("GET", "/v1/admin/effects?state=waiting&limit=1", None, admin)["data"]:
        for name, code in server.codes[typed:]:
            refused += not succeeds(node, "code-logins", {"email": name, "code": code})
            typed += 1
        while waiting and asked_at[waiting[-1]] + ASK_AGAIN_SECONDS < time.monotonic():
            if (name := waiting.pop()) not in server.named:
                again += succeeds(node, "sign-in-codes", {"email": name})
        time.sleep(0.1)
    twice = sum(count > 1 for count in Counter(name for name, _ in server.codes).values())
    late = dict(server.accepted)["late@example.com"] - late_at
    print(f"{buyers} buyers, {again} asked again: {typed} codes in {time.monotonic() - began:.0f} s")
    print(f"{refused} codes were refused, and {twice} buyers were sent two")
    print(f"the last to ask was told {promised} s, and waited {late:.0f} s")
    return refused == twice == 0


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("binary", type=os.path.realpath)
    parser.add_argument("--buyers", type=int, default=20_000)
    parser.add_argument("--delay", type=float, default=0.3, help="seconds for each message (0.3)")
    args = parser.parse_args()
    server = MailServer(("127.0.0.1", 0), args.delay)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    with tempfile.TemporaryDirectory() as here, contextlib.chdir(here), start(args.binary, server.server_address[1]) as node:
        is_ok = measure(node, server, args.buyers)
    raise SystemExit(not is_ok)


if __name__ == "__main__":
    main()
