"""From an e-mail address to a paid order, with a client that is generated from /openapi.json.

In a directory with this file, while `firstcome serve` runs in DIRECTORY:

    pip install openapi-python-client ruff
    echo '{"content_type_overrides": {"text/csv": "application/octet-stream",
        "image/*": "application/octet-stream"}}' >client.json
    openapi-python-client generate --url http://127.0.0.1:7400/openapi.json --config client.json \\
        --meta none --output-path firstcome_client
    STAFF_TOKEN=$(cd DIRECTORY && firstcome token --role operator) MAILS=DIRECTORY/data/mail \\
        python client.py
"""

import os
import re
import time
import uuid
from datetime import datetime, timezone
from pathlib import Path

from firstcome_client import AuthenticatedClient, Client, models
from firstcome_client.api.accounts_and_sessions import (
    confirm_email_verification,
    log_in,
    request_email_verification,
    sign_up,
)
from firstcome_client.api.orders import create_order, get_order
from firstcome_client.api.payments import confirm_payment, create_payment
from firstcome_client.api.staff_products import create_product
from firstcome_client.api.staff_sales import create_sale

URL = os.environ.get("URL", "http://127.0.0.1:7400")
MAILS = Path(os.environ.get("MAILS", "data/mail"))
EMAIL = f"kim.{uuid.uuid4()}@example.com"
PASSWORD = "correct horse battery"


def body(answer):
    """The object of a success; an error says what went wrong."""
    if isinstance(answer, models.Problem):
        raise SystemExit(f"{answer.code}: {answer.detail}")
    return answer


def once():
    """A key for one request, so that a retry has no second effect."""
    return str(uuid.uuid4())


def mailed_code():
    deadline = time.monotonic() + 30
    while time.monotonic() < deadline:
        for file in MAILS.glob("*.eml"):
            mail = file.read_text()
            code = re.search(r"^\d{6}$", mail, re.MULTILINE)
            if EMAIL in mail and code:
                return code[0]
        time.sleep(0.1)
    raise SystemExit(f"no mail to {EMAIL} in {MAILS}")


# Staff put lamps on sale.
staff = AuthenticatedClient(URL, os.environ["STAFF_TOKEN"])
lamp = models.NewProduct(
    name="Lamp", price=models.Money(amount=15000, currency="KRW"), stock=10, no_shipping=True
)
lamp = body(create_product.sync(client=staff, body=lamp))
sale = models.NewSale(
    product_id=lamp.id, title="Spring", units=10, opens_at=datetime.now(timezone.utc)
)
sale = body(create_sale.sync(client=staff, body=sale))

# Kim signs up and logs in.
anyone = Client(URL)
request_email_verification.sync_detailed(client=anyone, body=models.EmailRequest(EMAIL))
code = models.CodeRequest(email=EMAIL, code=mailed_code())
proof = body(confirm_email_verification.sync(client=anyone, body=code))
account = models.SignUpRequest(
    email=EMAIL,
    password=PASSWORD,
    name="Kim",
    phone="010-1234-5678",
    verification_token=proof.verification_token,
)
body(sign_up.sync(client=anyone, body=account))
login = body(log_in.sync(client=anyone, body=models.LoginRequest(EMAIL, PASSWORD)))

# Kim buys a lamp, and pays.
kim = AuthenticatedClient(URL, login.access_token)
order = models.NewOrder(lines=[models.NewLine(sale_id=sale.id, quantity=1)])
order = body(create_order.sync(client=kim, body=order, idempotency_key=once()))
sandbox = models.NewPayment(provider="sandbox")
payment = create_payment.sync(order.id, client=kim, body=sandbox, idempotency_key=once())
total = models.Confirmation(amount=order.total.amount)
body(confirm_payment.sync(body(payment).id, client=kim, body=total, idempotency_key=once()))
order = body(get_order.sync(order.id, client=kim))
print(f"{order.id} is {order.status}")
assert order.status == models.OrderStatus.PAID
