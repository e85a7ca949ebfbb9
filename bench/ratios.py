#!/usr/bin/env python3
"""Measures three nodes in turn with Redis and with a server that does nothing; prints the medians.

    bench/ratios.py target/release/firstcome [--rounds 5] [--seconds 3] [--only NAME,...] [--other BINARY]

Needs cargo, wrk, redis-server, and the ports 7001, 8081 to 8083 and 9091 to 9093. Each run starts its
servers anew, and has 64 connections. `wrk` has no warm-up, and asks one node: the leader.
"""
import argparse
import base64
import contextlib
import hmac
import json
import os
import re
import signal
import socket
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from statistics import median
from typing import Any, NamedTuple

HERE = Path(__file__).resolve().parent
# More than wrk can use on a few cores.
BUYERS_PER_SECOND = 30_000
RATIOS = [
    ("plain", "redis"),
    ("other", "redis"),
    ("wrk", "noop"),
    ("wrk-other", "noop"),
    ("real", "plain"),
    ("sale", "noop"),
    ("sale-local", "noop"),
    ("products", "noop"),
]
BUY = """
local file, key, sent = io.open("%s"), "%s", 0
local body = '{"lines":[{"sale_id":"%s","quantity":1}]}'
request = function()
  sent = sent + 1
  return wrk.format("POST", nil, {["Content-Type"] = "application/json",
    ["Authorization"] = "Bearer " .. file:read(), ["Idempotency-Key"] = key .. sent}, body)
end
"""


class Run(NamedTuple):
    per_second: float
    p99_ms: float


def output(*command: str | Path) -> str:
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()


def until(works: Callable[[], Any]) -> None:
    deadline = time.monotonic() + 30
    while True:
        try:
            works()
            return
        except OSError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.05)


@contextlib.contextmanager
def server(port: int, *command: str | Path) -> Iterator[None]:
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            until(lambda: socket.create_connection(("127.0.0.1", port)).close())
            yield
        finally:
            process.send_signal(signal.SIGINT)


def wrk(url: str, seconds: int, script: str = "") -> Run:
    Path("wrk.lua").write_text(script)
    text = output("wrk", "-t1", "-c64", f"-d{seconds}s", "--latency", "-s", "wrk.lua", url)
    rate, p99 = re.search(r"Requests/sec:\s+(\S+)", text), re.search(r"99%\s+([\d.]+)(\w+)", text)
    if not rate or not p99 or "Non-2xx" in text or "Socket errors" in text:
        raise SystemExit(f"not every request succeeded:\n{text}")
    return Run(float(rate[1]), float(p99[1]) * {"us": 0.001, "ms": 1, "s": 1000}[p99[2]])


def peer(peers: Path, store: str, seconds: int) -> Run:
    script = f"""wrk.method = "POST"
wrk.headers["Content-Type"] = "application/json"
wrk.headers["Authorization"] = "Bearer {output(peers, "token")}"
wrk.body = '{{"sale":1,"quantity":1}}'"""
    redis = ["redis-server", "--port", "7001", "--appendonly", "yes", "--appendfsync", "always"]
    with server(7001, *redis, "--bind", "127.0.0.1", "--save", ""), server(8081, peers, store):
        return wrk("http://127.0.0.1:8081/purchases", seconds, script)


def bench(binary: Path, seconds: int, *flags: str) -> Run:
    text = output(binary, "bench", "--json", "--warmup", "1", "--seconds", str(seconds), *flags)
    report = json.loads(text)
    return Run(report["per_second"], report["purchases"]["latency_ms"]["p99"])


def tokens(role: str, count: int) -> Iterator[str]:
    """As `firstcome token` signs them, which is too slow to call for each buyer."""

    def text(data: bytes) -> str:
        return base64.urlsafe_b64encode(data).rstrip(b"=").decode()

    master = base64.b64decode(Path("cluster/master.key").read_text().split(":")[-1])
    key = hmac.digest(hmac.digest(b"firstcome", master, "sha256"), b"access token HS256\1", "sha256")
    header, now = text(b'{"typ":"at+jwt","alg":"HS256","kid":"m1"}'), int(time.time())
    claims = {"iss": "firstcome", "aud": "firstcome-api", "jti": "0" * 32, "role": role}
    for number in range(count):
        life = {"sub": f"usr_01{number:024}", "iat": now, "nbf": now, "exp": now + 3600}
        message = f"{header}.{text(json.dumps(claims | life, separators=(',', ':')).encode())}"
        yield f"{message}.{text(hmac.digest(key, message.encode(), 'sha256'))}"


