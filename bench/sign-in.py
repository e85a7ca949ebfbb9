#!/usr/bin/env python3
"""Measures sign-ins by code against password logins on one node, with an SMTP server that answers at once.

    bench/sign-in.py target/release/firstcome [--rounds 5] [--seconds 5] [--crowd 600]

A sign-in is complete: the request, the mail, and the login that creates the account. A password login
is one request, for an account that exists. The two take turns. Needs Linux. Exits with 1 if the ratio of
the medians is below 10. With `--crowd`, each round also has that many accounts log in with a password at the
same instant, and retry when `Retry-After` tells them to.
"""
import argparse
import asyncio
import contextlib
import json
import os
import re
import socket
import tempfile
import time
from collections.abc import Awaitable, Callable
from pathlib import Path
from statistics import median
from typing import Any, NamedTuple

from mail_node import Node, start

TARGET = 10
PASSWORD = "a lamp for the benchmark"
CODE = re.compile(rb"\r\n(\d{8}|\d{6})\r\n")
RETRY_AFTER = re.compile(rb"retry-after: (\d+)")
LENGTH = re.compile(rb"content-length: (\d+)")

# The codes that buyers wait for, by address.
inboxes: dict[str, asyncio.Future[str]] = {}


class Smtp(asyncio.Protocol):
    """Hands the code of each mail to its buyer. Threads, as in `mail_node`, would cost more CPU time."""

    def connection_made(self, transport: Any) -> None:
        self.transport, self.unread, self.recipient, self.is_content = transport, b"", "", False
        transport.write(b"220 fast\r\n")

    def data_received(self, data: bytes) -> None:
        self.unread += data
        while (end := b"\r\n.\r\n" if self.is_content else b"\r\n") in self.unread:
            part, self.unread = self.unread.split(end, 1)
            if self.is_content and (code := CODE.search(part)) and self.recipient in inboxes:
                inboxes.pop(self.recipient).set_result(code[1].decode())
            elif part.startswith(b"RCPT"):
                self.recipient = part.decode().split("<")[1].split(">")[0]
            self.is_content = part == b"DATA"
            self.transport.write(b"354 go ahead\r\n" if self.is_content else b"250 fine\r\n")


class Buyer:
    """One keep-alive connection."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader, self.writer = reader, writer

    async def post(self, path: str, body: dict[str, str]) -> bytes:
        content = json.dumps(body)
        request = (
            f"POST /v1/auth/{path} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
            f"Idempotency-Key: {os.urandom(16).hex()}\r\nContent-Length: {len(content)}\r\n\r\n{content}"
        )
        while True:
            self.writer.write(request.encode())
            head = await self.reader.readuntil(b"\r\n\r\n")
            length = LENGTH.search(head)
            response = await self.reader.readexactly(int(length[1]) if length else 0)
            if not head.startswith(b"HTTP/1.1 503"):
                assert head.startswith(b"HTTP/1.1 2"), (path, head, response)
                return response
            wait = RETRY_AFTER.search(head)
            await asyncio.sleep(int(wait[1]) if wait else 1)

    async def code(self, path: str, email: str) -> str:
        mail: asyncio.Future[str] = asyncio.Future()
        inboxes[email] = mail
        await self.post(path, {"email": email})
        return await mail

    async def sign_in(self, _: int) -> None:
        email = f"{os.urandom(8).hex()}@example.com"
        code = await self.code("sign-in-codes", email)
        assert b"access_token" in await self.post("code-logins", {"email": email, "code": code})

    async def sign_up(self, number: int) -> None:
        email = f"buyer{number}@example.com"
        code = await self.code("email-verifications", email)
        proof = json.loads(await self.post("email-verifications/confirm", {"email": email, "code": code}))
        account = {"email": email, "password": PASSWORD, "name": "Ann", "phone": "01012345678"}
        await self.post("sign-up", account | {"verification_token": proof["verification_token"]})

    async def log_in(self, number: int) -> None:
        login = {"email": f"buyer{number}@example.com", "password": PASSWORD}
        assert b"access_token" in await self.post("login", login)


class Round(NamedTuple):
    per_second: float
    node_cpu_ms: float
    own_cores: float


def cpu_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


async def measure(node: Node, work: Callable[[Buyer, int], Awaitable[None]], buyers: int, seconds: float) -> Round:
    """Each buyer repeats the work until the time is over, and at least once. The last one stops the clock."""
    host, port = node.address.split(":")

    async def repeat(number: int) -> int:
        buyer, count = Buyer(*await asyncio.open_connection(host, int(port))), 0
        with contextlib.closing(buyer.writer):
            while count == 0 or time.monotonic() < began + seconds:
                await work(buyer, number)
                count += 1
        return count

    began, node_cpu, own_cpu = time.monotonic(), cpu_seconds(node.pid), time.process_time()
    done = sum(await asyncio.wait_for(asyncio.gather(*map(repeat, range(buyers))), seconds + 60))
    took = time.monotonic() - began
    return Round(done / took, 1000 * (cpu_seconds(node.pid) - node_cpu) / done, (time.process_time() - own_cpu) / took)


async def compare(node: Node, mail: socket.socket, args: argparse.Namespace) -> float:
    # Enough to keep every thread that hashes busy; more would only queue.
    logins = 2 * (os.cpu_count() or 1)
    by_password, by_code, in_crowd = [], [], []
    async with await asyncio.get_running_loop().create_server(Smtp, sock=mail):
        await measure(node, Buyer.sign_up, max(logins, args.crowd), 0)
        for _ in range(args.rounds):
            by_password.append(await measure(node, Buyer.log_in, logins, args.seconds))
            by_code.append(await measure(node, Buyer.sign_in, args.buyers, args.seconds))
            if args.crowd:
                in_crowd.append(await measure(node, Buyer.log_in, args.crowd, 0))
    medians = []
    rows = [("password logins", by_password), ("sign-ins by code", by_code)]
    if in_crowd:
        rows.append((f"{args.crowd} password logins at once", in_crowd))
    for name, rounds in rows:
        middle, rates = Round(*map(median, zip(*rounds, strict=True))), [it.per_second for it in rounds]
        print(
            f"{name}: {middle.per_second:.1f}/s ({min(rates):.1f} to {max(rates):.1f}), {middle.node_cpu_ms:.2f} ms"
            f" of the node's CPU time each; load and mail server used {middle.own_cores:.2f} cores"
        )
        medians.append(middle)
    password, code, *_ = medians
    ratio = code.per_second / password.per_second
    print(f"ratio: {ratio:.1f} in rate (target: {TARGET}), {password.node_cpu_ms / code.node_cpu_ms:.1f} in CPU time")
    return ratio


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("binary", type=os.path.realpath)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=5, help="of each kind in a round (5)")
    parser.add_argument("--buyers", type=int, default=128, help="who sign in by code at once (128)")
    parser.add_argument("--crowd", type=int, default=0, help="accounts that log in with a password at once")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a setting of the node")
    args = parser.parse_args()
    with (
        tempfile.TemporaryDirectory() as here,
        contextlib.chdir(here),
        socket.create_server(("127.0.0.1", 0)) as mail,
        start(args.binary, mail.getsockname()[1], *(f"--set={it}" for it in args.set)) as node,
    ):
        ratio = asyncio.run(compare(node, mail, args))
    raise SystemExit(ratio < TARGET)


if __name__ == "__main__":
    main()
