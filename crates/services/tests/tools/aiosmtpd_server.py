"""An SMTP server with STARTTLS and a login: prints its port, then each mail as a line of JSON.

The recipient chooses how it behaves.
"""

import asyncio
import json
import ssl
import sys

from aiosmtpd.smtp import SMTP, AuthResult

AT_RECIPIENT = {
    "unknown": "550 5.1.1 No such user",
    "relay": "550-5.7.1 Daily SMTP relay limit exceeded for customer.\r\n550 5.7.1 See help.",
    "busy": "421 Too many concurrent SMTP connections",
}
AT_CONTENT = {
    "unverified": "554 Message rejected: Email address is not verified.",
    "denied": "554 Access denied",
    "quota": "454 Throttling failure: Daily message quota exceeded",
    "large": "552 5.3.4 Message is too long.",
}
SLOW_SECONDS = 3


class Handler:
    async def handle_RCPT(self, server, session, envelope, address, options):
        envelope.rcpt_tos.append(address)
        return AT_RECIPIENT.get(address.split("@")[0], "250 OK")

    async def handle_DATA(self, server, session, envelope):
        user = envelope.rcpt_tos[0].split("@")[0]
        if user in AT_CONTENT:
            return AT_CONTENT[user]
        mail = {
            "from": envelope.mail_from,
            "to": envelope.rcpt_tos,
            "user": session.auth_data,
            "tls": session.ssl is not None,
            "content": envelope.content.decode(),
        }
        print(json.dumps(mail), flush=True)
        if user == "slow":
            await asyncio.sleep(SLOW_SECONDS)
        return "250 OK"


def authenticate(server, session, envelope, mechanism, data):
    known = (data.login, data.password) == (b"shop@shop.example", b"secret word")
    return AuthResult(success=known, handled=known, auth_data=data.login.decode())


async def main(certificate, key):
    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    tls.load_cert_chain(certificate, key)

    def connection():
        return SMTP(
            Handler(),
            tls_context=tls,
            require_starttls=True,
            auth_required=True,
            authenticator=authenticate,
        )

    loop = asyncio.get_running_loop()
    server = await loop.create_server(connection, "127.0.0.1", 0)
    print(server.sockets[0].getsockname()[1], flush=True)
    # Until the test, or its end, closes standard input.
    await loop.run_in_executor(None, sys.stdin.read)


asyncio.run(main(*sys.argv[1:]))
