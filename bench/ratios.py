#!/usr/bin/env python3
"""Measures three nodes in turn with Redis, PostgreSQL, etcd and a server that does nothing; prints the medians.

    bench/ratios.py target/release/firstcome [--rounds 5] [--seconds 3] [--only NAME,...] [--other BINARY]...

Needs cargo, wrk, Redis 7.2 or later, PostgreSQL, etcd, and the ports 7001 to 7003, 7011 to 7023, 8081 to 8083 and 9091 to 9093.
The rows `redis-sync`, `pg-sync` (one row of stock) and `pg-units-sync` (one row for each unit) have two replicas each, of
which one has synced a purchase before the response, as with our three nodes.
Each run starts its servers anew, and has 64 connections; `forms`, `sold-out`, `entries`, `room`, `line` and `livez` have 500.
`wrk` has no warm-up, and asks one node: the leader.
"""
import argparse
import base64
import contextlib
import hmac
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path
from statistics import median
from typing import Any, NamedTuple

HERE = Path(__file__).resolve().parent
# More than wrk can use on a few cores.
BUYERS_PER_SECOND = 30_000
RATIOS = [
    ("plain", "redis"),
    ("wrk", "redis"),
    ("one", "redis"),
    ("wrk", "etcd"),
    ("wrk", "redis-sync"),
    ("wrk", "pg-sync"),
    ("wrk", "pg-units-sync"),
    ("sold-out", "livez"),
    ("wrk", "noop"),
    ("scrub", "wrk"),
    ("scrub", "wrk-other"),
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
# Buyers with a session and an address, who send the buy form in turn.
CLICKERS = 1000
CLICK = """
local tokens, sent = {}, 0
for token in io.lines("tokens") do tokens[#tokens + 1] = token end
request = function()
  sent = sent + 1
  return wrk.format("POST", nil, {["Content-Type"] = "application/x-www-form-urlencoded",
    ["Cookie"] = "fc_at=" .. tokens[sent %% #tokens + 1]}, "target=%s&price=15000&currency=KRW&key=k" .. sent)
end
response = function(status) if status ~= %d then os.exit(1) end end
"""
# The same buyers load their waiting rooms.
ROOM = """
local requests, sent = {}, 0
init = function()
  for line in io.lines("rooms") do
    local entry, token = line:match("(%S+) (%S+)")
    local headers = {["Cookie"] = "fc_at=" .. token, ["Accept-Encoding"] = "gzip, zstd"}
    requests[#requests + 1] = wrk.format("GET", "/places/" .. entry, headers)
  end
end
request = function()
  sent = sent + 1
  return requests[sent % #requests + 1]
end
response = function(status) if status ~= 200 then os.exit(1) end end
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


def wrk(url: str, seconds: int, script: str = "", connections: int = 64) -> Run:
    Path("wrk.lua").write_text(script)
    text = output("wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "--latency", "-s", "wrk.lua", url)
    rate, p99 = re.search(r"Requests/sec:\s+(\S+)", text), re.search(r"99%\s+([\d.]+)(\w+)", text)
    if not rate or not p99 or ("Non-2xx" in text and "response =" not in script) or "Socket errors" in text:
        raise SystemExit(f"not every request succeeded:\n{text}")
    return Run(float(rate[1]), float(p99[1]) * {"us": 0.001, "ms": 1, "s": 1000}[p99[2]])


def require(is_true: Callable[[], bool], what: str) -> None:
    """Waits until a condition holds."""

    def check() -> None:
        if not is_true():
            raise OSError(f"timed out waiting until {what}")

    until(check)


@contextlib.contextmanager
def redis(replicas: int = 0) -> Iterator[list[str]]:
    flags = ["--appendonly", "yes", "--appendfsync", "always", "--bind", "127.0.0.1", "--save", ""]
    flags += ["--repl-diskless-sync-delay", "0"]
    with contextlib.ExitStack() as stack:
        for port in range(7001, 7002 + replicas):
            Path(f"r{port}").mkdir()
            role = ["--replicaof", "127.0.0.1", "7001"] if port > 7001 else []
            stack.enter_context(server(port, "redis-server", "--port", str(port), "--dir", f"r{port}", *flags, *role))
        if replicas:
            commands = f"SET ready 1\nWAITAOF 1 {replicas} 200\n"
            ask = partial(subprocess.run, ["redis-cli", "-p", "7001"], input=commands, capture_output=True, text=True)
            require(lambda: ask().stdout.split()[-1:] == [str(replicas)], "the replicas of Redis sync")
        yield []


@contextlib.contextmanager
def postgres() -> Iterator[list[str]]:
    """Runs a primary with two standbys, of which one must sync each commit. Yields the folder of its socket."""
    found = shutil.which("initdb") or max(Path("/usr/lib/postgresql").glob("*/bin/initdb"))
    programs, here = Path(found).resolve().parent, Path.cwd()
    # PostgreSQL refuses to run as root.
    user = "postgres" if os.geteuid() == 0 else None
    if user:
        shutil.chown(here, user)

    def run(program: str, *arguments: str) -> str:
        return subprocess.run([programs / program, *arguments], user=user, check=True, capture_output=True, text=True).stdout

    with contextlib.ExitStack() as stack:
        primary = ["-h", str(here), "-U", "postgres"]
        # The sockets stay outside the data folders, because a standby would copy the primary's lock file.
        for port, name in enumerate(["p0", "p1", "p2"], 5432):
            if name == "p0":
                run("initdb", "-D", name, "-U", "postgres", "--no-sync")
            else:
                run("pg_basebackup", "-D", name, "-R", "--checkpoint=fast", "--no-sync", *primary)
            flags = f"-h '' -k {here} -p {port} -c synchronous_standby_names='ANY 1 (*)'"
            run("pg_ctl", "start", "-D", name, "-l", f"{name}.log", "-o", flags)
            stack.callback(run, "pg_ctl", "stop", "-D", name, "-m", "immediate")
        standbys = "select count(*) from pg_stat_replication where sync_state = 'quorum'"
        require(lambda: run("psql", *primary, "-Atc", standbys).strip() == "2", "the standbys of PostgreSQL sync")
        yield [str(here)]


@contextlib.contextmanager
def etcd() -> Iterator[list[str]]:
    """Runs three nodes with their defaults. Yields the leader's address."""
    clients, peers = ([f"http://127.0.0.1:{first + n}" for n in range(3)] for first in (7011, 7021))
    members = ",".join(f"e{n}={url}" for n, url in enumerate(peers))
    with contextlib.ExitStack() as stack:
        for n in range(3):
            flags = [f"--name=e{n}", f"--initial-cluster={members}"]
            flags += [f"--{name}-client-urls={clients[n]}" for name in ("listen", "advertise")]
            flags += [f"--{name}-peer-urls={peers[n]}" for name in ("listen", "initial-advertise")]
            stack.enter_context(server(7021 + n, "etcd", *flags))
        for url in clients:
            until(partial(urllib.request.urlopen, f"{url}/health"))
        leads = (url for url in clients if b"\netcd_server_is_leader 1" in urllib.request.urlopen(f"{url}/metrics").read())
        yield [next(leads).removeprefix("http://")]


# For each row, the mode of `peers` and what starts its store.
PEERS: dict[str, tuple[str, Callable[[], contextlib.AbstractContextManager[list[str]]]]] = {
    "redis": ("redis", redis),
    "redis-sync": ("redis-sync", partial(redis, 2)),
    "pg-sync": ("pg", postgres),
    "pg-units-sync": ("pg-units", postgres),
    "etcd": ("etcd", etcd),
    "noop": ("noop", lambda: contextlib.nullcontext([])),
}


def peer(peers: Path, row: str, seconds: int) -> Run:
    mode, store = PEERS[row]
    script = f"""wrk.method = "POST"
wrk.headers["Content-Type"] = "application/json"
wrk.headers["Authorization"] = "Bearer {output(peers, "token")}"
wrk.body = '{{"sale":1,"quantity":1}}'"""
    with store() as arguments, server(8081, peers, mode, *arguments):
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


def call(path: str, body: Any = None, port: int = 8081, token: str = "") -> Any:
    headers = {"Authorization": f"Bearer {token or next(tokens('admin', 1))}", "Content-Type": "application/json"}
    headers["Idempotency-Key"] = os.urandom(16).hex()
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", data, headers)
    with urllib.request.urlopen(request) as response:
        return json.load(response)


@contextlib.contextmanager
def shop(binary: Path, nodes: int = 3, units: int = 1_000_000_000) -> Iterator[tuple[str, str]]:
    """Runs a cluster with an open sale. Yields the leader's URL, and the sale's id."""
    with server(8081, binary, "cluster", "start", "--nodes", str(nodes)):
        for port in range(8081, 8081 + nodes):
            until(partial(call, "/readyz", port=port))
        price = {"amount": 15000, "currency": "KRW"}
        product = {"name": "Lamp", "price": price, "stock": units, "no_shipping": True}
        sale = {"product_id": call("/v1/admin/products", product)["id"], "title": "Drop", "units": units}
        opens_at = call("/v1/time")["now"]
        sale_id = call("/v1/admin/sales", sale | {"opens_at": opens_at, "per_customer_limit": 1})["id"]
        cluster = call("/v1/cluster")
        leader = next(it["api"] for it in cluster["members"] if it["name"] == cluster["leader"])
        yield f"http://{leader}", sale_id


def buy(binary: Path, seconds: int, nodes: int = 3) -> Run:
    with shop(binary, nodes) as (leader, sale):
        Path("tokens").write_text("\n".join(tokens("customer", seconds * BUYERS_PER_SECOND)))
        return wrk(f"{leader}/v1/orders", seconds, BUY % ("tokens", "buy-", sale))


def buy_during_scrubs(binary: Path, seconds: int) -> Run:
    """Measures purchases while every node starts a new scrub as soon as its last one has ended."""
    with shop(binary), Path("cluster/cluster.toml").open("a") as settings:
        settings.write('storage.scrub_every = "1s"\n')
    return buy(binary, seconds)


def read(binary: Path, seconds: int, path: str, connections: int = 64) -> Run:
    with shop(binary) as (leader, sale):
        # For a second after a write, a busy node sheds anonymous reads.
        time.sleep(1.5)
        return wrk(leader + path.format(sale=sale), seconds, connections=connections)


def forms(binary: Path, seconds: int) -> Run:
    with shop(binary) as (leader, sale):
        Path("tokens").write_text("\n".join(tokens("customer", seconds * BUYERS_PER_SECOND)))
        return wrk(f"{leader}/orders", seconds, CLICK % (sale, 303), 500)


def sign_in(number: int) -> str:
    token: str = call("/v1/admin/tokens", {"external_subject": str(number), "ttl_seconds": 600})["access_token"]
    address = {"recipient": "Kim", "phone": "010-1234-5678", "postcode": "04524", "line1": "Sejong 1", "country": "KR"}
    call("/v1/me/addresses", address, token=token)
    return token


def sold_out(binary: Path, seconds: int) -> Run:
    with shop(binary, units=1) as (leader, sale), ThreadPoolExecutor(8) as pool:
        output(binary, "order", "create", "--sale", sale, "--url", leader, "--key-file", "cluster/master.key")
        Path("tokens").write_text("\n".join(pool.map(sign_in, range(CLICKERS))))
        # Until a checkpoint has taken their rows.
        time.sleep(1.5)
        return wrk(f"{leader}/orders", seconds, CLICK % (sale, 409), 500)


def draw() -> list[str]:
    """Makes a draw over ten sizes, which opens tomorrow. Returns the sales of the sizes."""
    price = {"amount": 15000, "currency": "KRW"}
    parent = call("/v1/admin/products", {"name": "Runner", "price": price, "stock": 0, "no_shipping": True})["id"]
    sizes = [{"parent_id": parent, "options": {"Size": str(size)}, "stock": 1} for size in range(36, 46)]
    variants = [{"product_id": call("/v1/admin/products", size)["id"], "units": 1} for size in sizes]
    opens_at = (datetime.now(UTC) + timedelta(days=1)).isoformat()
    sale = {"product_id": parent, "title": "Draw", "opens_at": opens_at, "opening": {"mode": "draw"}}
    return [it["sale_id"] for it in call("/v1/admin/sales", sale | {"variants": variants})["variants"]]


def entries(binary: Path, seconds: int) -> Run:
    with shop(binary) as (leader, _):
        Path("tokens").write_text("\n".join(tokens("customer", seconds * BUYERS_PER_SECOND)))
        return wrk(f"{leader}/places", seconds, CLICK % (f"{draw()[0]}&room=draw", 303), 500)


def enter(sizes: list[str], number: int) -> str:
    token = sign_in(number)
    entry = call(f"/v1/sales/{sizes[number % len(sizes)]}/waitlist-entries", {"quantity": 1}, token=token)
    return f"{entry['id']} {token}"


def room(binary: Path, seconds: int) -> Run:
    with shop(binary) as (leader, _), ThreadPoolExecutor(8) as pool:
        Path("rooms").write_text("\n".join(pool.map(partial(enter, draw()), range(CLICKERS))))
        time.sleep(1.5)
        return wrk(leader, seconds, ROOM, 500)


def line(binary: Path, seconds: int) -> Run:
    """What an open waiting room polls."""
    with shop(binary) as (leader, _):
        sale = draw()[0]
        time.sleep(1.5)
        return wrk(f"{leader}/v1/sales/{sale}/line?consistency=local", seconds, connections=500)


def rows_of(binary: Path, seconds: int, buyers: str) -> dict[str, Callable[[], Run]]:
    return {
        "plain": partial(bench, binary, seconds),
        "real": partial(bench, binary, seconds, "--real-buyers", buyers),
        "wrk": partial(buy, binary, seconds),
        "scrub": partial(buy_during_scrubs, binary, seconds),
        "one": partial(buy, binary, seconds, 1),
        "forms": partial(forms, binary, seconds),
        "sold-out": partial(sold_out, binary, seconds),
        "entries": partial(entries, binary, seconds),
        "room": partial(room, binary, seconds),
        "line": partial(line, binary, seconds),
        "livez": partial(read, binary, seconds, "/livez", 500),
        "sale": partial(read, binary, seconds, "/v1/sales/{sale}"),
        "sale-local": partial(read, binary, seconds, "/v1/sales/{sale}?consistency=local"),
        "products": partial(read, binary, seconds, "/v1/products"),
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("binary", type=lambda path: Path(path).resolve())
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=3)
    parser.add_argument("--buyers", default="30000", help="accounts of the profile `real`")
    parser.add_argument("--only", help="some of the rows, by name")
    others = "another build, for the rows NAME-other; if it is repeated, NAME-other2 and so on"
    parser.add_argument("--other", type=lambda path: Path(path).resolve(), action="append", default=[], help=others)
    args = parser.parse_args()
    # A shell's background jobs ignore it, and so would the servers that it is meant to stop.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    build = Path(os.environ.get("CARGO_TARGET_DIR", HERE.parent / "target")).resolve() / "peers"
    rows: dict[str, Callable[[], Run]] = {row: partial(peer, build / "release/peers", row, args.seconds) for row in PEERS}
    suffixes = [f"-other{number if number > 1 else ''}" for number in range(1, len(args.other) + 1)]
    for name, row in rows_of(args.binary, args.seconds, args.buyers).items():
        rows[name] = row
        for suffix, other in zip(suffixes, args.other, strict=True):
            # Releases before 0.6.0 have no scrub.
            if name != "scrub":
                rows[name + suffix] = rows_of(other, args.seconds, args.buyers)[name]
    runs: dict[str, list[Run]] = {name: [] for name in (args.only.split(",") if args.only else rows)}
    if not runs.keys() <= rows.keys():
        parser.error(f"--only takes some of {', '.join(rows)}")
    if runs.keys() & PEERS.keys():
        manifest = HERE / "peers/Cargo.toml"
        output("cargo", "build", "--release", "--locked", "--manifest-path", manifest, "--target-dir", build)
    for _ in range(args.rounds):
        for name, results in runs.items():
            with tempfile.TemporaryDirectory() as work, contextlib.chdir(work):
                results.append(rows[name]())
    rates = {name: [run.per_second for run in results] for name, results in runs.items()}
    for name, of_row in rates.items():
        p99 = median(run.p99_ms for run in runs[name])
        spread = f"{min(of_row):.0f} to {max(of_row):.0f}"
        print(f"{name:16} {median(of_row):7.0f}/s  ({spread})  p99 {p99:.1f} ms")
    for part, whole in RATIOS + [(name + suffix, name) for name in rates for suffix in suffixes]:
        if part in rates and whole in rates:
            print(f"{part} / {whole}: {median(rates[part]) / median(rates[whole]):.2f}")


if __name__ == "__main__":
    main()
