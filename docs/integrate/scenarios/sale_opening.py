"""The opening of a sale, for Locust (https://locust.io): everybody waits for the same second.

    pip install locust
    export STAFF_TOKEN=$(firstcome token --role admin)
    locust -f docs/integrate/scenarios/sale_opening.py --headless -u 500 -r 250 -t 60s --host http://127.0.0.1:7400

Each user is another customer, who looks at the sale until it opens, buys one unit, and pays for it in
the sandbox. At the end, the units are counted; the exit code is 1 if more were sold than there were.
UNITS (100) and OPENS_IN (10 seconds) can be set as variables.
"""

import os
import secrets
from datetime import datetime, timedelta, timezone

import requests
from locust import HttpUser, constant, events, task
from locust.exception import StopUser

UNITS = int(os.environ.get("UNITS", "100"))
OPENS_IN = int(os.environ.get("OPENS_IN", "10"))
STAFF = {"Authorization": "Bearer " + os.environ.get("STAFF_TOKEN", "")}
DIGITS = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"

sale = {}


def ask_staff(host, method, path, body=None):
    """What only staff may do; stops the run if it is refused."""
    headers = STAFF | {"Idempotency-Key": secrets.token_hex(16)}
    response = requests.request(method, host + path, json=body, headers=headers, timeout=10)
    if not response.ok:
        raise SystemExit(f"{method} {path}: {response.status_code} {response.text}")
    return response.json()


def new_customer():
    """An ID that nobody has: 128 random bits in Crockford's base 32."""
    number = secrets.randbits(128)
    return "usr_" + "".join(DIGITS[number >> shift & 31] for shift in range(125, -1, -5))


@events.test_start.add_listener
def open_sale(environment, **_):
    """Puts the units on sale."""
    lamp = {"name": "Lamp", "price": {"amount": 15000, "currency": "KRW"}}
    lamp = ask_staff(environment.host, "POST", "/v1/admin/products", lamp | {"stock": UNITS, "no_shipping": True})
    opens_at = datetime.now(timezone.utc) + timedelta(seconds=OPENS_IN)
    body = {"product_id": lamp["id"], "title": "Opening", "units": UNITS, "opens_at": opens_at.isoformat()}
    sale.update(ask_staff(environment.host, "POST", "/v1/admin/sales", body))


@events.test_stop.add_listener
def count_units(environment, **_):
    """Compares what was sold with what there was."""
    path = f"/v1/sales/{sale['id']}/stock?consistency=linearizable"
    stock = ask_staff(environment.host, "GET", path)
    print({name: stock[name] for name in ("stocked", "sold", "held", "available")})
    if stock["sold"] + stock["held"] > UNITS:
        environment.process_exit_code = 1


class Buyer(HttpUser):
    """A customer with a token of their own."""

    wait_time = constant(0.5)

    def on_start(self):
        body = {"user_id": new_customer(), "ttl_seconds": 900}
        token = ask_staff(self.host, "POST", "/v1/admin/tokens", body)["access_token"]
        self.client.headers["Authorization"] = f"Bearer {token}"

    def post(self, path, body, name, expected):
        """A write, which may be refused with the codes in `expected`."""
        headers = {"Idempotency-Key": secrets.token_hex(16)}
        with self.client.post(path, json=body, headers=headers, name=name, catch_response=True) as response:
            answer = response.json() if response.content else {}
            if response.ok or answer.get("code") in expected:
                response.success()
            return answer

    @task
    def buy(self):
        if self.client.get(f"/v1/sales/{sale['id']}", name="/v1/sales/{id}").json().get("state") == "scheduled":
            return
        lines = {"lines": [{"sale_id": sale["id"], "quantity": 1}]}
        order = self.post("/v1/orders", lines, "/v1/orders", ["sold_out", "sale_not_open"])
        if order.get("code") == "sale_not_open":
            return
        if "payment" in order:
            path = f"/v1/orders/{order['id']}/payments"
            self.post(path, {"provider": "sandbox", "token": "ok"}, "/v1/orders/{id}/payments", [])
            path = f"/v1/payments/{order['payment']['id']}/confirmations"
            amount = {"amount": order["total"]["amount"]}
            self.post(path, amount, "/v1/payments/{id}/confirmations", [])
        raise StopUser
