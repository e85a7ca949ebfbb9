#!/usr/bin/env python3
"""Play a shop that signs anything: sign draw.json and outcome.json with a new key.

Run it in the folder of a draw with local randomness.
"""

import json
from pathlib import Path

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from verify_draw import be, load, signed_outcome

key = Ed25519PrivateKey.generate()
draw, outcome = load("draw.json"), load("outcome.json")
root = (
    b"firstcome.draw.root.v1"
    + draw["sale_id"].encode()
    + be(draw["entries"], 32, "entries")
    + bytes.fromhex(draw["root"])
    + be(0, 64, "round")
    + bytes.fromhex(draw["commitment"])
)
draw["public_key"] = key.public_key().public_bytes_raw().hex()
draw["signature"] = key.sign(root).hex()
outcome["signature"] = key.sign(signed_outcome(draw, outcome)).hex()
Path("draw.json").write_text(json.dumps(draw))
Path("outcome.json").write_text(json.dumps(outcome))
