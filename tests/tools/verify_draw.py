#!/usr/bin/env python3
"""Verify a draw, using only what docs/reference/draw-formats.md says.

Prints {root, places, place, interventions, fate} as JSON, or exits 1 with the
reason on stderr. `place` and `fate` are the receipt's.
Trusts no beacon but quicknet. Needs `cryptography` and `py_ecc` from PyPI.
"""

import argparse
import json
import re
import sys
from collections import Counter
from datetime import UTC, datetime, timedelta
from hashlib import sha256
from pathlib import Path
from typing import Any

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

Json = dict[str, Any]

QUICKNET: Json = {
    "public_key": "83cf0f2896adee7eb8b5f01fcad3912212c437e0073e911fb90022d3e760183c"
    "8c4b450b6a0a6c3ac6a5776a2d1064510d1fec758c921cc22b0e17e63aaf4bcb"
    "5ed66304de9cf809bd274ca73bab4af5a6e9c76a4bc09e76eae8991ef5ece45a",
    "genesis_time": 1692803367,
    "period": 3,
}
TAG = b"BLS_SIG_BLS12381G1_XMD:SHA-256_SSWU_RO_NUL_"
FATES = "holding paid unpaid left over_limit waiting removed_by_shop".split()
UNITS = "at_freeze added withdrawn to_the_draw to_others free past_entrants".split()


def need(ok: object, reason: str) -> None:
    if not ok:
        raise ValueError(reason)


def digest(*parts: bytes) -> bytes:
    return sha256(b"".join(parts)).digest()


def unhex(text: Any, size: int, name: str) -> bytes:
    ok = isinstance(text, str) and re.fullmatch("[0-9a-f]" * 2 * size, text)
    need(ok, f"{name} is not {size} bytes of lower-case hex")
    return bytes.fromhex(text)


