#!/usr/bin/env python3
"""Uploads pictures to three nodes. Measures memory and elections, and checks restart, restore and catching up.

    bench/pictures.py target/release/firstcome [--count 1000] [--kib 500]

Needs Linux, and about 15 times the size of the pictures on disk. It fails if a node's memory has
grown by more than 64 MiB at any moment, if the term has changed, or if a picture differs anywhere.
"""
import argparse
import contextlib
import json
import os
import random
import socket
import struct
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
import zlib
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

CLIENTS = 6
GROWTH_MIB_MAX = 64
NAMES = ["n1", "n2", "n3"]


def picture(number: int, kib: int) -> bytes:
    """A grey PNG of noise, which nothing can compress: one row of pixels for each KiB."""

    def chunk(kind: bytes, data: bytes) -> bytes:
        return struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))

    noise = random.Random(number)
    rows = b"".join(b"\0" + noise.randbytes(1023) for _ in range(kib))
    head = chunk(b"IHDR", struct.pack(">IIBBBBB", 1023, kib, 8, 0, 0, 0, 0))
    return b"\x89PNG\r\n\x1a\n" + head + chunk(b"IDAT", zlib.compress(rows, 0)) + chunk(b"IEND", b"")


def free_addresses(count: int) -> list[str]:
    with contextlib.ExitStack() as stack:
        probes = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [f"127.0.0.1:{probe.getsockname()[1]}" for probe in probes]


def memory_mib(pid: int, field: str) -> float:
    lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(f"{field}:")) / 1024


class Bench:
    def __init__(self, binary: str, count: int, kib: int) -> None:
        self.binary, self.count, self.kib = binary, count, kib
        self.paths: list[str] = []
        self.run("keys init master.key")
        self.token = self.run("token --role admin --ttl 7200")

    def run(self, command: str) -> str:
        return subprocess.check_output([self.binary, *command.split()], text=True).strip()

    def request(self, address: str, path: str, body: bytes | None = None) -> bytes:
        headers = {"Authorization": f"Bearer {self.token}"}
        request = urllib.request.Request(f"http://{address}{path}", body, headers)
        with urllib.request.urlopen(request, timeout=120) as response:
            return bytes(response.read())

    def term(self, address: str) -> Any:
        return json.loads(self.request(address, "/v1/cluster"))["term"]

    @contextlib.contextmanager
    def nodes(self, options: dict[str, str]) -> Iterator[list[int]]:
        """Runs a node at each address, with its options. Yields their pids once all are ready."""
        with contextlib.ExitStack() as stack:
            log, pids = stack.enter_context(open("nodes.log", "a")), []
            for words in options.values():
                command = [self.binary, "serve", *words.split()]
                process = stack.enter_context(subprocess.Popen(command, stdout=log, stderr=log))
                stack.callback(process.kill)
                pids.append(process.pid)
            deadline = time.monotonic() + 120
            for address in options:
                while not self.is_ready(address):
                    assert time.monotonic() < deadline, Path("nodes.log").read_text()
                    time.sleep(0.2)
            yield pids

    def is_ready(self, address: str) -> bool:
        with contextlib.suppress(OSError):
            return bool(self.request(address, "/readyz"))
        return False

    def upload(self, addresses: list[str]) -> None:
        def one(number: int) -> str:
            address = addresses[number % len(addresses)]
            for _ in range(10):
                try:
                    response = self.request(address, "/v1/admin/images", picture(number, self.kib))
                    return str(json.loads(response)["url"])
                except urllib.error.HTTPError as error:
                    print(f"picture {number}: {error.code} {json.load(error)['code']}", flush=True)
                    time.sleep(1)
            sys.exit(f"picture {number} was refused 10 times")

        with ThreadPoolExecutor(CLIENTS) as pool:
            self.paths += list(pool.map(one, range(len(self.paths), len(self.paths) + self.count)))

    def compare(self, addresses: list[str]) -> None:
        for number, path in enumerate(self.paths):
            expected = picture(number, self.kib)
            for address in addresses:
                assert self.request(address, path) == expected, f"{path} differs on {address}"


@contextlib.contextmanager
def timed(what: str) -> Iterator[None]:
    began = time.monotonic()
    yield
    print(f"{time.monotonic() - began:6.1f} s  {what}", flush=True)


def measure(bench: Bench) -> bool:
    addresses = free_addresses(6)
    apis, peers = addresses[:3], addresses[3:]
    members = zip(NAMES, apis, peers, strict=True)
    entries = [f'{{ name = "{name}", api = "{api}", peer = "{peer}" }}' for name, api, peer in members]
    Path("cluster.toml").write_text(f"cluster.nodes = [{', '.join(entries)}]\n")
    start = "--config cluster.toml --bootstrap --node"
    cluster = {api: f"{start} {name}" for api, name in zip(apis, NAMES, strict=True)}

    with bench.nodes(cluster) as pids:
        for api in apis:
            bench.request(api, "/v1/admin/images")
        term, before = bench.term(apis[0]), [memory_mib(pid, "VmRSS") for pid in pids]
        with timed(f"upload {bench.count} pictures of {bench.kib} KiB, {CLIENTS} at a time"):
            bench.upload(apis)
        terms = [term, bench.term(apis[0])]
        with timed("read and compare each on every node"):
            bench.compare(apis)
        with timed("save a backup"):
            bench.run(f"backup save shop.backup --url http://{apis[0]}")
        peaks = [memory_mib(pid, "VmHWM") - base for pid, base in zip(pids, before, strict=True)]
        for name, pid, base, peak in zip(NAMES, pids, before, peaks, strict=True):
            added = memory_mib(pid, "VmRSS") - base
            print(f"{name}: {base:.0f} MiB resident before, {added:+.0f} after, {peak:+.0f} at most")
        print(f"term {terms[0]} before the uploads, {terms[1]} after")

    with timed("restart after kill -9, and compare each on n2"), bench.nodes(cluster):
        bench.compare(apis[1:2])
    with timed(f"restore the backup of {os.path.getsize('shop.backup') >> 20} MiB"):
        bench.run("backup restore shop.backup --data-dir restored")
    with timed("compare each"), bench.nodes({apis[0]: f"--listen {apis[0]} --data-dir restored"}):
        bench.compare(apis[:1])
    with bench.nodes({api: cluster[api] for api in apis[:2]}):
        bench.upload(apis[:2])
        with timed(f"n3 catches up with {bench.count} more"), bench.nodes({apis[2]: cluster[apis[2]]}) as (pid,):
            bench.compare(apis[2:])
            peaks.append(memory_mib(pid, "VmHWM") - before[2])
            print(f"n3: {peaks[-1]:+.0f} MiB at most")
    return max(peaks) <= GROWTH_MIB_MAX and terms[0] == terms[1]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=os.path.realpath)
    parser.add_argument("--count", type=int, default=1000)
    parser.add_argument("--kib", type=int, default=500)
    args = parser.parse_args()
    os.environ["FIRSTCOME_MASTER_KEY_FILE"] = "master.key"
    with tempfile.TemporaryDirectory() as directory:
        os.chdir(directory)
        if not measure(Bench(args.binary, args.count, args.kib)):
            sys.exit("too much memory, or an election")


if __name__ == "__main__":
    main()
