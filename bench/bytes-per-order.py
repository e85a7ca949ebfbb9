#!/usr/bin/env python3
"""Bytes that one order leaves on a node, by outcome: bench/bytes-per-order.py target/release/firstcome"""

import collections
import contextlib
import http.client
import json
import os
import subprocess
import sys
import tempfile
import time

BINARY, ORDERS = os.path.abspath(sys.argv[1]), 5000


def run(command):
    return subprocess.check_output([BINARY, *command.split()], text=True).strip()


@contextlib.contextmanager
def node():
    with subprocess.Popen([BINARY, "serve", "--test-clock"], stderr=subprocess.DEVNULL) as process:
        try:
            while subprocess.run([BINARY, "health"], capture_output=True).returncode:
                assert process.poll() is None, "the node did not start"
            yield
        finally:
            process.terminate()


def sizes():
    rows = sum(json.loads(line)["bytes"] for line in run("inspect tables --json").splitlines())
    return json.loads(run("inspect log --json").splitlines()[0])["bytes"], rows


def measure(sale_options, buyers):
    with node():
        product = run(f"product create --name Lamp --price 1KRW --stock {ORDERS} --no-shipping -q")
        sale = run(f"sale create --product {product} --title Spring {sale_options} -q")
    log_before, rows_before = sizes()
    tokens, outcomes = run(f"token --role customer --count {buyers}").split(), collections.Counter()
    body = json.dumps({"lines": [{"sale_id": sale, "quantity": 1}]})
    with node(), contextlib.closing(http.client.HTTPConnection("127.0.0.1", 7400)) as client:
        for n in range(ORDERS):
            headers = {"Authorization": f"Bearer {tokens[n % buyers]}", "Idempotency-Key": str(n)}
            client.request("POST", "/v1/orders", body, headers | {"Content-Type": "application/json"})
            outcomes[json.load(client.getresponse()).get("code", "accepted")] += 1
    log, rows = sizes()
    with node():
        run("settings set receipt_retention_seconds=3600 event_retention_seconds=3600")
        for _ in ("the orders expire", "their events expire"):
            run("clock advance 2d")
        time.sleep(2)
    each = [(log - log_before) / ORDERS, *((it - rows_before) / ORDERS for it in (rows, sizes()[1]))]
    print(dict(outcomes), "log {:.0f}, rows {:.0f}, rows after retention {:.0f}".format(*each))


for case in [(f"--units {ORDERS}", ORDERS), ("--units 9", 1), ("--units 1", ORDERS), ("--units 1 --opens-at +1h", 1)]:
    with tempfile.TemporaryDirectory() as directory, contextlib.chdir(directory):
        measure(*case)
