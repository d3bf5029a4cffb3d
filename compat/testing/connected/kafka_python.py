"""kafka-python."""

from kafka import KafkaConsumer, KafkaProducer

from lines import AUTO_OFFSET_RESET, BOOTSTRAP, ROLE, run, say, send_of

SETTINGS = {"bootstrap_servers": BOOTSTRAP, "client_id": "application"}


def consume():
    consumer = KafkaConsumer("orders", group_id="billing", auto_offset_reset=AUTO_OFFSET_RESET, **SETTINGS)
    say("ready")
    for message in consumer:
        say("record", message.value.decode())


def produce():
    is_transactional = ROLE == "transactional"
    producer = KafkaProducer(transactional_id="payments" if is_transactional else None, **SETTINGS)
    if is_transactional:
        producer.init_transactions()
    say("ready")
    for key, values in map(send_of, open(0)):
        if is_transactional:
            producer.begin_transaction()
        for future in [producer.send("orders", value, key) for value in values]:
            future.get()
        if is_transactional:
            producer.commit_transaction()
        say("sent")


run(consume, produce)