def be(value: Any, bits: int, name: str) -> bytes:
    need(type(value) is int and 0 <= value < 1 << bits, f"{name} is not a u{bits}")
    return int(value).to_bytes(bits // 8, "big")


def ident(text: Any) -> bytes:
    ok = isinstance(text, str) and text.isascii() and len(text) == 30
    need(ok, f"{text!r} is not an id of 30 ASCII characters")
    return str(text).encode()


def split(n: int) -> int:
    """The largest power of two below n."""
    return 1 << ((n - 1).bit_length() - 1)


def tree(leaves: list[bytes]) -> bytes:
    if len(leaves) < 2:
        return digest(b"\0", leaves[0]) if leaves else digest()
    k = split(len(leaves))
    return digest(b"\1", tree(leaves[:k]), tree(leaves[k:]))


def path(i: int, leaves: list[bytes]) -> list[str]:
    if len(leaves) == 1:
        return []
    k = split(len(leaves))
    if i < k:
        return [*path(i, leaves[:k]), tree(leaves[k:]).hex()]
    return [*path(i - k, leaves[k:]), tree(leaves[:k]).hex()]


def shuffle(seed: bytes, n: int) -> list[int]:
    """The place of each index."""
    places = list(range(n))
    for r in range(90 if n else 0):
        prefix = seed + bytes([r])
        pivot = int.from_bytes(digest(prefix)[:8], "little") % n
        blocks = range((n + 255) // 256)
        bits = b"".join(digest(prefix, b.to_bytes(4, "little")) for b in blocks)
        for index, i in enumerate(places):
            flip = (pivot + n - i) % n
            p = max(i, flip)
            if (bits[p // 8] >> (p % 8)) & 1:
                places[index] = flip
    return places


def check_signature(draw: Json, signature: Any, name: str, *parts: bytes) -> None:
    key = Ed25519PublicKey.from_public_bytes(
        unhex(draw["public_key"], 32, "public_key")
    )
    try:
        key.verify(unhex(signature, 64, f"the {name}'s signature"), b"".join(parts))
    except InvalidSignature:
        raise ValueError(f"the {name}'s signature does not verify") from None


def check_beacon(draw: Json, randomness: bytes) -> None:
    # Importing py_ecc takes longer than checking a local draw.
    from py_ecc.bls.g2_primitives import pubkey_to_G1, signature_to_G2, subgroup_check
    from py_ecc.bls.hash_to_curve import hash_to_G1
    from py_ecc.optimized_bls12_381 import G2, is_inf, pairing

    need(all(draw["beacon"][k] == v for k, v in QUICKNET.items()), "not quicknet")
    opens_at = datetime.fromisoformat(draw["opens_at"])
    need(opens_at.tzinfo, "opens_at has no offset")
    ms = (opens_at - datetime.fromtimestamp(0, UTC)) // timedelta(milliseconds=1)
    wait = max(0, ms + 6000 - 1000 * QUICKNET["genesis_time"])
    period = 1000 * QUICKNET["period"]
    due = 1 + (wait + period - 1) // period
    need(draw["round"] == due, f"round is not {due}, which follows from opens_at")
    signature: Any = unhex(draw["beacon_signature"], 48, "beacon_signature")
    # py_ecc names its decoders for the scheme that has keys in G1; drand swaps them.
    point = pubkey_to_G1(signature)
    key = signature_to_G2(unhex(QUICKNET["public_key"], 96, "the beacon's key"))
    need(not is_inf(point), "beacon_signature is the point at infinity")
    need(subgroup_check(point), "beacon_signature is outside the subgroup")
    message = hash_to_G1(digest(be(due, 64, "round")), TAG, sha256)
    need(
        pairing(G2, point) == pairing(key, message), "beacon_signature does not verify"
    )
    need(digest(signature) == randomness, "randomness is not the beacon's")


def check_receipt(
    draw: Json, leaves: list[bytes], places: list[int], entry: Json
) -> int:
    need(entry["sale_id"] == draw["sale_id"], "the receipt is of another sale")
    need(entry.get("draw"), "the receipt has no draw")
    own = entry["draw"]
    i, leaf = own["index"], unhex(own["leaf"], 32, "the receipt's leaf")
    salt = unhex(own["salt"], 32, "salt")
    need(digest(ident(entry["id"]), salt) == leaf, "id and salt do not give the leaf")
    signed = ident(draw["sale_id"]) + be(i, 32, "index") + leaf
    check_signature(
        draw, own["signature"], "receipt", b"firstcome.draw.entry.v1", signed
    )
    need(
        i < len(leaves) and leaves[i] == leaf,
        "the receipt is signed, but not in the list",
    )
    need(own.get("path") in (None, path(i, leaves)), "the receipt's path is wrong")
    if (place := own.get("place")) is not None:
        need(type(place) is int and place == places[i], "the receipt's place is wrong")
    return places[i]


def verify(draw: Json, text: str, receipt: Json | None) -> Json:
    need(draw["state"] == "drawn", f"state is {draw['state']!r}, not 'drawn'")
    local = draw.get("commitment") is not None
    for name in ("beacon", "round", "beacon_signature"):
        need((draw.get(name) is None) == local, f"need either {name} or commitment")

    *lines, rest = text.split("\n")
    need(not rest, "the list does not end with a line feed")
    leaves = [unhex(line, 32, f"leaf {i}") for i, line in enumerate(lines)]
    need(
        len(leaves) == draw["entries"], f"entries is not {len(leaves)}, as in the list"
    )
    root = tree(leaves)
    need(root == unhex(draw["root"], 32, "root"), "the list does not give the root")

    sale = ident(draw["sale_id"])
    commitment = unhex(draw["commitment"], 32, "commitment") if local else bytes(32)
    source = be(0 if local else draw["round"], 64, "round") + commitment
    signed = sale + be(draw["entries"], 32, "entries") + root + source
    check_signature(draw, draw["signature"], "root", b"firstcome.draw.root.v1", signed)

    randomness = unhex(draw["randomness"], 32, "randomness")
    if local:
        need(digest(randomness) == commitment, "randomness does not match commitment")
    else:
        check_beacon(draw, randomness)

    places = shuffle(digest(b"firstcome.draw.v1", sale, root, randomness), len(leaves))
    place = None if receipt is None else check_receipt(draw, leaves, places, receipt)
    return {"root": root.hex(), "places": places, "place": place}


def canonical(value: Any) -> str:
    """RFC 8785, for whole numbers and ASCII text."""
    if isinstance(value, dict):
        members = (f"{canonical(k)}:{canonical(value[k])}" for k in sorted(value))
        return "{" + ",".join(members) + "}"
    if isinstance(value, list):
        return "[" + ",".join(map(canonical, value)) + "]"
    text = json.dumps(value, ensure_ascii=False)
    need(text.isascii(), f"{text} is not ASCII")
    need(not isinstance(value, float), f"{text} is not a whole number")
    return text


def signed_outcome(draw: Json, outcome: Json) -> bytes:
    unsigned = {name: value for name, value in outcome.items() if name != "signature"}
    root = unhex(draw["root"], 32, "root")
    return b"firstcome.draw.outcome.v1" + root + canonical(unsigned).encode()


def read_places(text: str) -> list[tuple[int, str]]:
    """The quantity and the fate of each place."""
    header, *rows = text.splitlines() or [""]
    need(header == "place,quantity,fate", "the places lack their header")
    places = []
    for place, row in enumerate(rows):
        cells = re.fullmatch(f"{place},([0-9]+),({'|'.join(FATES)})", row)
        if not cells:
            raise ValueError(f"{row!r} is not place {place} with a quantity and a fate")
        places.append((int(cells[1]), cells[2]))
    return places


def count(values: Json, name: str) -> int:
    return int.from_bytes(be(values[name], 64, name), "big")


def check_outcome(draw: Json, outcome: Json, places: list[tuple[int, str]]) -> int:
    """Steps 7 and 8; returns the number of interventions."""
    need(outcome["sale_id"] == draw["sale_id"], "the outcome is of another sale")
    signed = signed_outcome(draw, outcome)
    check_signature(draw, outcome["signature"], "outcome", signed)
    opens_at = outcome["terms"]["opens_at"]
    need(opens_at == draw["opens_at"], "the outcome has another opens_at")
    reached = count(outcome, "reached")
    need(reached <= draw["entries"], "reached is more than entries")
    need(len(places) == reached, f"reached is not {len(places)}, as in the places")
    leaves = [
        digest(be(place, 32, "place"), be(quantity, 32, "quantity"), fate.encode())
        for place, (quantity, fate) in enumerate(places)
    ]
    root = unhex(outcome["places_root"], 32, "places_root")
    need(tree(leaves) == root, "the places do not give places_root")

    fates = Counter(fate for _, fate in places)
    for fate in FATES:
        ok = count(outcome["fates"], fate) == fates[fate]
        need(ok, f"fates.{fate} is not {fates[fate]}, as in the places")
    units = {name: count(outcome["units"], name) for name in UNITS}
    stocked = units["at_freeze"] + units["added"] - units["withdrawn"]
    spent = units["to_the_draw"] + units["to_others"] + units["free"]
    need(stocked == spent, f"the sale had {stocked} units, and accounts for {spent}")
    least = sum(quantity for quantity, fate in places if fate == "holding")
    most = sum(quantity for quantity, _ in places)
    ok = least <= units["to_the_draw"] <= most
    need(ok, f"to_the_draw is not between {least} and {most}, as in the places")

    lists = [outcome["changes"], outcome["earlier_draws"]]
    need(all(type(it) is list for it in lists), "changes or earlier_draws is no list")
    acts = outcome.get("acts", [])
    need(type(acts) is list, "acts is no list")
    listed = sum(map(len, lists)) + sum(count(act, "count") for act in acts)
    return fates["removed_by_shop"] + units["past_entrants"] + listed


def unique(members: list[tuple[str, Any]]) -> Json:
    """Refuses a repeated name, of which a reader might see the unsigned value."""
    value = dict(members)
    need(len(value) == len(members), "a JSON object repeats a name")
    return value


def load(file: str) -> Json:
    value: Json = json.loads(Path(file).read_bytes(), object_pairs_hook=unique)
    need(isinstance(value, dict), f"{file} is not a JSON object")
    return value


def read_text(file: str) -> str:
    return Path(file).read_bytes().decode("ascii")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("draw", metavar="DRAW.json")
    parser.add_argument("leaves", metavar="LEAVES.txt")
    parser.add_argument("receipt", metavar="RECEIPT.json", nargs="?")
    parser.add_argument("--outcome", metavar=("OUTCOME.json", "PLACES.csv"), nargs=2)
    args = parser.parse_args()
    try:
        draw, receipt = load(args.draw), load(args.receipt) if args.receipt else None
        result = verify(draw, read_text(args.leaves), receipt)
        result |= {"interventions": None, "fate": None}
        if args.outcome:
            places = read_places(read_text(args.outcome[1]))
            result["interventions"] = check_outcome(draw, load(args.outcome[0]), places)
            if receipt and result["place"] < len(places):
                result["fate"] = places[result["place"]][1]
    except KeyError as error:
        sys.exit(f"missing field {error}")
    except (OSError, TypeError, ValueError) as error:
        sys.exit(str(error))
    print(json.dumps(result))


if __name__ == "__main__":
    main()
