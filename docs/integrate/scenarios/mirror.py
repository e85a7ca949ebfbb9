"""Mirrors orders, money and stock into SQLite. /manual/integrate/books explains it.

Each run reads the events since the last one, and exits. It may be stopped at any point.
"""

# mypy: disable-error-code="import-not-found"
import os
import sqlite3
import time
from collections.abc import Iterator
from functools import cache
from typing import Any

from firstcome_client import AuthenticatedClient
from firstcome_client.api.catalogue import get_sale, list_products, list_sales
from firstcome_client.api.staff_orders import list_all_orders
from firstcome_client.api.staff_records import list_events
from firstcome_client.models import ListProductsStatus

Json = dict[str, Any]

client = AuthenticatedClient(os.environ.get("URL", "http://127.0.0.1:7400"), os.environ["TOKEN"])
db = sqlite3.connect("mirror.db")
db.executescript("""
    CREATE TABLE IF NOT EXISTS orders (id PRIMARY KEY, status, total, received, test, read_at);
    CREATE TABLE IF NOT EXISTS refunds (id PRIMARY KEY, order_id, amount, status);
    CREATE TABLE IF NOT EXISTS stock (pool PRIMARY KEY, available, held, sold, scrapped);
    CREATE TABLE IF NOT EXISTS position (after);
""")

# How each type of event changes the money that an order has received.
SIGNS = {"paid": 1, "received": 1, "duplicate_capture": 1, "transfer_reversed": -1, "carried_over": -1}
REFUND_STATUSES = {"refunded": "succeeded", "refund_failed": "failed"}


class Gap(Exception):
    """The events no longer lead from our position to the present."""


def read(operation: Any, **query: Any) -> Any:
    """Returns the response to a read, after waiting out any rate limit."""
    while (response := operation.sync_detailed(client=client, **query)).status_code == 429:
        time.sleep(int(response.headers["Retry-After"]))
    if response.status_code == 410:
        raise Gap(response.parsed.reason)
    if response.status_code not in (200, 404):
        raise SystemExit(response.content.decode())
    return response


def pages(operation: Any, **query: Any) -> Iterator[tuple[list[Json], int]]:
    """Yields each page of a list, with the revision that it was read at."""
    while True:
        response = read(operation, limit=100, **query)
        yield [it.to_dict() for it in response.parsed.data], int(response.headers["X-Revision"])
        if not response.parsed.next_cursor:
            return
        query["cursor"] = response.parsed.next_cursor


@cache
def has_variants(pool: str) -> bool:
    """Whether this is a sale whose stock is only the sum over its variants."""
    return pool.startswith("sal_") and bool(read(get_sale, id=pool).parsed.to_dict().get("variants"))


def set_stock(pool: str, stock: Json) -> None:
    """Stores the units of a product or a sale. One without any gets no row."""
    db.execute("REPLACE INTO stock VALUES (:pool, :available, :held, :sold, :scrapped)", {**stock, "pool": pool})
    db.execute("DELETE FROM stock WHERE pool = ? AND available + held + sold + scrapped = 0", (pool,))


def load() -> int:
    """Replaces everything with the current state. Returns the revision at which reading began."""
    for table in ("orders", "refunds", "stock"):
        db.execute(f"DELETE FROM {table}")
    revisions = []
    for orders, revision in pages(list_all_orders):
        revisions.append(revision)
        for order in orders:
            payment = order["payment"]
            received = payment.get("received", {}).get("amount", 0)
            row = (order["id"], order["status"], order["total"]["amount"], received, order.get("test", False), revision)
            db.execute("INSERT INTO orders VALUES (?, ?, ?, ?, ?, ?)", row)
            refunds = [(it["id"], order["id"], it["amount"]["amount"], it["status"]) for it in payment["refunds"]]
            db.executemany("INSERT INTO refunds VALUES (?, ?, ?, ?)", refunds)
    discontinued = pages(list_products, status=ListProductsStatus.DISCONTINUED)
    for offers, revision in (*pages(list_products), *discontinued, *pages(list_sales)):
        revisions.append(revision)
        for offer in offers:
            # A parent has no units of its own.
            for stock in (it["stock"] for it in offer.get("variants") or [offer]):
                set_stock(stock.get("sale_id") or stock["product_id"], stock)
    return min(revisions)


def apply(event: Json) -> None:
    (subject, what), data = event["type"].split(".", 1), event["data"]

    def update(change: str, value: Any, order: str = "order_id") -> bool:
        """Changes an order, unless it was loaded after this event, and so already shows it."""
        sql = f"UPDATE orders SET {change} WHERE id = ? AND read_at < ?"
        return db.execute(sql, (value, data[order], event["revision"])).rowcount > 0

    if data.get("test"):
        update("test = ?", True)
    if event["type"] == "stock.changed" and not has_variants(data["pool"]):
        set_stock(data["pool"], data)
    elif subject == "order":
        if what == "created":
            db.execute("INSERT OR IGNORE INTO orders VALUES (:order_id, 'payment_pending', 0, 0, 0, 0)", data)
        update("status = coalesce(?, status)", data.get("status") or data.get("to"))
        update("total = coalesce(?, total)", data.get("total", {}).get("amount"))
    elif subject == "payment" and not data.get("external"):
        amount = data["amount"]["amount"]
        is_new = update("received = received + ?", SIGNS.get(what, 0) * amount)
        if what == "carried_over":
            update("received = received + ?", amount, "new_order_id")
        if is_new and "refund_id" in data:
            db.execute("INSERT OR IGNORE INTO refunds VALUES (:refund_id, :order_id, 0, 'pending')", data)
            row = (amount, REFUND_STATUSES.get(what), data["refund_id"])
            db.execute("UPDATE refunds SET amount = ?, status = coalesce(?, status) WHERE id = ?", row)
            db.execute("DELETE FROM refunds WHERE id = :refund_id AND amount = 0", data)


def follow(after: int) -> None:
    """Applies all later events, and commits them together with the new position."""
    for events, revision in pages(list_events, after=str(after)):
        for event in events:
            apply(event)
        after = revision
    db.execute("REPLACE INTO position (rowid, after) VALUES (1, ?)", (after,))
    db.commit()


try:
    saved = db.execute("SELECT after FROM position").fetchone()
    follow(saved[0] if saved else load())
except Gap as gap:
    print(f"reading the state again: {gap}")
    follow(load())
