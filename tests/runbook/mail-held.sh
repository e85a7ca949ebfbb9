# shellcheck shell=bash
# ask_for_code EMAIL: what a buyer does to sign up.
ask_for_code() {
  local body="{\"email\": \"$1\"}" socket
  exec {socket}<>"/dev/tcp/$(address 1)/7400"
  printf '%s\r\n' 'POST /v1/auth/email-verifications HTTP/1.1' "host: $(address 1):7400" \
    'connection: close' 'content-type: application/json' "content-length: ${#body}" '' >&"$socket"
  printf %s "$body" >&"$socket"
  grep '^HTTP/1.1 20' <&"$socket"
}

found
RELAY=(--host "$(address 7)" --port 2525 --tls none)
with_key connection set smtp "${RELAY[@]}" --from old@example.com
echo 'MAIL FROM:<old@example.com>' >refused
await ask_for_code bob@example.com

# before: sudo firstcome connection set
answer "${RELAY[@]}" --from new@example.com

# before: firstcome mail list
echo 'RCPT TO:<unknown@example.com>' >refused
await ask_for_code unknown@example.com

# before: firstcome mail resend
means eff_... "$(staff mail list --state failed --quiet)"
