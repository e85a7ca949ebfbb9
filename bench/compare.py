#!/usr/bin/env python3
"""Runs several `firstcome bench` commands in turn, and prints the medians of each.

    bench/compare.py ROUNDS "old/firstcome bench --nodes 1" "new/firstcome bench --nodes 1"

A shared machine drifts from minute to minute. Taking turns spreads that over all commands.
"""

import json
import subprocess
import sys
from statistics import median

if len(sys.argv) < 3 or not sys.argv[1].isdigit():
    sys.exit(__doc__)
runs = {command: [] for command in sys.argv[2:]}
for _ in range(int(sys.argv[1])):
    for command, results in runs.items():
        results.append(json.loads(subprocess.check_output(f"{command} --json", shell=True)))
for command, results in runs.items():
    rates = [result["per_second"] for result in results]
    p50, p99 = (median(r["purchases"]["latency_ms"][p] for r in results) for p in ("p50", "p99"))
    print(f"{median(rates):6.0f}/s ({min(rates):.0f} to {max(rates):.0f})  p50 {p50} ms  p99 {p99} ms  {command}")
