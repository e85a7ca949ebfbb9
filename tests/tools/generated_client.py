"""Runs the manual's mirror.py, and gives a generated client values from a later release."""

import os
import sqlite3
import subprocess
import sys
import uuid
from pathlib import Path

import httpx
from firstcome_client import models

MIRROR = Path(__file__).parents[2] / "docs/integrate/scenarios/mirror.py"
api = httpx.Client(base_url=os.environ["URL"] + "/v1/admin", headers={"Authorization": "Bearer " + os.environ["TOKEN"]})


def post(path, **body):
    return api.post(path, json=body, headers={"Idempotency-Key": str(uuid.uuid4())}).raise_for_status().json()


def mirror():
    subprocess.run([sys.executable, MIRROR], check=True)
    db = sqlite3.connect("mirror.db")
    queries = ("id, status, total, received FROM orders WHERE NOT test", "* FROM refunds", "* FROM stock")
    return [sorted(db.execute(f"SELECT {it}")) for it in queries]


desk = post("products", name="Desk", price={"amount": 2490, "currency": "EUR"}, stock=5, no_shipping=True)["id"]
old = post("orders", customer_id="usr_" + "1".zfill(26), lines=[{"product_id": desk, "quantity": 1}])["id"]
post(f"orders/{old}/transfers", amount=1000)
assert (old, "payment_pending", 2490, 1000) in mirror()[0]
post(f"orders/{old}/cancellations")
new = post(f"orders/{old}/transfers", amount=1500, reinstate=True)
for _ in range(2):
    post(f"orders/{new['id']}/refunds", amount=500, reason="scratched")
post(f"orders/{new['id']}/shipments", tracking_no="1")
post(f"orders/{new['id']}/shipments", tracking_no="2")
shirt = post("products", name="Shirt", price={"amount": 900, "currency": "EUR"}, stock=0, no_shipping=True)["id"]
variants = [post("products", parent_id=shirt, options={"Size": size}, stock=3)["id"] for size in "SM"]
sizes = [{"product_id": variant, "units": 3} for variant in variants]
drop = post("sales", product_id=shirt, title="Drop", opens_at="2020-01-01T00:00:00Z", allow_past=True, variants=sizes)

orders, refunds, stock = followed = mirror()
assert {(old, "canceled", 2490, 0), (new["id"], "shipping", 2490, 2500)} <= set(orders), orders
assert sorted(it[2] for it in refunds) == [10, 490, 500], refunds
assert (desk, 4, 0, 1, 0) in stock, stock
assert (drop["variants"][0]["sale_id"], 3, 0, 0, 0) in stock and drop["id"] not in [it[0] for it in stock], stock
# A position that the shop refuses makes it load the state, which must be the same.
with sqlite3.connect("mirror.db") as db:
    db.execute("UPDATE position SET after = after + 1000000")
assert mirror() == followed

page = api.get("events?limit=100").json()
for event in models.EventList.from_dict(page).data:
    assert not isinstance(event, models.OtherEvent) and not event.data.additional_properties, event
page["data"][0]["type"] = "order.teleported"
assert isinstance(models.EventList.from_dict(page).data[0], models.OtherEvent)
assert models.Order.from_dict(new | {"status": "teleported"}).status == "teleported"
assert models.Problem.from_dict(api.get("nothing").json() | {"code": "new_code"}).code == "new_code"
