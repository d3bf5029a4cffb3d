"""The schemas of this folder, as the libraries of Protobuf and Avro compile them."""
import io
import json
import sys
import tempfile
from importlib import import_module, resources
from pathlib import Path

import fastavro
from grpc_tools import protoc

HERE = Path(__file__).parent
PROTO = "compat/formats/order.proto#shop.Order"
AVSC = "compat/formats/order.avsc"
AVRO = fastavro.parse_schema(json.loads((HERE / "order.avsc").read_text()))

with tempfile.TemporaryDirectory() as folder:
    known = resources.files("grpc_tools") / "_proto"
    if protoc.main(["protoc", f"-I{HERE}", f"-I{known}", f"--python_out={folder}", "order.proto", "common/money.proto"]) != 0:
        sys.exit("protoc has failed")
    sys.path.insert(0, folder)
    Order = import_module("order_pb2").Order


def avro_bytes(order):
    out = io.BytesIO()
    fastavro.schemaless_writer(out, AVRO, order)
    return out.getvalue()
