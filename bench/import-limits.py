#!/usr/bin/env python3
"""Imports oversized files, and files of 5,000 and 50,000 lines. Measures time and peak memory.

    bench/import-limits.py target/release/firstcome

Needs Linux. Each file goes to a new node. It fails if a refusal takes 10 s or 1 GiB, if the node
sells nothing afterwards, or if ten times the lines take more than 12 times the time or memory,
as medians of eleven runs in turn: single pairs range from 9 to 16.
"""
import argparse
import io
import json
import os
import socket
import subprocess
import tempfile
import time
import zipfile
from collections.abc import Iterator
from pathlib import Path
from statistics import median

ROUNDS = 11
HEAD = "name,price,stock\n"
RELATION = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"


def row(*cells: str) -> str:
    return "<row>" + "".join(f'<c t="inlineStr"><is><t>{cell}</t></is></c>' for cell in cells) + "</row>"


def workbook(rows: str, strings: str = "", styles: str = "") -> bytes:
    def link(kind: str, target: str) -> str:
        return f'<Relationships><Relationship Id="a" Type="{RELATION}/{kind}" Target="{target}"/></Relationships>'

    file = io.BytesIO()
    with zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("_rels/.rels", link("officeDocument", "xl/workbook.xml"))
        archive.writestr("xl/workbook.xml", '<workbook><sheets><sheet name="a" r:id="a"/></sheets></workbook>')
        archive.writestr("xl/_rels/workbook.xml.rels", link("worksheet", "a.xml"))
        archive.writestr("xl/sharedStrings.xml", f"<sst>{strings}</sst>")
        archive.writestr("xl/styles.xml", f"<styleSheet>{styles}</styleSheet>")
        head = row("name", "price", "stock")
        archive.writestr("xl/a.xml", f"<worksheet><sheetData>{head}{rows}</sheetData></worksheet>")
    return file.getvalue()


def oversized() -> Iterator[tuple[str, bytes]]:
    yield "a line of 9 MiB", b"a," * (9 << 19)
    yield "a cell of 9 MiB", (HEAD + "a" * (9 << 20)).encode()
    yield "700,000 wrong lines", (HEAD + "p,15,000KRW,1\n" * 700_000).encode()
    yield "700,000 unclosed quotes", (HEAD + '"p,1KRW,1\n' * 700_000).encode()
    yield "9 million empty lines", (HEAD + "\n" * 9_000_000).encode()
    yield "4 million cells", (HEAD + ("a," * 999 + "\n") * 4_000).encode()
    yield "xlsx: 200 MiB unpacked", workbook(" " * (200 << 20))
    yield "xlsx: 200,000 lines", workbook(row("p", "1KRW", "1") * 200_000)
    yield "xlsx: a cell at XFD1048576", workbook('<row><c r="XFD1048576"><v>1</v></c></row>')
    yield "xlsx: 7 million empty cells", workbook(("<row>" + "<c/>" * 1_000 + "</row>") * 7_000)
    yield "xlsx: 6 million strings", workbook(row("p"), "<si/>" * 6_000_000)
    long = f"<si><t>{'a' * 100_000}</t></si>"
    yield "xlsx: one string 10,000 times", workbook('<row><c t="s"><v>0</v></c></row>' * 10_000, long)
    font = f'<fonts><font><name val="{"a" * 1_000_000}"/></font></fonts>'
    yield "xlsx: one font 50,000 times", workbook("", "", font + "<cellXfs>" + '<xf fontId="0"/>' * 50_000 + "</cellXfs>")


def peak_mib(pid: int) -> float:
    lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith("VmHWM:")) / 1024


def measure(binary: str, name: str, file: bytes, code: int) -> tuple[float, float]:
    """Seconds until the import exits with `code`, and the node's peak memory in MiB."""
    with socket.create_server(("127.0.0.1", 0)) as probe:
        address = f"127.0.0.1:{probe.getsockname()[1]}"
    with tempfile.TemporaryDirectory() as here:

        def run(line: str) -> subprocess.CompletedProcess[str]:
            command = [binary, *line.split(), "--url", f"http://{address}"]
            return subprocess.run(command, cwd=here, capture_output=True, text=True, check=False)

        Path(here, "file").write_bytes(file)
        with subprocess.Popen([binary, "serve", "--listen", address], cwd=here, stderr=subprocess.DEVNULL) as node:
            try:
                deadline = time.monotonic() + 60
                while (made := run("product create --name Pass --price 1KRW --stock 1 --no-shipping --json")).returncode:
                    assert time.monotonic() < deadline, made.stderr
                    time.sleep(0.2)
                start = time.monotonic()
                done = run("import products file")
                seconds, mib = time.monotonic() - start, peak_mib(node.pid)
                assert done.returncode == code, done.stderr
                sold = run(f"order create --product {json.loads(made.stdout)['id']}")
                assert sold.returncode == 0, sold.stderr
            finally:
                node.kill()
    print(f"{name:32} {seconds:6.2f} s {mib:5.0f} MiB", flush=True)
    return seconds, mib


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=os.path.abspath)
    binary = parser.parse_args().binary
    failed = []
    for name, file in oversized():
        seconds, mib = measure(binary, name, file, 1)
        if seconds >= 10 or mib >= 1024:
            failed.append(name)
    for kind in ["csv", "xlsx", "variants"]:
        runs: dict[int, list[tuple[float, float]]] = {5_000: [], 50_000: []}
        for count in [*runs] * ROUNDS:
            lines = [(f"Vase {number}", "9000KRW", "5") for number in range(count)]
            if kind == "csv":
                file = (HEAD + "\n".join(",".join(line) for line in lines)).encode()
            elif kind == "variants":
                sizes = (f"Vase {number // 100},9000KRW,5,Size: {number % 100}\n" for number in range(count))
                file = ("name,price,stock,options\n" + "".join(sizes)).encode()
            else:
                file = workbook("".join(row(*line) for line in lines))
            runs[count].append(measure(binary, f"{kind}: {count:,} right lines", file, 0))
        few, many = ([median(costs) for costs in zip(*it, strict=True)] for it in runs.values())
        times, memory = many[0] / few[0], many[1] / few[1]
        print(f"{kind}: ten times the lines take {times:.1f} times as long, and {memory:.1f} times the memory")
        if max(times, memory) > 12:
            failed.append(f"{kind}: ten times the lines")
    if failed:
        raise SystemExit(f"too slow or too large: {'; '.join(failed)}")


if __name__ == "__main__":
    main()
