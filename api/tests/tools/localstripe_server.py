"""Runs localstripe on a free port of loopback, prints the port, and ends when stdin is closed.

localstripe has its own state machine, ids, expansion and signed webhooks. This file adds only what
version 1.15.10 does not know:

- the parameters `description`, `receipt_email` and `allowed_payment_method_types` of an intent
- the fields `amount_capturable` and `amount_received` of an intent, and `disputed` of a charge
- the parameter `cancellation_reason`
"""

import asyncio
import socket
import sys

from aiohttp import web
from localstripe import resources

# Its own launcher listens on every interface and writes /tmp/localstripe.pickle. Here the store
# stays in memory.
resources.Store.dump_to_disk = lambda self: None

Intent = resources.PaymentIntent
create = Intent.__init__


def create_with_new_parameters(
    self, description=None, receipt_email=None, allowed_payment_method_types=None, **known
):
    create(self, **known)
    self.description = description
    self.receipt_email = receipt_email
    self.allowed_payment_method_types = allowed_payment_method_types


def cancel(id, cancellation_reason=None, **known):
    return Intent._api_cancel(id, **known)


Intent.__init__ = create_with_new_parameters
Intent.amount_capturable = property(lambda it: it.amount * (it.status == "requires_capture"))
Intent.amount_received = property(lambda it: it.amount * (it.status == "succeeded"))
resources.Charge.disputed = False
resources.extra_apis[:] = [
    (method, path, cancel if path == "/v1/payment_intents/{id}/cancel" else handler)
    for method, path, handler in resources.extra_apis
]

from localstripe.server import app  # noqa: E402  (it builds its routes when it is imported)


async def main():
    listener = socket.create_server(("127.0.0.1", 0))
    runner = web.AppRunner(app)
    await runner.setup()
    await web.SockSite(runner, listener).start()
    print(listener.getsockname()[1], flush=True)
    await asyncio.to_thread(sys.stdin.read)


asyncio.run(main())
