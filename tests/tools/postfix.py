#!/usr/bin/env python3
"""A node's mail through a real Postfix that limits or refuses it. Postfix relays nowhere.

    sudo tests/tools/postfix.py PROGRAM [CASE...]

Needs the Debian packages postfix, sasl2-bin and libsasl2-modules.
"""
import contextlib
import email.policy
import json
import os
import re
import shutil
import smtplib
import socket
import ssl
import subprocess
import sys
import tempfile
import time
import traceback
import urllib.request
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

PROGRAM = os.path.realpath(sys.argv[1])
BUYERS = 300
SET_UP = r"""
D=$PWD; mkdir -p etc/sasl queue spool mail; chown postfix spool; chown nobody mail
new='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
$new -subj /CN=ca -keyout ca.key -out ca.pem
$new -subj /CN=localhost -CA ca.pem -CAkey ca.key -keyout private.key -out public.crt \
  -addext basicConstraints=CA:false -addext subjectAltName=DNS:localhost
(umask 077; echo hunter22 >password); saslpasswd2 -p -c -f "$D/sasldb" -u mx.test shop <password; chown postfix sasldb
printf 'mech_list: PLAIN\nsasldb_path: %s/sasldb\n' "$D" >etc/sasl/smtpd.conf
cp -r /etc/postfix/{master.cf,dynamicmaps.cf,postfix-files*} etc; touch etc/main.cf
postconf -c $D/etc -e compatibility_level=3.6 queue_directory=$D/queue data_directory=$D/spool \
  maillog_file=$D/log maillog_file_prefixes=$D myhostname=mx.test mydestination= alias_maps= \
  inet_interfaces=127.0.0.1 inet_protocols=ipv4 smtpd_peername_lookup=no {default,relay,local}_transport=error \
  virtual_mailbox_domains=example.com virtual_mailbox_base=$D/mail virtual_mailbox_maps=static:all/ \
  virtual_{uid,gid}_maps=static:65534 smtpd_tls_security_level=encrypt \
  smtpd_tls_chain_files=$D/private.key,$D/public.crt smtpd_sasl_auth_enable=yes \
  smtpd_sasl_local_domain=mx.test cyrus_sasl_config_path=$D/etc/sasl smtpd_client_event_limit_exceptions= \
  smtpd_relay_restrictions=reject_unauth_destination smtpd_client_restrictions=permit_sasl_authenticated,reject \
  anvil_rate_time_unit=1h in_flow_delay=0
postconf -c $D/etc -e "$@"
postconf -c $D/etc -MX smtp/inet {smtp,relay,lmtp}/unix
postconf -c $D/etc -M "$PORT/inet=$PORT inet n - n - - smtpd"
postconf -c $D/etc -F '*/*/chroot=n'
postfix -c $D/etc start
"""


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as probe:
        return probe.getsockname()[1]


def until(what, look, seconds=150):
    deadline = time.monotonic() + seconds
    while not (seen := look()):
        assert time.monotonic() < deadline, f"did not happen: {what}"
        time.sleep(0.2)
    return seen


