"""Judges random values with msgpack, protobuf, fastavro and gzip. values.ts describes the arguments and lines."""
import gzip
import io
import json
import math
import random
import struct
import sys
from base64 import b64decode, b64encode
from datetime import datetime, timezone

import fastavro
import msgpack
from google.protobuf import empty_pb2, json_format
from google.protobuf.unknown_fields import UnknownFieldSet
from shop import AVRO, AVSC, PROTO, Order, avro_bytes

random.seed(int(sys.argv[2]))


def integer(bits=64):
    limit = 2 ** random.choice([size for size in (5, 7, 8, 15, 16, 31, 32, 53, 63) if size < bits])
    return random.choice([limit - 1, -limit, random.randrange(-limit, limit)])


def double():
    value = random.choice([1.0, -0.0, 0.1, 1e21, 2.0**53, random.random(), struct.unpack("d", random.randbytes(8))[0]])
    return value if math.isfinite(value) else 0.5


def size():
    return random.choices([0, 1, 3, 15, 16, 31, 32, 255, 256, 65536], [90, 90, 200, 9, 9, 9, 9, 3, 3, 1])[0]


def text():
    return "".join(chr(random.choice([0, 0x20, 0xA0, 0x2000, 0xFEF0, 0x1F600]) + random.randrange(64)) for _ in range(size()))


def several(make):
    return [make() for _ in range(random.randrange(4))]


def base64(data):
    return b64encode(data).decode()


def packable(depth=0):
    inner = lambda: packable(depth + 1)
    scalars = [
        lambda: random.choice([None, True, False, math.nan, -math.inf, 2**64 - 1]),
        integer,
        double,
        text,
        lambda: random.randbytes(size()),
        lambda: msgpack.ExtType(random.randrange(128), random.randbytes(random.choice([2, 4, 8, size()]))),
        lambda: msgpack.Timestamp(random.randrange(-(2**33), 2**35), random.choice([0, 5_000_000, random.randrange(10**9)])),
    ]
    containers = [
        lambda: several(inner),
        lambda: [integer() for _ in range(size())],
        lambda: {str(number): 1 for number in range(size(), 0, -1)},
        lambda: dict(several(lambda: (random.choice([text(), "__proto__", "$binary", "7"]), inner()))),
        lambda: dict(several(lambda: (integer(), inner()))),
    ]
    return random.choice(scalars + containers * (depth < 3))()


def tagged(value):
    """The JSON that the manual describes."""
    if isinstance(value, bytes):
        return {"$binary": base64(value)}
    if isinstance(value, msgpack.ExtType):
        return {"$extension": [value.code, base64(value.data)]}
    if isinstance(value, msgpack.Timestamp):
        fraction = f".{value.nanoseconds:09}"
        while fraction.endswith("000"):
            fraction = fraction[:-3]
        return {"$timestamp": f"{datetime.fromtimestamp(value.seconds, timezone.utc):%Y-%m-%dT%H:%M:%S}{fraction.rstrip('.')}Z"}
    if isinstance(value, float) and not math.isfinite(value):
        return {"$float": json.dumps(value)}
    if isinstance(value, list):
        return [tagged(item) for item in value]
    if not isinstance(value, dict):
        return value
    if all(isinstance(key, str) for key in value) and list(value) != ["$binary"]:
        return {key: tagged(item) for key, item in value.items()}
    return {"$map": [[tagged(key), tagged(item)] for key, item in value.items()]}


def same_json(text_of_ours, value):
    """Tells 1 from 1.0, and compares the order of members."""
    return json.dumps(json.loads(text_of_ours)) == json.dumps(value)


def zipped(data):
    """With a file name in the header, and in one or two members."""
    out = io.BytesIO()
    cut = random.randrange(len(data) + 1)
    for part in random.choice([[data], [data[:cut], data[cut:]]]):
        with gzip.GzipFile(random.choice(["", "order.json"]), "wb", random.randrange(10), out, mtime=1) as member:
            member.write(part)
    return out.getvalue()


