"""Prints random records of random Protobuf schemas, one in each line: the schema, the bytes and the JSON.

Arguments: the seed, and the number of schemas. Each map has at most one entry, because the order of entries is free.
"""
import json
import random
import struct
import sys
import tempfile
from importlib import resources
from pathlib import Path

from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory
from google.protobuf.descriptor import FieldDescriptor as Field
from grpc_tools import protoc

KEYS = "int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string".split()
SCALARS = KEYS + ["float", "double", "bytes", "State"]
FILES = "any api descriptor duration empty field_mask source_context struct timestamp type wrappers".split()
WELL_KNOWN = """Any Api Duration Empty FieldMask SourceContext Struct Value ListValue NullValue Timestamp Type DoubleValue FloatValue
    Int64Value UInt64Value Int32Value UInt32Value BoolValue StringValue BytesValue EnumValueDescriptorProto""".split()
NAMES = ["a", "order_id", "line_2", "URL", "toString", "constructor", "length", "State", "x__y"]
TEXTS = ["", "a", "Zürich", "😀", "\ufeffa", '"\\\n\0', "__proto__", "12345678", "NaN"]
any_of = random.choice


def schema_of(package):
    syntax = any_of(["proto2", "proto3", "2023"])
    text = 'edition = "2023";' if syntax == "2023" else f'syntax = "{syntax}";'
    text += f"package {package};" + "".join(f'import "google/protobuf/{name}.proto";' for name in FILES)
    single = {"proto2": ["optional"], "proto3": ["", "optional"], "2023": [""]}[syntax]
    for message in ["Root", "Other"]:
        text += f"\nmessage {message} {{"
        for name, number in zip(random.sample(NAMES, random.randint(1, 7)), random.sample([*range(1, 20), 536870911], 7)):
            kind = any_of([any_of(SCALARS), any_of(SCALARS), "google\n.protobuf. " + any_of(WELL_KNOWN), any_of(["Root", "Other"])])
            is_scalar = kind in SCALARS
            label = any_of([*single, *single, "repeated", "map", "oneof", "special"])
            if label == "map":
                text += f"map<{any_of(KEYS)}, {kind}> {name} = {number};"
            elif label == "oneof":
                text += f"oneof of_{number} {{ {kind} {name} = {number}; bool no_{number} = {min(number, 20) + 100}; }}"
            elif label != "special":
                text += f"{label} {kind} {name} = {number};"
            elif syntax == "proto2":
                group = f"optional group G{number} = {number} {{ optional {kind} inner = 1; }}"
                text += f"required {kind} {name} = {number};" if is_scalar else group
            elif syntax == "proto3":
                text += f'{kind} {name} = {number} [json_name = "n-{number}"];'
            else:
                presence = f"features.field_presence = {any_of(['IMPLICIT', 'LEGACY_REQUIRED'])}"
                feature = presence if is_scalar else "features.message_encoding = DELIMITED"
                text += f"{'Other' if 'Null' in kind else kind} {name} = {number} [{feature}];"
        text += "extensions 1000 to 2000; }" if syntax == "proto2" else "}"
    if syntax == "proto2":
        text += f"extend Other {{ optional {any_of(SCALARS)} more_data = 1000; }}"
    return text + "enum State { option allow_alias = true; NEW = 0; PAID = 1; SETTLED = 1; LOST = -1; }"


def scalar(field):
    if field.type == Field.TYPE_ENUM:
        numbers = [value.number for value in field.enum_type.values]
        return any_of(numbers if field.enum_type.is_closed or field.enum_type.name == "NullValue" else [*numbers, 77])
    if field.type == Field.TYPE_STRING:
        return any_of(TEXTS)
    if field.type == Field.TYPE_BYTES:
        return random.randbytes(random.randrange(6))
    if field.type == Field.TYPE_BOOL:
        return any_of([True, False])
    if field.type in (Field.TYPE_FLOAT, Field.TYPE_DOUBLE):
        form, size = ("f", 4) if field.type == Field.TYPE_FLOAT else ("d", 8)
        number = struct.unpack(form, random.randbytes(size))[0]
        return any_of([0.0, -0.0, 0.1, 1e18, float("nan"), float("-inf"), number if number == number else 1.0])
    bits = 64 if field.cpp_type in (Field.CPPTYPE_INT64, Field.CPPTYPE_UINT64) else 32
    least = 0 if field.cpp_type in (Field.CPPTYPE_UINT32, Field.CPPTYPE_UINT64) else -(2 ** (bits - 1))
    return any_of([0, 12345678, 0x3131313131313131 % 2**(bits - 1), least, least + 2**bits - 1, least + random.getrandbits(bits)])


