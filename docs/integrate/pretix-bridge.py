#!/usr/bin/env python3
"""A bridge that puts firstcome in front of one event in pretix. docs/sell/other-shop.md has the protocol.

    BRIDGE_SECRET=whsec_... PRETIX_TOKEN=... \\
    PRETIX_EVENT=https://pretix.example/api/v1/organizers/ORGANIZER/events/EVENT pretix-bridge.py 8080

A SKU is the internal name of a product there. The token needs to view and change orders. Keep the event's
own presale closed. It listens on 127.0.0.1, so put HTTPS in front of it unless the nodes run beside it.
"""
import base64
import hmac
import json
import os
import sys
import time
import urllib.error
import urllib.request
from decimal import Decimal
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

SECRET = base64.b64decode(os.environ["BRIDGE_SECRET"].removeprefix("whsec_"))
EVENT = os.environ["PRETIX_EVENT"].rstrip("/")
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
    # No deadline is sent: firstcome closes the order, also after staff have given more time.
    order = {"code": code, "status": "n", "email": ask["email"], "positions": positions, "fees": fees}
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


def has_money(order: Any) -> bool:
    taken = sum(Decimal(it["amount"]) for it in order["payments"] if it["state"] in ("confirmed", "refunded"))
    return bool(taken > sum(Decimal(it["amount"]) for it in order["refunds"] if it["state"] == "done"))


def state_of(order: Any) -> str:
    if order["status"] == "c":
        # Money for a canceled order gives no ticket, but staff have to hear of it.
        return "paid" if CLOSED_BY_US in order["comment"] and has_money(order) else "closed"
    return "paid" if order["status"] == "p" else "open"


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
    if action == "close" and order["status"] == "c" and state_of(order) == "paid":
        pretix(path + "reactivate/", {})
        order = pretix(path, {"comment": ""}, "PATCH")
    if action == "flag":
        order = pretix(path, {"comment": f"{CLOSED_BY_US} Paid too late: refund it, or reinstate it there."}, "PATCH")
    currency = pretix("")["currency"]
    total = {"amount": int(Decimal(order["total"]) * minor_units(currency)), "currency": currency}
    return {"state": state_of(order), "url": order["url"], "number": code, "total": total}


class Handler(BaseHTTPRequestHandler):
    def is_signed(self, body: bytes) -> bool:
        sent_at = self.headers.get("webhook-timestamp", "")
        signed = f"{self.headers.get('webhook-id')}.{sent_at}.".encode() + body
        expected = b"v1," + base64.b64encode(hmac.digest(SECRET, signed, "sha256"))
        is_recent = sent_at.isdecimal() and abs(time.time() - int(sent_at)) < 300
        return is_recent and any(hmac.compare_digest(expected, it.encode()) for it in self.headers.get("webhook-signature", "").split())

    def do_POST(self) -> None:
        length = self.headers.get("content-length", "")
        body = self.rfile.read(min(int(length), 1 << 20) if length.isdecimal() else 0)
        try:
            status, reply = (200, answer(json.loads(body))) if self.is_signed(body) else (401, {})
        except Refusal as refusal:
            status, reply = 422, {"code": str(refusal)}
        except OSError as error:
            self.log_error("pretix: %s", error)
            status, reply = 503, {}
        data = json.dumps(reply).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)


ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
