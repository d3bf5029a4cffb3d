"""Puts the random schemas and messages of compat/schemas/conversion into orders, and writes markers into them."""
import contextlib
import io
import json
import random
import re
import runpy
import string
import sys
import tempfile
from base64 import b64encode
from importlib import import_module, invalidate_caches, resources
from pathlib import Path

from google.protobuf import descriptor_pool, message_factory
from google.protobuf.descriptor import FieldDescriptor as Field
from grpc_tools import protoc

GENERATOR = Path(__file__).parents[2] / "schemas/conversion/protobuf_records.py"
FOREIGN = 'syntax = "proto3"; package elsewhere; message Note { string text = 1; }'
ORDER = """syntax = "{syntax}"; package order{index};
import "google/protobuf/any.proto"; import "body{index}.proto";
message Order {{
  optional string id = 1;
  optional {package}.Root body = 2;
  map<string, int32> counts = 3;
  map<string, State> states = 4;
  map<string, Line> lines = 5;
  oneof payment {{ string voucher = 6; Line credit = 7; }}
  optional google.protobuf.Any extra = 8;
  {group}
  message Line {{ optional string article = 1; map<string, string> labels = 2; }}
}}
message Key {{ optional string id = 1; optional string region = 2; }}
enum State {{ NEW = 0; PAID = 1; LOST = 2; }}
"""
GROUP = "repeated group Parcel = 9 { optional string street = 1; map<string, int32> weights = 2; }"


def find_class(name):
    return message_factory.GetMessageClass(descriptor_pool.Default().FindMessageTypeByName(name))


def create_marker(path, markers):
    marker = "mrk" + "".join(random.choices(string.ascii_lowercase, k=9))
    markers[marker] = path
    return marker


def mark_scalar(field, value, path, markers):
    if field.type == Field.TYPE_STRING:
        return create_marker(path, markers)
    return create_marker(path, markers).encode() if field.type == Field.TYPE_BYTES else value


def mark(message, path, markers):
    """Writes a marker in place of each string, of all bytes, and of each key of a map."""
    if message.DESCRIPTOR.full_name == "google.protobuf.Any":
        packed = find_class(message.TypeName()).FromString(message.value)
        mark(packed, path, markers)
        message.value = packed.SerializeToString(deterministic=True)
        return

    for field, value in message.ListFields():
        has_own_name = not field.is_extension and message.DESCRIPTOR.file.package != "google.protobuf"
        inner = f"{path}.{field.json_name if has_own_name else '*'}"
        if field.message_type and field.message_type.GetOptions().map_entry:
            mark_map(value, *field.message_type.fields, f"{inner}.*", markers)
        elif field.message_type:
            for item in value if field.is_repeated else [value]:
                mark(item, inner, markers)
        elif field.is_repeated:
            value[:] = [mark_scalar(field, item, inner, markers) for item in value]
        elif field.is_extension:
            message.Extensions[field] = mark_scalar(field, value, inner, markers)
        else:
            setattr(message, field.name, mark_scalar(field, value, inner, markers))


def mark_map(entries, key_field, value_field, path, markers):
    for key in sorted(entries):
        new_key = mark_scalar(key_field, key, path, markers)
        if value_field.message_type:
            entries[new_key].CopyFrom(entries[key])
            mark(entries[new_key], path, markers)
        else:
            entries[new_key] = mark_scalar(value_field, entries[key], path, markers)
        if new_key != key:
            del entries[key]


def create_value(index, body, has_unknown_any):
    line = {"article": "a", "labels": {"a": "a"}}
    order = find_class(f"order{index}.Order")(
        id="a",
        body=body,
        counts={"a": random.randrange(1000), "b": 0},
        states=random.choice([{}, {"a": random.randrange(3)}]),
        lines={"a": line},
        **random.choice([{"voucher": "a"}, {"credit": line}, {}]),
    )
    if "parcel" in order.DESCRIPTOR.fields_by_name:
        order.parcel.add(street="a", weights={"a": 7})
    order.extra.Pack(find_class("elsewhere.Note")(text="a") if has_unknown_any else order.Line(**line))

    markers = {}
    mark(order, "value", markers)
    return {"data": order.SerializeToString(deterministic=True).hex(), "markers": markers}


def generate_bodies(seed, count):
    """Returns the serialized messages by the text of their schema."""
    sys.argv[1:] = [str(seed), str(count)]
    with contextlib.redirect_stdout(io.StringIO()) as printed:
        runpy.run_path(str(GENERATOR))

    bodies = {}
    for record in map(json.loads, printed.getvalue().splitlines()):
        # The first byte is the index of the message.
        bodies.setdefault(record["schema"], []).append(bytes.fromhex(record["hex"])[1:])
    return bodies


def generate(seed, schema_count, value_count):
    """Every other order has a group, and is registered as text. The last two have an `Any` of a file that they do not import."""
    bodies = generate_bodies(seed, 4 * schema_count)
    # A registry loses groups and editions when a serializer sends them in a descriptor.
    plain_schemas = [schema for schema in bodies if " group " not in schema and not schema.startswith("edition")]
    other_schemas = [schema for schema in bodies if schema not in plain_schemas]

    samples = []
    with tempfile.TemporaryDirectory() as folder:
        sys.path.insert(0, folder)
        for index in range(schema_count):
            is_text, has_unknown_any = index % 2 == 1, index >= schema_count - 2
            schema = (other_schemas if is_text and other_schemas else plain_schemas).pop()
            package = re.search("package (.*?);", schema)[1]
            syntax = "proto2" if is_text else random.choice(["proto2", "proto3"])
            order = ORDER.format(index=index, package=package, syntax=syntax, group=GROUP if is_text else "")
            descriptors = compile_files(folder, {f"order{index}": order, f"body{index}": schema, "foreign": FOREIGN})

            messages = [find_class(f"{package}.Root").FromString(data) for data in bodies[schema]]
            samples.append({
                "format": "PROTOBUF",
                "schema": order,
                "references": [{"name": f"body{index}.proto", "schema": schema}],
                "definitions": b64encode(descriptors).decode(),
                "package": f"order{index}",
                "isRegisteredAsText": is_text,
                "hasUnknownAny": has_unknown_any,
                "values": [create_value(index, messages[i % len(messages)], has_unknown_any) for i in range(value_count)],
            })
    return samples


def compile_files(folder, files):
    """Imports the generated code, and returns the FileDescriptorSet."""
    for name, text in files.items():
        Path(folder, f"{name}.proto").write_text(text)
    known = resources.files("grpc_tools") / "_proto"
    options = [f"-I{folder}", f"-I{known}", f"--python_out={folder}", "--include_imports", f"-o{folder}/all"]
    if protoc.main(["protoc", *options, *(f"{name}.proto" for name in files)]) != 0:
        raise RuntimeError("protoc has failed")

    invalidate_caches()
    for name in files:
        import_module(f"{name}_pb2")
    return Path(folder, "all").read_bytes()
