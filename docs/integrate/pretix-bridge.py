#!/usr/bin/env python3
"""A bridge that puts firstcome in front of one event in pretix. /manual/integrate/bridge has the protocol.

    BRIDGE_SECRET=whsec_... FIRSTCOME_URL=https://drop.example PRETIX_TOKEN=... \\
    PRETIX_EVENT=https://pretix.example/api/v1/organizers/ORGANIZER/events/EVENT pretix-bridge.py 8080

A SKU is the internal name of a product there. The token needs to view and change orders. Keep the event's
own presale closed. It listens on 127.0.0.1, so put HTTPS in front of it unless the nodes run beside it.

In pretix, add a webhook for all events about orders, with the path /pretix on this bridge as its target.
Without it, a payment for an order that has already ended goes unnoticed.
"""
import base64
import hmac
import json
import os
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

SECRET = base64.b64decode(os.environ["BRIDGE_SECRET"].removeprefix("whsec_"))
EVENT = os.environ["PRETIX_EVENT"].rstrip("/")
FIRSTCOME = os.environ["FIRSTCOME_URL"].rstrip("/")
# The name under which the tickets of a flagged order are blocked.
BLOCK = "api:firstcome"
CLOSED_BY_US = "Closed by firstcome."
NO_DECIMALS = {"CLP", "ISK", "JPY", "KRW", "VND"}


class Refusal(Exception):
    """Asking again would not help."""


def pretix(path: str, body: Any = None, method: str | None = None) -> Any:
    """Returns None for what pretix does not have."""
    headers = {"Authorization": f"Token {os.environ['PRETIX_TOKEN']}", "Content-Type": "application/json"}
    data = None if body is None else json.dumps(body).encode()
    try:
        with urllib.request.urlopen(urllib.request.Request(f"{EVENT}/{path}", data, headers, method=method), timeout=15) as reply:
            return json.load(reply)
    except urllib.error.HTTPError as error:
        if error.code == 404 and error.headers.get_content_type() == "application/json":
            return None
        raise


def minor_units(currency: str) -> int:
    return 1 if currency in NO_DECIMALS else 100


def decimal(money: Any) -> str:
    return str(Decimal(money["amount"]) / minor_units(money["currency"]))


def instant(text: str) -> datetime:
    return datetime.fromisoformat(text.replace("Z", "+00:00"))


def create(code: str, ask: Any) -> Any:
    items: dict[str, int] = {}
    for page in range(1, 100):
        found = pretix(f"items/?page={page}")
        items |= {it["internal_name"]: it["id"] for it in found["results"] if it["internal_name"]}
        if not found["next"]:
            break
    if any(line["sku"] not in items for line in ask["lines"]):
        raise Refusal("unknown_sku")
    positions = [
        {"item": items[line["sku"]], "price": decimal(line["unit_price"])} for line in ask["lines"] for _ in range(line["quantity"])
    ]
    fees = [{"fee_type": "shipping", "value": decimal(ask["shipping"])}] if ask["shipping"]["amount"] else []
    order = {"code": code, "status": "n", "email": ask["email"], "positions": positions, "fees": fees}
    order |= {"testmode": ask.get("test", False), "api_meta": {"firstcome_payment": ask["payment_id"]}}
    # pretix refuses a deadline in the past. firstcome closes the order in time either way.
    order["expires"] = max(instant(ask["pay_by"]), datetime.now(timezone.utc) + timedelta(minutes=1)).isoformat()
    try:
        return pretix("orders/", order)
    except urllib.error.HTTPError as error:
        if error.code != 400:
            raise
        # pretix refuses a code that it has, so a request that came twice makes one order.
        if twin := pretix(f"orders/{code}/"):
            return twin
        print(error.read().decode(), file=sys.stderr)
        raise Refusal("order_refused") from error


def money_held(order: Any) -> Decimal:
    taken = sum(Decimal(it["amount"]) for it in order["payments"] if it["state"] in ("confirmed", "refunded"))
    return Decimal(taken - sum(Decimal(it["amount"]) for it in order["refunds"] if it["state"] == "done"))


def state_of(order: Any) -> str:
    if order["status"] != "c":
        return "paid" if order["status"] == "p" else "open"
    # Money that came despite the cancellation gives no ticket, but staff have to hear of it.
    dates = [instant(it["payment_date"]) for it in order["payments"] if it["payment_date"]]
    came_later = any(it > instant(order["cancellation_date"]) for it in dates)
    return "paid" if money_held(order) > 0 and (came_later or CLOSED_BY_US in order["comment"]) else "closed"


