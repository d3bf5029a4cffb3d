"""librdkafka, through confluent-kafka."""

from confluent_kafka import Consumer, KafkaException, Producer

from lines import AUTO_OFFSET_RESET, BOOTSTRAP, PROTOCOL, REGISTRY, ROLE, run, say, send_of

SETTINGS = {"bootstrap.servers": BOOTSTRAP, "client.id": "application"}
ORDER = '{"type":"record","name":"Order","fields":[{"name":"id","type":"string"}]}'


def consume():
    consumer = Consumer({**SETTINGS, "group.id": "billing", "group.protocol": PROTOCOL, "auto.offset.reset": AUTO_OFFSET_RESET})
    consumer.subscribe(["orders"])
    say("ready")
    while True:
        message = consumer.poll()
        if message.error():
            raise KafkaException(message.error())
        say("record", message.value().decode())


def serializer():
    if ROLE != "schemas":
        return lambda value: value
    from confluent_kafka.schema_registry import SchemaRegistryClient
    from confluent_kafka.schema_registry.avro import AvroSerializer
    from confluent_kafka.serialization import MessageField, SerializationContext

    avro = AvroSerializer(SchemaRegistryClient({"url": REGISTRY}), ORDER)
    return lambda value: avro({"id": value.decode()}, SerializationContext("orders", MessageField.VALUE))


def delivered(error, _):
    if error:
        raise KafkaException(error)


def produce():
    is_transactional = ROLE == "transactional"
    producer = Producer({**SETTINGS, **({"transactional.id": "payments"} if is_transactional else {"enable.idempotence": True})})
    serialize = serializer()
    if is_transactional:
        producer.init_transactions()
    say("ready")
    for key, values in map(send_of, open(0)):
        if is_transactional:
            producer.begin_transaction()
        for value in values:
            producer.produce("orders", serialize(value), key, on_delivery=delivered)
        producer.flush()
        if is_transactional:
            producer.commit_transaction()
        say("sent")


run(consume, produce)