def proto_order():
    order = Order(
        order_id=integer(),
        customer_name=text(),
        status=random.randrange(3),
        lines=several(lambda: {"article_name": text(), "count": integer(32), "weight": random.random()}),
        counters=dict(several(lambda: (text(), integer() % 2**64))),
        related_ids=several(integer),
    )
    optional = [
        {"total": {"currency_code": text(), "minor_units": integer()}},
        {"created_at": {"seconds": random.randrange(2**33), "nanos": random.randrange(10**9)}},
        {"discount": double()},
        random.choice([{"token": random.randbytes(size())}, {"voucher": integer() % 2**32}]),
    ]
    for fields in random.sample(optional, random.randrange(5)):
        order.MergeFrom(Order(**fields))
    return order


def same_fields(shown, fields):
    """Compares the JSON of raw-protobuf with the fields that Protobuf's parser finds without a schema."""
    by_number = {}
    for field in fields:
        by_number.setdefault(str(field.field_number), []).append(field)
    listed = {number: one if isinstance(one, list) else [one] for number, one in shown.items()}
    counts = lambda groups: {number: len(group) for number, group in groups.items()}
    return counts(listed) == counts(by_number) and all(
        same_field(one, field) for number in listed for one, field in zip(listed[number], by_number[number])
    )


def same_field(shown, field):
    if field.wire_type == 0:
        return shown % 2**64 == field.data
    if field.wire_type == 1:
        return shown["int64"] % 2**64 == field.data
    if field.wire_type == 5:
        return shown["int32"] % 2**32 == field.data
    if field.wire_type == 3:
        return same_fields(shown, field.data)
    if isinstance(shown, str):
        return shown.encode() == field.data
    return b64decode(shown["base64"]) == field.data if "base64" in shown else same_fields(shown, fields_in(field.data))


def fields_in(data):
    return UnknownFieldSet(empty_pb2.Empty.FromString(data))


def avro_order():
    return {
        "order_id": integer(),
        "customer": text(),
        "status": random.choice(["NEW", "PAID", "SHIPPED"]),
        "total": double(),
        "counts": several(lambda: integer(32)),
        # fastavro cannot write an empty key as JSON.
        "counters": dict(several(lambda: (f"k{text()}", integer()))),
        "token": random.randbytes(size()),
        "note": random.choice([None, text(), integer()]),
    }


def avro_json(order):
    out = io.StringIO()
    fastavro.json_writer(out, AVRO, [order])
    return out.getvalue().strip()


def cases():
    """Yields the format, the bytes, the JSON, and the tests of Blumfeld's JSON and of Blumfeld's bytes."""
    value = packable()
    packed = msgpack.packb(value)
    has_value = lambda ours: same_json(ours, tagged(value))
    yield "msgpack", packed, json.dumps(tagged(value)), has_value, lambda ours: ours == packed
    yield "gzip:msgpack", zipped(packed), json.dumps(tagged(value)), has_value, lambda ours: gzip.decompress(ours) == packed

    indented = json.dumps(tagged(value), indent=1, ensure_ascii=False).encode()
    yield "json", indented, json.dumps(tagged(value)), has_value, has_value

    order = proto_order()
    # Otherwise, each process has its own order of the entries of a map.
    data = order.SerializeToString(deterministic=True)
    as_json = json.dumps(json_format.MessageToDict(order, preserving_proto_field_name=random.random() < 0.5))
    yield PROTO, data, as_json, lambda ours: json_format.Parse(ours, Order()) == order, lambda ours: Order.FromString(ours) == order
    yield "raw-protobuf", data, "", lambda ours: same_fields(json.loads(ours), fields_in(data)), lambda ours: ours == data

    record = avro_order()
    yield (
        AVSC,
        avro_bytes(record),
        avro_json(record),
        # Blumfeld writes a whole double without a fraction.
        lambda ours: json.loads(ours) == json.loads(avro_json(record)),
        lambda ours: ours == avro_bytes(record) and fastavro.schemaless_reader(io.BytesIO(ours), AVRO) == record,
    )


for _ in range(int(sys.argv[3])):
    for name, data, as_json, is_decoded, is_encoded in cases():
        if sys.argv[1] == "write":
            print(name, base64(data), as_json, sep="\t")
            continue
        decoded, encoded = sys.stdin.buffer.readline().decode().rstrip("\n").split("\t")
        if not is_decoded(decoded):
            print(f"{data.hex()[:400]} was decoded as {ascii(decoded[:400])}")
        elif not is_encoded(b64decode(encoded)):
            print(f"{as_json[:400]} was encoded as {b64decode(encoded).hex()[:400]}")
        else:
            print("ok")
