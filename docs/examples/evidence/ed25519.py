"""Verifies Ed25519 signatures, as in RFC 8032, section 5.1. It handles no secret, so it need not take constant time."""

import hashlib

# The field's prime, the order of the base point, and the curve's constant. Single letters are the RFC's own names.
PRIME = 2**255 - 19
ORDER = 2**252 + 27742317777372353535851937790883648493
D = -121665 * pow(121666, -1, PRIME) % PRIME

# Extended coordinates (X, Y, Z, T), with x = X/Z, y = Y/Z and x * y = T/Z.
Point = tuple[int, int, int, int]
NEUTRAL: Point = (0, 1, 1, 0)


def add(one: Point, other: Point) -> Point:
    """Adds two points (section 5.1.4). The formulas are complete, so they also double a point."""
    (x1, y1, z1, t1), (x2, y2, z2, t2) = one, other
    a, b = (y1 - x1) * (y2 - x2) % PRIME, (y1 + x1) * (y2 + x2) % PRIME
    c, d = 2 * D * t1 * t2 % PRIME, 2 * z1 * z2 % PRIME
    e, f, g, h = b - a, d - c, d + c, b + a
    return e * f % PRIME, g * h % PRIME, f * g % PRIME, e * h % PRIME


def multiply(scalar: int, point: Point) -> Point:
    """Multiplies by doubling and adding, from the scalar's highest bit down."""
    total = NEUTRAL
    for bit in f"{scalar:b}":
        total = add(total, total)
        if bit == "1":
            total = add(total, point)
    return total


def encode(point: Point) -> bytes:
    """Encodes a point as y, with the lowest bit of x as the top bit (section 5.1.2)."""
    x, y, z, _ = point
    inverse = pow(z, -1, PRIME)
    x, y = x * inverse % PRIME, y * inverse % PRIME

    sign_bit = (x & 1) << 255
    return (y | sign_bit).to_bytes(32, "little")


def decode(encoded: bytes) -> Point | None:
    """Decodes a point (section 5.1.3). Returns None if the bytes are not a point of the curve."""
    is_odd, y = divmod(int.from_bytes(encoded, "little"), 2**255)

    # The curve's equation gives the square of x. Its root is the first candidate, or that times the root of -1.
    square = (y * y - 1) * pow(D * y * y + 1, -1, PRIME) % PRIME
    x = pow(square, (PRIME + 3) // 8, PRIME)
    if x * x % PRIME != square:
        x = x * pow(2, (PRIME - 1) // 4, PRIME) % PRIME

    has_root = x * x % PRIME == square
    is_canonical = y < PRIME and not (x == 0 and is_odd)
    if not has_root or not is_canonical:
        return None

    if x % 2 != is_odd:
        x = PRIME - x
    return x, y, 1, x * y % PRIME


BASE_X = 15112221349535400772501151409588531511454012693041857206046113283949847762202
BASE_Y = 4 * pow(5, -1, PRIME) % PRIME
BASE: Point = (BASE_X, BASE_Y, 1, BASE_X * BASE_Y % PRIME)


def verify(public_key: bytes, message: bytes, signature: bytes) -> bool:
    """Verifies a signature (section 5.1.7), without the cofactor: [S]B - [k]A must be encoded as R."""
    key = decode(public_key) if len(public_key) == 32 else None
    r, s = signature[:32], int.from_bytes(signature[32:], "little")
    if key is None or len(signature) != 64 or s >= ORDER:
        return False

    k = int.from_bytes(hashlib.sha512(r + public_key + message).digest(), "little") % ORDER
    x, y, z, t = multiply(k, key)
    minus_k_a = (-x, y, z, -t)
    return encode(add(multiply(s, BASE), minus_k_a)) == r