class Shop:
    def __init__(self, here):
        self.here, self.port, self.url = here, free_port(), f"http://127.0.0.1:{free_port()}"
        self.env = os.environ | {"FIRSTCOME_URL": self.url, "FIRSTCOME_MASTER_KEY_FILE": "master.key"}

    def run(self, line):
        return subprocess.run([PROGRAM, *line.split()], cwd=self.here, env=self.env, capture_output=True, text=True)

    @contextlib.contextmanager
    def node(self, *settings):
        flags = [f"--set={it}" for it in ("beacon.relays=", *settings)]
        command = [PROGRAM, "serve", "--listen", self.url.removeprefix("http://"), "--data-dir", "data", *flags]
        with subprocess.Popen(command, cwd=self.here, env=self.env, stderr=(self.here / "node.log").open("w")) as process:
            try:
                until("the node is ready", lambda: process.poll() is not None or self.run("health").returncode == 0)
                assert process.poll() is None, (self.here / "node.log").read_text()
                self.admin = self.run("token --role admin").stdout.strip()
                yield
            finally:
                process.terminate()

    @contextlib.contextmanager
    def behind_postfix(self, relay, *settings):
        env = os.environ | {"PORT": str(self.port), "PATH": os.environ["PATH"] + ":/usr/sbin"}
        try:
            started = subprocess.run(["bash", "-ec", SET_UP, "", *relay], cwd=self.here, env=env, capture_output=True)
            assert started.returncode == 0, started.stderr
            smtp = ["host=localhost", f"port={self.port}", "ca_file=ca.pem", "user=shop", "password_file=password"]
            with self.node("mail.transport=smtp", "mail.from=shop@shop.example", *(f"mail.smtp.{it}" for it in smtp), *settings):
                yield
        finally:
            subprocess.run(["postfix", "-c", self.here / "etc", "stop"], env=env, capture_output=True)

    def call(self, path, body=None, token=None):
        headers = {"Content-Type": "application/json", "Idempotency-Key": uuid.uuid4().hex}
        headers["Authorization"] = f"Bearer {token or self.admin}"
        request = urllib.request.Request(f"{self.url}/v1/{path}", body and json.dumps(body).encode(), headers)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
            return json.load(response)

    def ask_for_code(self, name):
        self.call("auth/sign-in-codes", {"email": f"{name}@example.com"})

    def write_to_buyers(self, subject="Late"):
        product = self.call("products")["data"][0]["id"]
        self.call(f"admin/products/{product}/messages", {"to": "buyers", "subject": subject, "text": "Sorry."})

    def is_held(self):
        return any(it["name"] == "mail_held" for it in self.call("cluster/alarms")["data"])

    def outbox(self, state):
        return self.call(f"admin/effects?kind=mail&limit=100&state={state}")["data"]

    def mails(self, folder="mail/all/new"):
        files = (self.here / folder).glob("*[!p]")
        return [email.message_from_bytes(it.read_bytes(), policy=email.policy.default) for it in files]

    def count(self):
        return len(list((self.here / "mail/all/new").glob("*")))

    def has_mail(self, name):
        return f"to=<{name}@example.com>, relay=virtual" in self.log()

    def log(self):
        return (self.here / "log").read_text()


def fill(shop):
    """Buyers of one product. Their codes go to files."""
    shop.run("keys init master.key")
    with shop.node(), ThreadPoolExecutor(8) as pool:
        product = {"name": "Lamp", "price": {"amount": 1, "currency": "EUR"}, "stock": BUYERS, "no_shipping": True}
        lines = [{"product_id": shop.call("admin/products", product)["id"], "quantity": 1}]
        list(pool.map(shop.ask_for_code, (f"buyer{number}" for number in range(BUYERS))))
        until("the codes are written", lambda: not shop.outbox("waiting"))

        def buy(mail):
            login = {"email": mail["To"], "code": re.search(r"\d{8}", mail.get_body("plain").get_content())[0]}
            shop.call("orders", {"lines": lines}, shop.call("auth/code-logins", login)["access_token"])

        list(pool.map(buy, shop.mails("data/mail")))


def a_limit_on_recipients_raises_the_alarm(shop):
    with shop.behind_postfix(["smtpd_client_recipient_rate_limit=5"]):
        for number in range(12):
            shop.ask_for_code(f"new{number}")
        until("mail_held", shop.is_held)
        assert shop.run("doctor").returncode != 0 and not shop.outbox("failed")


