#!/usr/bin/env bash
# Runs the Postman collection beside this script against a development node.
#
# Needs Node.js with npm, and `firstcome serve` running; run it in the directory of that node, where
# its mail is. Another node: URL=http://... MAIL_DIR=... NEWMAN is what to call instead of npx.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
url="${URL:-http://127.0.0.1:7400}"
mail="${MAIL_DIR:-data/mail}"
read -r -a newman <<<"${NEWMAN:-npx --yes newman@6}"
email="kim.$RANDOM$RANDOM@example.com"
staff=$(firstcome token --role admin)

# run ARGUMENTS...: the collection, with the variables that a person would set in the app.
run() {
  "${newman[@]}" run "$here/shop.postman_collection.json" --bail failure \
    --env-var "url=$url" --env-var "email=$email" --env-var "staff_token=$staff" "$@"
}

run --folder "1 Verification"

deadline=$((SECONDS + 30))
until file=$(grep -ls "^To: $email" "$mail"/*.eml 2>/dev/null); do
  [ $SECONDS -lt $deadline ] || { echo "no mail to $email in $mail" >&2; exit 1; }
  sleep 0.2
done
code=$(tr -d '\r' <"$file" | grep -m 1 -x '[0-9]\{6\}')

run --env-var "code=$code" --folder "2 Account" --folder "3 Staff put something on sale" \
  --folder "4 Wishlist" --folder "5 Order and payment" --folder "6 Delivery and return" \
  --folder "7 Staff look at everything" --folder "8 Logout"
