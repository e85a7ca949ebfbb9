#!/usr/bin/env python3
"""Runs `firstcome bench opening` in turn with the nodes of several builds, and prints the medians.

    bench/opening.py PROGRAM [OTHER...] [--rounds 5] [-- FLAGS OF THE BENCHMARK]

The first program makes the load for all of them.
"""
import argparse
import json
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from statistics import median
from typing import Any

Report = dict[str, Any]
COLUMNS: dict[str, Callable[[Report], float]] = {
    "nodes' CPU s": lambda it: it["nodes_cpu_seconds"],
    "load's CPU s": lambda it: it["load_cpu_seconds"],
    "% true at once": lambda it: 100 * it["true_at_once"],
    "last click s": lambda it: it["last_click_ms"] / 1000,
    "last answer s": lambda it: it["last_answer_ms"] / 1000,
    "wait p50 s": lambda it: it["waits_ms"]["p50"] / 1000,
    "wait p99 s": lambda it: it["waits_ms"]["p99"] / 1000,
    "payment p99 s": lambda it: it["payments_ms"]["p99"] / 1000,
    "KiB waiting": lambda it: it["waiting"]["kib_each"],
    "elections": lambda it: it["elections"],
    "violations": lambda it: len(it["violations"]),
}


def measure(load: Path, nodes: Path, flags: list[str]) -> Report:
    command = [str(load), "bench", "opening", "--json", "--program", str(nodes), *flags]
    # A run with violations exits with 1, and still has a report.
    output = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False).stdout
    if '"opening_bench"' not in output:
        sys.exit(f"the benchmark has failed: {output}")
    report: Report = json.loads(output)
    return report


def main() -> None:
    end = sys.argv.index("--") if "--" in sys.argv else len(sys.argv)
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", nargs="+", type=Path)
    parser.add_argument("--rounds", type=int, default=5)
    args = parser.parse_args(sys.argv[1:end])
    programs = [program.resolve() for program in args.programs]
    reports: dict[Path, list[Report]] = {program: [] for program in programs}
    for _ in range(args.rounds):
        for program, own in reports.items():
            own.append(measure(programs[0], program, sys.argv[end + 1 :]))
            print(program, own[-1]["first_answers"], file=sys.stderr)
    for program, own in reports.items():
        print(program)
        for title, figure in COLUMNS.items():
            values = [figure(report) for report in own]
            print(f"  {title:<15} {median(values):8.2f}  ({min(values):.2f} to {max(values):.2f})")


main()
