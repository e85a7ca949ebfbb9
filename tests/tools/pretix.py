#!/usr/bin/env python3
"""The example bridge in front of a real pretix: a draw, a link, a payment, two scans, and a late payment.

    tests/tools/pretix.py PROGRAM FOLDER

It installs pretix from PyPI into FOLDER, and keeps a migrated database there.
"""
import base64
import contextlib
import hmac
import json
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
import uuid
from datetime import datetime
from pathlib import Path

VERSION = "2026.10.2"
PROGRAM, FOLDER = os.path.realpath(sys.argv[1]), Path(sys.argv[2]).resolve()
PYTHON = FOLDER / "bin/python"
BRIDGE = Path(__file__).resolve().parents[2] / "docs/integrate/pretix-bridge.py"
SECRET = os.urandom(24)
EVENT = """
from django.utils.timezone import now
from django_scopes import scopes_disabled
from pretix.base.models import Event, Organizer, Team
with scopes_disabled():
    organizer = Organizer.objects.create(name="Club", slug="club")
    event = Event.objects.create(organizer=organizer, name="Night", slug="night", currency="EUR", date_from=now(), presale_end=now(), live=True, plugins="pretix.plugins.banktransfer")
    item = event.items.create(name="Ticket", internal_name="NIGHT", default_price=25, admission=True)
    event.quotas.create(name="All", size=10).items.add(item)
    event.checkin_lists.create(name="Door", all_products=True)
    hook = organizer.webhooks.create(target_url=os.environ["WEBHOOK_TARGET"], all_events=True)
    for action in ("paid", "canceled", "payment.confirmed"):
        hook.listeners.create(action_type="pretix.event.order." + action)
    team = Team.objects.create(organizer=organizer, all_events=True, all_event_permissions=True, all_organizer_permissions=True)
    print(team.tokens.create(name="bridge").token)
"""


def free_port():
    with socket.socket() as it:
        it.bind(("127.0.0.1", 0))
        return it.getsockname()[1]


def until(what, look, seconds=120):
    deadline = time.monotonic() + seconds
    while True:
        with contextlib.suppress(urllib.error.URLError, ConnectionError):
            if seen := look():
                return seen
        assert time.monotonic() < deadline, f"did not happen: {what}"
        time.sleep(0.3)


def call(url, body=None, **headers):
    headers = {"Content-Type": "application/json", "Idempotency-Key": uuid.uuid4().hex} | {k.replace("_", "-"): v for k, v in headers.items()}
    request = urllib.request.Request(url, None if body is None else json.dumps(body).encode(), headers)
    try:
        reply = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request)
    except urllib.error.HTTPError as error:
        reply = error
    with reply:
        return json.load(reply) | {"http": reply.status}