def call(path: str, body: Any = None, port: int = 8081) -> Any:
    headers = {"Authorization": f"Bearer {next(tokens('admin', 1))}", "Content-Type": "application/json"}
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", data, headers)
    with urllib.request.urlopen(request) as response:
        return json.load(response)


def with_wrk(binary: Path, seconds: int, read: str = "") -> Run:
    """Buys from a sale, or reads a path."""
    with server(8081, binary, "cluster", "start"):
        for port in range(8081, 8084):
            until(partial(call, "/readyz", port=port))
        price, units = {"amount": 15000, "currency": "KRW"}, 1_000_000_000
        product = {"name": "Lamp", "price": price, "stock": units, "no_shipping": True}
        sale = {"product_id": call("/v1/admin/products", product)["id"], "title": "Drop", "units": units}
        opens_at = call("/v1/time")["now"]
        sale_id = call("/v1/admin/sales", sale | {"opens_at": opens_at, "per_customer_limit": 1})["id"]
        cluster = call("/v1/cluster")
        leader = next(it["api"] for it in cluster["members"] if it["name"] == cluster["leader"])
        if read:
            # For a second after a write, a busy node sheds anonymous reads.
            time.sleep(1.5)
            return wrk(f"http://{leader}{read.format(sale=sale_id)}", seconds)
        Path("tokens").write_text("\n".join(tokens("customer", seconds * BUYERS_PER_SECOND)))
        return wrk(f"http://{leader}/v1/orders", seconds, BUY % ("tokens", "buy-", sale_id))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("binary", type=lambda path: Path(path).resolve())
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=3)
    parser.add_argument("--buyers", default="30000", help="accounts of the profile `real`")
    parser.add_argument("--only", help="some of the rows, by name")
    parser.add_argument("--other", type=lambda path: Path(path).resolve(), help="a second build, for purchases")
    args = parser.parse_args()
    # A shell's background jobs ignore it, and so would the servers that it is meant to stop.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    build = Path(os.environ.get("CARGO_TARGET_DIR", HERE.parent / "target")).resolve() / "peers"
    manifest = HERE / "peers/Cargo.toml"
    output("cargo", "build", "--release", "--locked", "--manifest-path", manifest, "--target-dir", build)
    binary, peers, seconds = args.binary, build / "release/peers", args.seconds
    rows: dict[str, Callable[[], Run]] = {
        "redis": partial(peer, peers, "redis", seconds),
        "plain": partial(bench, binary, seconds),
        **({"other": partial(bench, args.other, seconds)} if args.other else {}),
        "real": partial(bench, binary, seconds, "--real-buyers", args.buyers),
        "wrk": partial(with_wrk, binary, seconds),
        **({"wrk-other": partial(with_wrk, args.other, seconds)} if args.other else {}),
        "noop": partial(peer, peers, "noop", seconds),
        "sale": partial(with_wrk, binary, seconds, "/v1/sales/{sale}"),
        "sale-local": partial(with_wrk, binary, seconds, "/v1/sales/{sale}?consistency=local"),
        "products": partial(with_wrk, binary, seconds, "/v1/products"),
    }
    runs: dict[str, list[Run]] = {name: [] for name in (args.only.split(",") if args.only else rows)}
    if not runs.keys() <= rows.keys():
        parser.error(f"--only takes some of {', '.join(rows)}")
    for _ in range(args.rounds):
        for name, results in runs.items():
            with tempfile.TemporaryDirectory() as work, contextlib.chdir(work):
                results.append(rows[name]())
    rates = {name: [run.per_second for run in results] for name, results in runs.items()}
    for name, of_row in rates.items():
        p99 = median(run.p99_ms for run in runs[name])
        spread = f"{min(of_row):.0f} to {max(of_row):.0f}"
        print(f"{name:11} {median(of_row):7.0f}/s  ({spread})  p99 {p99:.1f} ms")
    for part, whole in RATIOS:
        if part in rates and whole in rates:
            print(f"{part} / {whole}: {median(rates[part]) / median(rates[whole]):.2f}")


if __name__ == "__main__":
    main()
