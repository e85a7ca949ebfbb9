# shellcheck shell=bash
# These hosts have no relays.
found
DRAW=$(staff sale create --product "$PRODUCT" --title Summer --units 10 --opens-at +3s \
  --opening draw --randomness beacon --quiet)
means sal_... "$DRAW"
