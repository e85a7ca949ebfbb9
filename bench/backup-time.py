#!/usr/bin/env python3
"""Measures backup and restore of one node with at least ORDERS orders, and checks the results.

    bench/backup-time.py target/release/firstcome [ORDERS]

A restore must have the state hash of the node. A restore to a second in the middle of the last
purchases must have exactly the orders placed until then.
"""
import contextlib
import json
import os
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request

if len(sys.argv) < 2:
    sys.exit(__doc__)
BINARY = os.path.realpath(sys.argv[1])
ORDERS = int(sys.argv[2]) if len(sys.argv) > 2 else 1_000_000
with socket.create_server(("127.0.0.1", 0)) as probe:
    ADDRESS = f"127.0.0.1:{probe.getsockname()[1]}"
URL = f"http://{ADDRESS}"
os.environ.update(FIRSTCOME_URL=URL, FIRSTCOME_MASTER_KEY_FILE="master.key")


def run(command):
    return subprocess.check_output([BINARY, *command.split()], text=True).strip()


def timed(command):
    began = time.monotonic()
    result = json.loads(run(f"{command} --json"))
    print(f"{time.monotonic() - began:6.1f} s  {command}", flush=True)
    return result


def get(path):
    request = urllib.request.Request(URL + path, headers={"Authorization": f"Bearer {token}"})
    return json.load(urllib.request.urlopen(request))


def wait_until(what, holds):
    deadline = time.monotonic() + 120
    while not holds():
        assert time.monotonic() < deadline, f"timed out waiting until {what}"
        time.sleep(0.1)


@contextlib.contextmanager
def node(options):
    quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
    with subprocess.Popen([BINARY, "serve", "--listen", ADDRESS, *options.split()], **quiet) as process:
        try:
            wait_until("the node is ready", lambda: subprocess.call([BINARY, "health"], **quiet) == 0)
            yield
        finally:
            process.terminate()


def buy(seconds):
    return json.loads(run(f"bench --url {URL} --seconds {seconds} --warmup 0 --json"))["ledger"]["held"]


def orders_after(revision):
    """The time of each order that was placed after a revision."""
    orders, cursor = {}, ""
    while True:
        page = get(f"/v1/admin/orders?ticket_after={revision}&limit=100{cursor}")
        orders |= {order["id"]: order["placed_at"] for order in page["data"]}
        if not page["next_cursor"]:
            return orders
        cursor = f"&cursor={page['next_cursor']}"


def is_archived(revision):
    names = (name for _, _, names in os.walk("archive") for name in names if name.endswith(".log"))
    return any(int(name.split("-")[1]) >= revision for name in names)


with tempfile.TemporaryDirectory() as directory:
    os.chdir(directory)
    os.mkdir("archive")
    run("keys init master.key")
    token = run("token --role admin --ttl 7200")
    with node("--data-dir original --set backup.archive_dir=archive --set backup.archive_every=1s"):
        count = 0
        while count < ORDERS:
            count += buy(2)
        revision = timed("backup save shop.backup")["revision"]
        state_hash = get("/v1/cluster/hash")["nodes"][0]["hash"]
        sizes = [os.path.getsize(file) / 1e6 for file in ("shop.backup", "original/state.redb")]
        print(f"{count} orders: backup {sizes[0]:.0f} MB, state {sizes[1]:.0f} MB")
        buy(3)
        later = orders_after(revision)
        wait_until("the log is archived", lambda: is_archived(revision + len(later)))

    assert timed("backup restore shop.backup --data-dir whole")["hash"] == state_hash
    print("the state hashes are equal")

    second = sorted(later.values())[len(later) // 2][:19] + ".000Z"
    expected = {order: at for order, at in later.items() if at <= second}
    timed(f"backup restore shop.backup --archive archive --to-time {second} --data-dir earlier")
    with node("--data-dir earlier"):
        assert orders_after(revision) == expected
    print(f"of {len(later)} later orders, it has exactly the {len(expected)} placed until then")
