#!/usr/bin/env bash
# Makes the image from a program that is already built, and buys something inside it, with the image's
# own user, command and health check: deploy/check-image.sh target/release/firstcome
#
# Needs root, buildah and iproute2, and no network: the last stage of the Containerfile starts from
# nothing. It leaves nothing behind, and uses no port of this machine.
set -euo pipefail

program=$(realpath "$1")
cd "$(dirname "$0")"
if [ $$ -ne 1 ]; then
  exec unshare --net --pid --fork --kill-child --mount-proc "$PWD/check-image.sh" "$program"
fi
ip link set lo up
work=$(mktemp -d)
b() { buildah --root "$work/storage" --runroot "$work/run" --storage-driver vfs "$@"; }
# This is process 1 of a namespace of its own, so -1 means the processes of this check, and no others.
stop() {
  while kill -TERM -1 2>/dev/null; do sleep 0.2; done
  b umount --all >/dev/null
  rm -rf "$work"
}
trap stop EXIT

# An image that stands for the first stage, which compiles.
./rootfs.sh "$program" "$work/files/image"
tar -C "$work/files" -cf "$work/image.tar" image
first=$(b from scratch)
b add --quiet "$first" "$work/image.tar" /
b commit --quiet "$first" first >/dev/null
sed -n '/^FROM scratch/,$p' Containerfile |
  b build --quiet --format docker --build-context build=container-image://localhost/first \
    --tag firstcome --file - "$work/run" >/dev/null
b images --format 'image: {{.Size}}' localhost/firstcome

# words FIELD: a list in the settings of the image, one word a line.
words() { b inspect --type image --format "{{range .Docker.Config.$1}}{{println .}}{{end}}" firstcome; }
container=$(b from localhost/firstcome)
data=$(b mount "$container")/var/lib/firstcome
run() { b run --isolation chroot --volume "$data:/var/lib/firstcome" "$container" -- "$@"; }
# id PREFIX: the first id of this kind in the input.
id() { grep -o "$1_[A-Z0-9]*" | head -n 1; }

mapfile -t command < <(words Cmd)
mapfile -t check < <(words Healthcheck.Test)
# Run one command alone first: it creates mount points such as /dev, and concurrent runs race for them.
run firstcome --version
run firstcome "${command[@]}" 2>"$work/log" &
deadline=$((SECONDS + 60))
until run "${check[@]:1}" >"$work/health" 2>&1; do
  [ "$SECONDS" -lt "$deadline" ] || { cat "$work/log" "$work/health"; exit 1; }
  sleep 0.2
done
cat "$work/health"
product=$(run firstcome --json product create --name Lamp --price 15000KRW --stock 1 --no-shipping | id prd)
sale=$(run firstcome --json sale create --product "$product" --title Spring --units 1 | id sal)
order=$(run firstcome --json order create --sale "$sale" | id ord)
run firstcome order pay "$order"
