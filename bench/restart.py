#!/usr/bin/env python3
"""Fills one node with unpaid orders. At each size, kills it under load and measures its next start.

    bench/restart.py target/release/firstcome [--orders 50000,500000,5000000] [--kills 5] [-- FLAGS OF BENCH]

Needs Linux, port 7490, and about 1.5 GB of disk per million orders. A start counts until /readyz
answers 200 and a linearizable read has succeeded, so the replay of the log is part of it.
"""
import argparse
import contextlib
import re
import subprocess
import tempfile
import time
import urllib.request
from pathlib import Path
from statistics import median

ADDRESS = "127.0.0.1:7490"


def get(path: str) -> str:
    with urllib.request.urlopen(f"http://{ADDRESS}{path}", timeout=60) as response:
        return str(response.read().decode())


def orders() -> int:
    found = re.search(r'table_rows\S*"orders"\S* (\d+)', get("/metrics"))
    return int(found[1]) if found else 0


class Node:
    def __init__(self, binary: Path, flags: list[str]) -> None:
        self.binary, self.flags = binary, flags
        print(f"first start: ready after {self.start():.2f} s, with {orders()} orders", flush=True)

    def start(self) -> float:
        began = time.monotonic()
        with Path("log").open("a") as log:
            self.process = subprocess.Popen([self.binary, "serve", "--listen", ADDRESS], stderr=log, stdout=log)
        while self.process.poll() is None:
            with contextlib.suppress(OSError):
                get("/readyz")
                get("/v1/time?consistency=linearizable")
                return time.monotonic() - began
            time.sleep(0.01)
        raise SystemExit(Path("log").read_text())

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def peak_mib(self) -> int:
        found = re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{self.process.pid}/status").read_text())
        return int(found[1]) // 1024 if found else 0

    def kill_under_load(self, wanted: int) -> tuple[float, int]:
        """Buys until there are `wanted` orders. Returns the rate, and the most memory until then."""
        command = [str(self.binary), "bench", "--url", f"http://{ADDRESS}", "--warmup", "0", "--seconds", "3600"]
        with subprocess.Popen(command + self.flags, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as load:
            try:
                before = orders()
                while (now := orders()) == before and load.poll() is None:
                    time.sleep(0.1)
                began, before = time.monotonic(), now
                while now < wanted or now == before:
                    if load.poll() is not None:
                        raise SystemExit(load.communicate()[1].decode())
                    time.sleep(0.2)
                    now = orders()
                measured = (now - before) / (time.monotonic() - began), self.peak_mib()
                self.kill()
                return measured
            finally:
                load.kill()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("binary", type=lambda path: Path(path).resolve())
    parser.add_argument("--orders", default="50000,500000,5000000")
    parser.add_argument("--kills", type=int, default=5)
    parser.add_argument("--dir", help="keeps the node in this directory, or goes on with the one there")
    parser.add_argument("flags", nargs="*")
    args = parser.parse_intermixed_args()
    with tempfile.TemporaryDirectory() as work, contextlib.chdir(args.dir or work):
        node = Node(args.binary, args.flags)
        try:
            for size in map(int, args.orders.split(",")):
                # The kills are 2 % apart, so that they meet checkpoints and saved indexes in other states.
                loads, seconds, memory = [], [], []
                for kill in range(args.kills):
                    loads.append(node.kill_under_load(size + size * kill // 50))
                    seconds.append(node.start())
                    memory.append(node.peak_mib())
                print(
                    f"{size} to {orders()} orders: filled at {loads[0][0]:.0f}/s, in {max(it[1] for it in loads)} MiB"
                    f" at most; ready after {median(seconds):.2f} s ({min(seconds):.2f} to {max(seconds):.2f}),"
                    f" in {max(memory)} MiB at most",
                    flush=True,
                )
            node.process.terminate()
            node.process.wait()
            print(f"after a clean stop: ready after {node.start():.2f} s, in {node.peak_mib()} MiB")
        finally:
            node.kill()


if __name__ == "__main__":
    main()
