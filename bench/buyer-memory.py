#!/usr/bin/env python3
"""Prints the memory of one node while more and more buyers sign in and save an address.

    bench/buyer-memory.py target/release/firstcome [--buyers 200000] [--step 25000]

Needs Linux, and the ports 8081 and 9091.
"""
import argparse
import contextlib
import re
import signal
import tempfile
import urllib.request
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

from ratios import shop, sign_in, tokens


def resident_mib(node: str) -> float:
    headers = {"Authorization": f"Bearer {next(tokens('admin', 1))}"}
    with urllib.request.urlopen(urllib.request.Request(f"{node}/metrics", headers=headers)) as response:
        found = re.findall(r"^\w*process_resident_memory_bytes (\S+)", response.read().decode(), re.MULTILINE)
    return float(found[0]) / 2**20


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("binary", type=lambda path: Path(path).resolve())
    parser.add_argument("--buyers", type=int, default=200_000)
    parser.add_argument("--step", type=int, default=25_000)
    args = parser.parse_args()
    signal.signal(signal.SIGINT, signal.default_int_handler)
    with (
        tempfile.TemporaryDirectory() as work,
        contextlib.chdir(work),
        shop(args.binary, nodes=1) as (node, _),
        ProcessPoolExecutor(8) as pool,
    ):
        for count in range(0, args.buyers + 1, args.step):
            list(pool.map(sign_in, range(max(0, count - args.step), count), chunksize=100))
            print(f"{count:7} buyers: {resident_mib(node):4.0f} MiB", flush=True)


if __name__ == "__main__":
    main()