def main(here, stack):
    ports = [free_port() for _ in range(3)]
    ours, theirs, bridge = (f"http://127.0.0.1:{it}" for it in ports)
    env = os.environ | {"no_proxy": "127.0.0.1", "DATA_DIR": str(here), "PRETIX_PRETIX_URL": theirs, "PRETIX_MAIL_PORT": str(free_port())}
    env |= {"FIRSTCOME_URL": ours, "FIRSTCOME_MASTER_KEY_FILE": "master.key", "BRIDGE_SECRET": "whsec_" + base64.b64encode(SECRET).decode()}
    env |= {"WEBHOOK_TARGET": f"{bridge}/pretix", "PRETIX_PRETIX_ALLOW_HTTP_TO_PRIVATE_NETWORKS": "on"}

    def run(*command):
        done = subprocess.run(command, cwd=here, env=env, capture_output=True, text=True)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout.strip()

    def start(*command):
        log = stack.enter_context((FOLDER / f"{len(command)}.log").open("w"))
        stack.callback(stack.enter_context(subprocess.Popen(command, cwd=here, env=env, stdout=log, stderr=log)).terminate)

    def cli(line):
        return json.loads(run(PROGRAM, *line.split(), "--json"))

    database = FOLDER / f"{VERSION}.sqlite3"
    if not database.exists():
        run(sys.executable, "-m", "venv", FOLDER)
        run(PYTHON, "-m", "pip", "install", "--quiet", f"pretix=={VERSION}")
        run(PYTHON, "-m", "pretix", "migrate")
        shutil.move(here / "db.sqlite3", database)
    shutil.copy(database, here / "db.sqlite3")
    token = run(PYTHON, "-c", "import os, django; os.environ['DJANGO_SETTINGS_MODULE'] = 'pretix.settings'; django.setup()\n" + EVENT).split()[-1]
    env |= {"PRETIX_TOKEN": token, "PRETIX_EVENT": f"{theirs}/api/v1/organizers/club/events/night", "DJANGO_SETTINGS_MODULE": "pretix.settings"}
    start(PYTHON, "-m", "django", "runserver", "--noreload", f"127.0.0.1:{ports[1]}")
    start(sys.executable, BRIDGE, str(ports[2]))
    run(PROGRAM, "keys", "init", "master.key")
    settings = ["--set=beacon.relays=", "--set=webhooks.private_networks=127.0.0.0/8"]
    start(PROGRAM, "serve", "--listen", ours.removeprefix("http://"), "--data-dir", "data", "--test-clock", *settings)

    def pretix(path, body=None):
        return call(f"{env['PRETIX_EVENT']}/{path}", body, Authorization=f"Token {token}")

    until("pretix answers", lambda: pretix("")["http"] == 200)
    until("the node is ready", lambda: call(f"{ours}/readyz")["http"] == 200)
    for secret, exit_code in (("whsec_" + "A" * 32, 1), (env["BRIDGE_SECRET"], 0)):
        line = f"connection set external --kind bridge --api-url {bridge}/ --secret-file -".split()
        done = subprocess.run([PROGRAM, *line], cwd=here, env=env, input=secret, capture_output=True, text=True)
        assert min(done.returncode, 1) == exit_code, done.stderr
    cli("settings set checkout=external")
    product = cli("product create --name Night --price 25EUR --stock 2 --no-shipping --sku NIGHT")["id"]
    sale = cli(f"sale create --product {product} --title Night --units 2 --opens-at +1h --opening draw --randomness local")["id"]
    tested = cli(f"sale test-checkout {sale} --order")
    assert tested["passed"] and tested["ordered"] and not tested["warnings"], tested
    product = cli("product create --name Day --price 25EUR --stock 2 --no-shipping --sku DAY")["id"]
    unknown = cli(f"sale create --product {product} --title Day --units 2 --opens-at +1h")["id"]
    done = subprocess.run([PROGRAM, "sale", "test-checkout", unknown, "--order"], cwd=here, env=env, capture_output=True, text=True)
    assert done.returncode == 1 and "unknown_sku" in done.stdout, done
    buyers = [f"Bearer {it}" for it in run(PROGRAM, "token", "--role", "customer", "--count", "3").split()]
    for buyer in buyers:
        assert call(f"{ours}/v1/sales/{sale}/waitlist-entries", {"quantity": 1}, Authorization=buyer)["http"] == 201
    cli("clock advance 61m")
    buyers = [f"Bearer {run(PROGRAM, 'token', '--role', 'customer', '--subject', it['customer_id'])}" for it in cli(f"sale entries {sale}")["data"]]

    def orders():
        return [(buyer, it) for buyer in buyers for it in call(f"{ours}/v1/orders", Authorization=buyer)["data"]]

    def click(buyer, order):
        ask = lambda: call(f"{ours}/v1/orders/{order['id']}/payments", {"provider": "external"}, Authorization=buyer)  # noqa: E731
        return until("the link", lambda: ask().get("checkout"))["url"]

    def has_status(buyer, order, status):
        until(f"the order is {status}", lambda: call(f"{ours}/v1/orders/{order['id']}", Authorization=buyer)["status"] == status)

    winner, leaver = until("two have won", lambda: len(won := orders()) == 2 and won)
    number, other = (it["number"].replace("-", "U") for _, it in (winner, leaver))
    assert click(*winner) == pretix(f"orders/{number}/")["url"]
    assert datetime.fromisoformat(pretix(f"orders/{number}/")["expires"]) == datetime.fromisoformat(winner[1]["pay_by"])
    ticket = pretix(f"orders/{number}/mark_paid/", {"send_email": False})["positions"][0]["secret"]
    news, sent_at = {"payment_id": winner[1]["payment"]["id"]}, str(int(time.time()))
    for key, status in ((b"another", 401), (SECRET, 200)):
        signature = "v1," + base64.b64encode(hmac.digest(key, f"1.{sent_at}.{json.dumps(news)}".encode(), "sha256")).decode()
        assert call(f"{ours}/v1/webhooks/external", news, webhook_id="1", webhook_timestamp=sent_at, webhook_signature=signature)["http"] == status
    has_status(*winner, "paid")
    scans = [pretix(f"checkinlists/1/positions/{ticket}/redeem/", {}) for _ in range(2)]
    assert [scans[0]["status"], scans[1]["reason"]] == ["ok", "already_redeemed"], scans

    click(*leaver)
    call(f"{ours}/v1/orders/{leaver[1]['id']}/cancellations", {}, Authorization=leaver[0])
    until("the link is closed", lambda: cli(f"payment show {leaver[1]['payment']['id']}")["external"]["state"] == "closed")
    assert pretix(f"orders/{other}/mark_paid/", {})["http"] == 400
    cli("clock advance 5m")
    has_status(*leaver, "canceled")
    until("the unit goes to the third entrant", lambda: len(orders()) == 3)

    # A closed link is not polled, so only pretix's webhook can bring this news.
    late = {"state": "confirmed", "amount": "25.00", "provider": "manual", "send_email": False}
    assert pretix(f"orders/{other}/payments/", late)["http"] == 201
    until("the late payment has a review", lambda: cli(f"payment show {leaver[1]['payment']['id']}")["review"] == "paid_late")
    print("test result: ok. 1 passed; 0 failed")


with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as processes:
    FOLDER.mkdir(parents=True, exist_ok=True)
    main(Path(folder), processes)
