"""The programs of librdkafka. client.ts describes the input and the output."""
import os
import sys
import threading
import time
from contextlib import closing

from confluent_kafka import OFFSET_END, Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

PATIENCE_S = 60
# Careless programs sleep this long instead of waiting, which suffices for a fast broker.
MOMENT_S = 0.1


def settings(name):
    return {"bootstrap.servers": bootstrap, "client.id": name, "log_level": 0}


def retried(work):
    deadline = time.monotonic() + PATIENCE_S
    while True:
        try:
            return work()
        except (KafkaException, AssertionError):
            if time.monotonic() > deadline:
                raise
            time.sleep(0.1)


def once(work):
    return work()


def create_topic(name, partitions=1):
    admin = AdminClient(settings(name))
    admin.create_topics([NewTopic(name, partitions)])[name].result()


def new_consumer(name):
    return closing(Consumer({**settings(name), "group.id": name, "auto.offset.reset": "earliest"}))


def read_end(consumer, name, partition=0):
    return retried(lambda: consumer.get_watermark_offsets(TopicPartition(name, partition), PATIENCE_S))[1]


def write(name, partitions):
    """Writes the numbers from 0 on, each after the one before it is confirmed. Returns the producer."""
    # Otherwise another race comes first: the leaders of a new topic drop records with acks=0.
    if acks == "0":
        with new_consumer(name) as consumer:
            for partition in partitions:
                read_end(consumer, name, partition)

    producer = Producer({**settings(name), "acks": acks})
    for number, partition in enumerate(partitions):
        errors = []
        producer.produce(name, str(number), partition=partition, on_delivery=lambda error, _: errors.append(error))
        producer.flush(PATIENCE_S)
        assert errors == [None], f"the write has failed: {errors}"
    return producer


def read(consumer, count, silence_s=PATIENCE_S):
    messages = []
    while len(messages) < count and (message := consumer.poll(silence_s)) is not None:
        if message.error() is None:
            messages.append(message)
    assert len(messages) == count, f"read {len(messages)} of {count} records"
    return messages


def watermarks_of_new_topic(name, is_careless):
    with new_consumer(name) as consumer:
        create_topic(name)
        attempt = once if is_careless else retried
        watermarks = attempt(lambda: consumer.get_watermark_offsets(TopicPartition(name, 0), PATIENCE_S))
        assert watermarks == (0, 0), f"the watermarks are {watermarks}"


def silence_as_end(name, is_careless):
    create_topic(name)
    write(name, [0, 0, 0])
    with new_consumer(name) as consumer:
        consumer.subscribe([name])
        read(consumer, 3, 2 if is_careless else PATIENCE_S)


def order_across_partitions(name, is_careless):
    create_topic(name, 3)
    write(name, [0, 1, 2] if is_careless else [1, 1, 1])
    with new_consumer(name) as consumer:
        consumer.subscribe([name])
        numbers = [int(message.value()) for message in read(consumer, 3)]
        assert numbers == [0, 1, 2], f"the order is {numbers}"


def partitions_of_new_topic(name, is_careless):
    # A new client may wait 50 ms before it connects, which is as long as the topic is missing.
    admin = AdminClient(settings(name))
    admin.list_topics(timeout=PATIENCE_S)

    def count():
        partitions = admin.list_topics(name, PATIENCE_S).topics[name].partitions
        assert len(partitions) == 3, f"the topic has {len(partitions)} partitions"

    create_topic(name, 3)
    (once if is_careless else retried)(count)


def list_after_deletion(name, is_careless):
    admin = AdminClient(settings(name))

    def check_list():
        assert name not in admin.list_topics(timeout=PATIENCE_S).topics, "the topic is still listed"

    create_topic(name)
    write(name, [0])
    admin.delete_topics([name], operation_timeout=30)[name].result()
    (once if is_careless else retried)(check_list)


def check_end(consumer, name, expected_end):
    end = read_end(consumer, name)
    assert end == expected_end, f"the end is {end}"


def send_after_assign(name, is_careless):
    create_topic(name)
    producer = write(name, [0])
    with new_consumer(name) as consumer:
        retried(lambda: check_end(consumer, name, 1))
        consumer.assign([TopicPartition(name, 0, OFFSET_END if is_careless else read_end(consumer, name))])
        consumer.poll(MOMENT_S)
        producer.produce(name, "first")
        producer.flush(PATIENCE_S)

        # A later record proves that the first one is skipped, and not only late.
        def read_after_later_write():
            producer.produce(name, "later")
            producer.flush(PATIENCE_S)
            return read(consumer, 1, 1)[0]

        assert retried(read_after_later_write).value() == b"first", "the consumer has skipped the record"


def read_after_asynchronous_commit(name, is_careless):
    def check_commit(expected_offset):
        offset = observer.committed([TopicPartition(name, 0)], PATIENCE_S)[0].offset
        assert offset == expected_offset, f"the committed offset is {offset}"

    create_topic(name)
    with new_consumer(name) as consumer, new_consumer(name) as observer:
        retried(lambda: consumer.commit(offsets=[TopicPartition(name, 0, 0)], asynchronous=False))
        retried(lambda: check_commit(0))

        consumer.commit(offsets=[TopicPartition(name, 0, 1)], asynchronous=is_careless)
        time.sleep(MOMENT_S)
        check_commit(1)


def send_without_flush(name, is_careless):
    create_topic(name)
    producer = write(name, [0])
    with new_consumer(name) as consumer:
        retried(lambda: check_end(consumer, name, 1))

        producer.produce(name, "second")
        if is_careless:
            time.sleep(MOMENT_S)
        else:
            producer.flush(PATIENCE_S)
        # Only with acks=all does a flush promise that consumers see the record.
        (once if is_careless or acks == "-1" else retried)(lambda: check_end(consumer, name, 2))


def first_committed(name, _is_careless):
    create_topic(name)
    with new_consumer(name) as consumer:
        (partition,) = consumer.committed([TopicPartition(name, 0)], PATIENCE_S)
        assert partition.error is None and partition.offset < 0, f"the result is {partition}"


PROGRAMS = {
    "send-after-assign": send_after_assign,
    "read-after-asynchronous-commit": read_after_asynchronous_commit,
    "send-without-flush": send_without_flush,
    "first-committed": first_committed,
    "watermarks-of-new-topic": watermarks_of_new_topic,
    "silence-as-end": silence_as_end,
    "order-across-partitions": order_across_partitions,
    "partitions-of-new-topic": partitions_of_new_topic,
    "list-after-deletion": list_after_deletion,
}


def run(program, variant, name):
    result = "ok"
    try:
        PROGRAMS[program](name, variant == "careless")
    except Exception as error:
        result = repr(error)
    os.write(sys.stdout.fileno(), f"{name} {result}\n".encode())


for line in sys.stdin:
    *words, bootstrap, acks = line.split()
    threading.Thread(target=run, args=words, daemon=True).start()
