"""The programs of librdkafka. All clients have the default client id. ../worst-case/client.ts describes the input and the output."""
import sys
import time
from contextlib import closing, suppress

from confluent_kafka import OFFSET_BEGINNING, OFFSET_END, Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

TIMEOUT_S = 60


def build_settings(more_settings={}):
    return {"bootstrap.servers": bootstrap, "log_level": 0, **more_settings}


def create_topic(name):
    admin = AdminClient(build_settings())
    with suppress(KafkaException):
        admin.create_topics([NewTopic(name, 1)])[name].result()
    while name not in admin.list_topics(timeout=TIMEOUT_S).topics:
        time.sleep(0.05)


def open_consumer(group, offset_reset="earliest"):
    return closing(Consumer(build_settings({"group.id": group, "auto.offset.reset": offset_reset})))


def write(name, count, producer=None):
    if producer is None:
        producer = Producer(build_settings())
    for number in range(count):
        producer.produce(name, str(number))
    producer.flush(TIMEOUT_S)


def read(consumer, count, timeout_s=TIMEOUT_S):
    messages = consumer.consume(count, timeout_s)
    assert len(messages) == count, f"read {len(messages)} of {count} records"


def assign_at_end(name, is_careless):
    create_topic(name)
    producer = Producer(build_settings({"retry.backoff.ms": 10}))
    producer.list_topics(name, TIMEOUT_S)
    with open_consumer(name) as consumer:
        consumer.list_topics(name, TIMEOUT_S)
        consumer.assign([TopicPartition(name, 0, OFFSET_END if is_careless else OFFSET_BEGINNING)])
        time.sleep(0.15)
        write(name, 1, producer)
        read(consumer, 1, 4 if is_careless else TIMEOUT_S)


def plain_short_poll(name, is_careless):
    create_topic(name)
    write(name, 1)
    with open_consumer(name) as consumer:
        consumer.subscribe([name])
        read(consumer, 1, 2.5 if is_careless else TIMEOUT_S)


def lag_and_seek(name, _):
    create_topic(name)
    create_topic(name)
    with open_consumer(name) as consumer:
        consumer.subscribe([name], on_assign=lambda _, partitions: consumer.get_watermark_offsets(partitions[0], TIMEOUT_S))
        consumer.poll(1)
        write(name, 5)
        read(consumer, 5)
        consumer.seek(TopicPartition(name, 0, 3))
        read(consumer, 2)


def transactions_and_retention(name, _):
    create_topic(name)
    producer = Producer(build_settings({"transactional.id": name}))
    producer.init_transactions(TIMEOUT_S)
    admin = AdminClient(build_settings())
    with open_consumer(name) as consumer:
        consumer.subscribe([name])
        for end_transaction in [producer.commit_transaction, producer.abort_transaction, producer.commit_transaction]:
            producer.begin_transaction()
            write(name, 2, producer)
            end_transaction(TIMEOUT_S)
        for future in admin.delete_records([TopicPartition(name, 0, 2)]).values():
            future.result()
        read(consumer, 2)
        admin.delete_topics([name])[name].result()
        consumer.poll(1)


def plain_equal_client_ids(name, _):
    create_topic(name)
    with open_consumer("first") as first_consumer:
        first_consumer.subscribe([name])
        first_consumer.poll(1)
        write(name, 2)
        with open_consumer("second", "latest") as second_consumer:
            second_consumer.subscribe([name])
            read(first_consumer, 2)
            while second_consumer.get_watermark_offsets(TopicPartition(name, 0), cached=True)[1] < 0:
                second_consumer.poll(0.1)
            write(name, 1)
            read(second_consumer, 1)


for line in sys.stdin:
    program, variant, run_name, bootstrap, _acks = line.split()
    try:
        globals()[program.replace("-", "_")](run_name, variant == "careless")
        print(run_name, "ok", flush=True)
    except Exception as error:
        print(run_name, repr(error), flush=True)
