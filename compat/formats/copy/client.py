"""The serializers and the producer of confluent-kafka for Python, with their defaults. clients.ts describes the requests."""
import functools
import io
import json
import sys

import fastavro
import protobuf_samples
from confluent_kafka import Producer
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import json_format


@functools.cache
def open_registry(url, action):
    """Each action has its own cache. A client that has cached the text of an imported Protobuf file cannot load its descriptor."""
    return SchemaRegistryClient({"url": url})


@functools.cache
def open_producer(servers):
    return Producer({"bootstrap.servers": servers})


def find_classes(sample):
    return [protobuf_samples.find_class(f"{sample['package']}.{name}") for name in ("Key", "Order")]


def create_contexts(request):
    return [SerializationContext(request["topic"], part) for part in (MessageField.KEY, MessageField.VALUE)]


def register_references(registry, request):
    """Returns the schema of the values."""
    sample, references = request["sample"], []
    for index, reference in enumerate(sample["references"]):
        subject = f"{request['topic']}-part{index}"
        registry.register_schema(subject, Schema(reference["schema"], sample["format"]))
        references.append(SchemaReference(reference["name"], subject, 1))
    return Schema(sample["schema"], sample["format"], references)


def create_serializers(request):
    """Returns a function for the keys, and one for the data of the values."""
    sample, registry = request["sample"], open_registry(request["registry"], request["action"])
    key_context, value_context = create_contexts(request)
    if sample["format"] == "PROTOBUF":
        config = None
        if sample["isRegisteredAsText"]:
            config = {"auto.register.schemas": False, "use.latest.version": True}
            for part in ("key", "value"):
                registry.register_schema(f"{request['topic']}-{part}", register_references(registry, request))
            registry = open_registry(request["registry"], "write with the latest version")
        key_class, value_class = find_classes(sample)
        keys, values = [ProtobufSerializer(kind, registry, config) for kind in (key_class, value_class)]
        parse = lambda data: value_class.FromString(bytes.fromhex(data))
        return lambda key: keys(key_class(**key), key_context), lambda data: values(parse(data), value_context)

    schema = register_references(registry, request)
    if sample["format"] == "JSON":
        keys, values, parse = JSONSerializer(request["keySchema"], registry), JSONSerializer(schema, registry), json.loads
    else:
        keys, values = AvroSerializer(registry, request["keySchema"]), AvroSerializer(registry, schema)
        whole = fastavro.parse_schema(json.loads(sample["definitions"]))
        parse = lambda data: fastavro.schemaless_reader(io.BytesIO(bytes.fromhex(data)), whole, return_record_name=True)
    return lambda key: keys(key, key_context), lambda data: values(parse(data), value_context)


def write(request):
    serialize_key, serialize_data = create_serializers(request)
    producer, errors = open_producer(request["servers"]), []
    for record in request["records"]:
        producer.produce(
            request["topic"],
            None if record["data"] is None else serialize_data(record["data"]),
            serialize_key(record["key"]),
            timestamp=record["timestamp"],
            headers=record["headers"],
            on_delivery=lambda error, _: error and errors.append(error),
        )
    if producer.flush(60) > 0 or errors:
        raise RuntimeError(f"records were not written: {errors[:1]}")


def read(request):
    sample, registry = request["sample"], open_registry(request["registry"], request["action"])
    to_plain = lambda value: value
    if sample["format"] == "PROTOBUF":
        deserializers = [ProtobufDeserializer(kind, None, registry) for kind in find_classes(sample)]
        # This also unpacks each Any, and checks the well-known types.
        to_plain = lambda message: json.loads(json_format.MessageToJson(message, sort_keys=True))
    elif sample["format"] == "JSON":
        deserializers = [JSONDeserializer(None, schema_registry_client=registry)] * 2
    else:
        deserializers = [AvroDeserializer(registry)] * 2

    def read_record(record):
        try:
            parts = zip(deserializers, (record["key"], record["value"]), create_contexts(request))
            key, value = [to_plain(deserialize(bytes.fromhex(data), context)) for deserialize, data, context in parts]
            return {"key": key, "value": ascii(value)}
        except Exception as error:
            return {"error": repr(error)}

    return [read_record(record) for record in request["records"]]


def generate(request):
    return protobuf_samples.generate(request["seed"], request["schemaCount"], request["valueCount"])


for request in map(json.loads, sys.stdin):
    try:
        response = {"result": {"generate": generate, "write": write, "read": read}[request["action"]](request)}
    except Exception as error:
        response = {"error": repr(error)}
    print(json.dumps(response), flush=True)