def suppressed_recipients_fail_alone(shop):
    (shop.here / "suppressed").write_text("/0@example/ REJECT\n")
    relay = [f"smtpd_recipient_restrictions=check_recipient_access regexp:{shop.here}/suppressed"]
    with shop.behind_postfix(relay):
        shop.write_to_buyers()

        def is_done():
            assert not shop.is_held(), "the account is blamed"
            return shop.count() == BUYERS * 0.9 and not shop.outbox("waiting")

        until("all others have it", is_done)
        assert [it["last_code"] for it in shop.outbox("failed")] == ["smtp_refused"] * (BUYERS // 10)


def a_limit_on_logins_is_no_wrong_password(shop):
    with shop.behind_postfix(["smtpd_client_auth_rate_limit=1"]):
        with smtplib.SMTP("localhost", shop.port) as other:
            other.starttls(context=ssl.create_default_context(cafile=shop.here / "ca.pem"))
            other.login("shop", "hunter22")
        shop.ask_for_code("ann")
        code = until("it is held", lambda: shop.outbox("waiting")[0]["last_code"])
        assert code == "smtp_busy", code


def codes_go_first_after_a_limit(shop):
    with shop.behind_postfix(["smtpd_client_message_rate_limit=50", "anvil_rate_time_unit=30s"]):
        shop.write_to_buyers()
        until("the limit is reached", lambda: "too much mail" in shop.log() or "rate limit exceeded" in shop.log())
        shop.ask_for_code("ann")
        until("her code arrives", lambda: shop.has_mail("ann"))
        refusals, before = shop.log().count("rate limit exceeded"), shop.count()
        until("the message goes on", lambda: shop.count() >= before + 3)
        shop.ask_for_code("bo")
        until("his code arrives", lambda: shop.has_mail("bo"))
        assert 0 < refusals == shop.log().count("rate limit exceeded"), "the message used up the quota again"
        assert "notices_per_day" in shop.run("doctor").stdout


def mass_mail_has_its_own_sender_and_headers(shop):
    subject = "=?utf-8?q?free?= is what it says, and so does this long line: =?utf-8?b?w6k=?= é"
    settings = ["mail.bulk_from=news@shop.example", "mail.bulk_headers=X-PM-Message-Stream: broadcast"]
    with shop.behind_postfix(["smtpd_banner=mx.test"], *settings):
        shop.ask_for_code("ann")
        shop.write_to_buyers(subject)
        until("all have their mail", lambda: shop.count() == BUYERS + 1)
    for mail in shop.mails():
        seen = (mail["Return-Path"], mail["From"].addresses[0].addr_spec, mail["X-PM-Message-Stream"])
        if mail["To"] == "ann@example.com":
            assert seen == ("<shop@shop.example>", "shop@shop.example", None), seen
        else:
            assert seen == ("<news@shop.example>", "news@shop.example", "broadcast"), seen
            assert mail["Subject"] == subject, mail["Subject"]


def every_connection_ends_with_quit(shop):
    with shop.behind_postfix(["smtpd_client_message_rate_limit=3"]):
        for number in range(8):
            shop.ask_for_code(f"new{number}")
        until("all have ended", lambda: 0 < shop.log().count(": connect from") == shop.log().count(": disconnect from"))
        ends = re.findall(r": disconnect from .*", shop.log())
        assert all("quit=1" in it for it in ends), ends


CASES = [
    a_limit_on_recipients_raises_the_alarm,
    suppressed_recipients_fail_alone,
    a_limit_on_logins_is_no_wrong_password,
    codes_go_first_after_a_limit,
    mass_mail_has_its_own_sender_and_headers,
    every_connection_ends_with_quit,
]


def main():
    with tempfile.TemporaryDirectory() as root:
        os.chmod(root, 0o755)
        filled = Path(root, "filled")
        filled.mkdir()
        fill(Shop(filled))

        def passes(case):
            # Postfix has sockets below it, whose paths are limited.
            here = shutil.copytree(filled, Path(root, str(CASES.index(case))))
            try:
                case(Shop(here))
            except Exception:
                print(f"test {case.__name__} ... FAILED\n{traceback.format_exc(-1)}", flush=True)
                return False
            print(f"test {case.__name__} ... ok", flush=True)
            return True

        with ThreadPoolExecutor(3) as pool:
            results = list(pool.map(passes, [it for it in CASES if it.__name__ in sys.argv or len(sys.argv) == 2]))
    print(f"test result: {'ok' if all(results) else 'FAILED'}. {sum(results)} passed; {results.count(False)} failed")
    sys.exit(not all(results))


if __name__ == "__main__":
    main()