def set_blocked(order: Any, is_blocked: bool) -> None:
    """A blocked ticket is refused at the door."""
    for it in order["positions"]:
        if (BLOCK in (it["blocked"] or [])) != is_blocked:
            pretix(f"orderpositions/{it['id']}/{'add' if is_blocked else 'remove'}_block/", {"name": BLOCK})


def extend(path: str, order: Any, pay_by: str) -> None:
    """pretix extends only to the end of a day, so this takes the last day that is over before our deadline."""
    day = (instant(pay_by) - timedelta(hours=36)).date()
    if day > instant(order["expires"]).date():
        pretix(path + "extend/", {"expires": day.isoformat(), "force": True})


def answer(ask: Any) -> Any:
    # A code has no hyphen, and our numbers have neither U nor L.
    code = ask["order_number"].replace("-", "U") + (f"L{ask['link']}" if ask["link"] > 1 else "")
    path, action = f"orders/{code}/", ask["action"]
    order = pretix(path) or (create(code, ask) if action == "open" else None)
    if order is None:
        return {"state": "closed"}
    if action == "close" and state_of(order) == "open":
        pretix(path, {"comment": CLOSED_BY_US}, "PATCH")
        order = pretix(path + "mark_canceled/", {"send_email": False})
    if (action == "close" or ask.get("release")) and state_of(order) == "paid":
        # The payment came first after all, or staff have sold the tickets for it.
        if order["status"] == "c":
            pretix(path + "reactivate/", {})
        order = pretix(path, {"comment": ""}, "PATCH")
        set_blocked(order, is_blocked=False)
    if action == "flag" and state_of(order) != "closed":
        order = pretix(path, {"comment": f"{CLOSED_BY_US} No ticket is sold for this payment: see its review there."}, "PATCH")
        set_blocked(order, is_blocked=order["status"] != "c")
    if action == "read" and state_of(order) == "open" and ask.get("pay_by"):
        extend(path, order, ask["pay_by"])
    currency, state = pretix("")["currency"], state_of(order)
    amount = money_held(order) if state == "paid" else Decimal(order["total"])
    transfers = [it for it in order["payments"] if it["provider"] == "banktransfer" and it["state"] in ("created", "pending")]
    return {
        "state": state,
        "awaiting_transfer": state == "open" and bool(transfers),
        "url": order["url"],
        "number": code,
        "total": {"amount": int(amount * minor_units(currency)), "currency": currency},
    }


def sign(name: str, sent_at: str, body: bytes) -> bytes:
    return b"v1," + base64.b64encode(hmac.digest(SECRET, f"{name}.{sent_at}.".encode() + body, "sha256"))


def pass_on(news: Any) -> None:
    """Tells firstcome to read an order again. pretix signs no webhook, so only the order's code is used."""
    order = pretix(f"orders/{urllib.parse.quote(str(news.get('code')), safe='')}/")
    if payment := order and order["api_meta"].get("firstcome_payment"):
        name, sent_at, body = uuid.uuid4().hex, str(int(time.time())), json.dumps({"payment_id": payment}).encode()
        headers = {"webhook-id": name, "webhook-timestamp": sent_at, "webhook-signature": sign(name, sent_at, body).decode()}
        request = urllib.request.Request(f"{FIRSTCOME}/v1/webhooks/external", body, headers | {"Content-Type": "application/json"})
        urllib.request.urlopen(request, timeout=15).close()


class Handler(BaseHTTPRequestHandler):
    def is_signed(self, body: bytes) -> bool:
        sent_at = self.headers.get("webhook-timestamp", "")
        expected = sign(self.headers.get("webhook-id", ""), sent_at, body)
        is_recent = sent_at.isdecimal() and abs(time.time() - int(sent_at)) < 300
        return is_recent and any(hmac.compare_digest(expected, it.encode()) for it in self.headers.get("webhook-signature", "").split())

    def do_POST(self) -> None:
        length = self.headers.get("content-length", "")
        body = self.rfile.read(min(int(length), 1 << 20) if length.isdecimal() else 0)
        status, reply = 200, {}
        try:
            if self.path.endswith("/pretix"):
                pass_on(json.loads(body))
            elif self.is_signed(body):
                reply = answer(json.loads(body))
            else:
                status = 401
        except Refusal as refusal:
            status, reply = 422, {"code": str(refusal)}
        except ValueError:
            status = 400
        except OSError as error:
            # Both firstcome and pretix try again after this status.
            self.log_error("%s", error)
            status = 503
        data = json.dumps(reply).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)


ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