def fill_value(value, depth):
    kind = random.randrange(4 if depth > 4 else 6)
    if kind < 4:
        name, content = [("null_value", 0), ("number_value", any_of([-0.0, 0.1, 3.0, 1e22, 2.0**70])),
                         ("string_value", any_of(TEXTS)), ("bool_value", any_of([True, False]))][kind]
        setattr(value, name, content)
    else:
        fill(value.struct_value if kind == 4 else value.list_value, depth + 1)


def fill(message, depth):
    message.SetInParent()
    kind = message.DESCRIPTOR
    nanos = any_of([0, 5_000_000, 7000, random.randrange(10**9)])
    if kind.name == "Timestamp":
        message.seconds, message.nanos = random.randint(-62135596800, 253402300799), nanos
    elif kind.name == "Duration":
        sign = any_of([1, -1])
        message.seconds, message.nanos = sign * any_of([0, random.randint(0, 315576000000)]), sign * nanos
    elif kind.name == "FieldMask":
        message.paths.extend(random.sample(["a", "order_id", "a.b_c"], random.randrange(3)))
    elif kind.name == "Value":
        fill_value(message, depth)
    elif kind.name == "Any":
        name = any_of([f"{package}.Other", *(f"google.protobuf.{one}" for one in ["Struct", "Duration", "Int64Value", "Empty"])])
        inner = message_factory.GetMessageClass(pool.FindMessageTypeByName(name))()
        fill(inner, depth + 1)
        message.type_url, message.value = f"type.googleapis.com/{name}", inner.SerializeToString()
    else:
        for field in [*kind.fields, *pool.FindAllExtensions(kind)]:
            # The library writes extensions last.
            if field.is_extension and 536870911 in kind.fields_by_number:
                continue
            if field.is_required or (depth < 4 and random.random() < 0.7):
                fill_field(message, field, depth + 1)


def fill_field(message, field, depth):
    if field.is_extension:
        message.Extensions[field] = scalar(field)
    elif field.message_type and field.message_type.GetOptions().map_entry:
        key, value = field.message_type.fields
        if value.message_type:
            fill(getattr(message, field.name)[scalar(key)], depth)
        else:
            getattr(message, field.name)[scalar(key)] = scalar(value)
    elif field.is_repeated:
        for _ in range(random.randrange(3)):
            if field.message_type:
                fill(getattr(message, field.name).add(), depth)
            else:
                getattr(message, field.name).append(scalar(field))
    elif field.message_type:
        fill(getattr(message, field.name), depth)
    else:
        setattr(message, field.name, scalar(field))


random.seed(int(sys.argv[1]))
schemas = {f"shop.p{index}": schema_of(f"shop.p{index}") for index in range(int(sys.argv[2]))}
pool = descriptor_pool.DescriptorPool()
with tempfile.TemporaryDirectory() as folder:
    for package, schema in schemas.items():
        Path(folder, f"{package}.proto").write_text(schema)
    options = [f"-I{folder}", f"-I{resources.files('grpc_tools') / '_proto'}", "--include_imports", f"-o{folder}/all"]
    if protoc.main(["protoc", *options, *(f"{package}.proto" for package in schemas)]) != 0:
        sys.exit(1)
    for file in descriptor_pb2.FileDescriptorSet.FromString(Path(folder, "all").read_bytes()).file:
        pool.Add(file)
for package, schema in schemas.items():
    for _ in range(10):
        record = message_factory.GetMessageClass(pool.FindMessageTypeByName(f"{package}.Root"))()
        fill(record, 0)
        print(json.dumps({
            "schema": schema,
            "hex": "00" + record.SerializeToString().hex(),
            "json": json_format.MessageToJson(record, indent=None, descriptor_pool=pool, always_print_fields_with_no_presence=True),
            "written": json_format.MessageToJson(record, indent=None, descriptor_pool=pool, preserving_proto_field_name=True,
                                                 use_integers_for_enums=True),
        }))
