"""librdkafka through confluent-kafka, idempotent."""

import itertools
import json
import os
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Producer

BOOTSTRAP, TOPIC, GROUP = os.environ["BOOTSTRAP"], os.environ["TOPIC"], os.environ["GROUP"]
KEYS = 24
INTERVAL_SECONDS = 0.02
COMMIT_EVERY_SECONDS = 0.25
TRANSACTION_RECORDS = 24
ABORT_EVERY = 4
# Only these lines show that a silent client has forgotten its brokers.
DEBUG = "broker,metadata"
output = threading.Lock()


def milliseconds(seconds=None):
    return int((time.time() if seconds is None else seconds) * 1000)


def say(op, error=None, **line):
    """Prints an event."""
    if error is not None:
        line["error"] = str(error)
    text = json.dumps({"op": op, **line, "ms": milliseconds()})
    with output:
        print(text, flush=True)


def new_producer(in_flight, more):
    return Producer(
        {
            "bootstrap.servers": BOOTSTRAP,
            "enable.idempotence": True,
            "max.in.flight.requests.per.connection": in_flight,
            "error_cb": lambda error: say("error", error, by="writer"),
            "debug": DEBUG,
            **more,
        }
    )


def send(producer, n):
    key, value, sent = f"key-{n % KEYS}", str(n), time.time()

    def on_delivery(error, message):
        place = {} if error else {"partition": message.partition(), "offset": -1 if message.offset() is None else message.offset()}
        say("write", error, key=key, value=value, sentMs=milliseconds(sent), **place)

    producer.produce(TOPIC, value, key, on_delivery=on_delivery)


def write(stopped):
    # With more than one, a batch that follows a refused one is out of order. librdkafka then takes a new epoch, and writes again what other partitions have.
    producer = new_producer(os.environ["IN_FLIGHT"] if os.environ.get("PARTITIONS") == "1" else 1, {})
    begun, n = time.monotonic(), 0
    while not stopped.is_set():
        wait = begun + n * INTERVAL_SECONDS - time.monotonic()
        if wait > 0:
            producer.poll(wait)
            continue
        send(producer, n)
        n += 1
    producer.flush()
    say("end", by="writer")


def transaction(producer, number):
    """Returns whether the transaction has ended without an error."""
    first, commits, failure = number * TRANSACTION_RECORDS, False, None
    try:
        producer.begin_transaction()
        for n in range(first, first + TRANSACTION_RECORDS):
            send(producer, n)
            time.sleep(INTERVAL_SECONDS)
        producer.flush()
        commits = (number + 1) % ABORT_EVERY != 0
        if commits:
            producer.commit_transaction()
        else:
            producer.abort_transaction()
    except KafkaException as error:
        failure = error
    say("transaction", failure, first=first, count=TRANSACTION_RECORDS, commits=commits)
    return failure is None


def transact(stopped):
    numbers = itertools.count()
    while True:
        producer = new_producer(os.environ["IN_FLIGHT"], {"transactional.id": TOPIC})
        try:
            producer.init_transactions()
            while transaction(producer, next(numbers)):
                if stopped.is_set():
                    say("end", by="writer")
                    return
        except KafkaException as error:
            say("error", error, by="writer")


def read(stopped):
    has_uncommitted, is_committing = False, False

    def on_commit(error, partitions):
        nonlocal has_uncommitted, is_committing
        say("commit", error, offsets={each.partition: each.offset for each in partitions if each.error is None and each.offset >= 0})
        has_uncommitted = has_uncommitted or error is not None
        is_committing = False

    consumer = Consumer(
        {
            "bootstrap.servers": BOOTSTRAP,
            "group.id": GROUP,
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
            "on_commit": on_commit,
            "error_cb": lambda error: say("error", error, by="reader"),
            "debug": DEBUG,
        }
    )
    consumer.subscribe([TOPIC])
    committed = time.monotonic()

    while not stopped.is_set():
        message = consumer.poll(0.1)
        if message is not None and message.error():
            say("error", message.error(), by="reader")
        elif message is not None:
            key, value = message.key().decode(), message.value().decode()
            say("read", key=key, value=value, partition=message.partition(), offset=message.offset())
            has_uncommitted = True
        # One commit at a time, because a queue of them would delay the heartbeats to a slow coordinator.
        if has_uncommitted and not is_committing and time.monotonic() - committed > COMMIT_EVERY_SECONDS:
            has_uncommitted, is_committing, committed = False, True, time.monotonic()
            # A synchronous commit can wait for ever after all brokers were fenced: see compat/consistency/FINDINGS.md.
            consumer.commit(asynchronous=True)
    if has_uncommitted or is_committing:
        consumer.commit(asynchronous=True)
    consumer.close()
    say("end", by="reader")


def crash(failure):
    """Ends the process, so that the test does not wait for a thread that has died."""
    threading.__excepthook__(failure)
    os._exit(1)


threading.excepthook = crash
writing_stopped, all_stopped = threading.Event(), threading.Event()
roles = [threading.Thread(target={"write": write, "transact": transact, "read": read}[role], args=[all_stopped if role == "read" else writing_stopped]) for role in sys.argv[1:]]
for role in roles:
    role.start()
for _ in sys.stdin:
    writing_stopped.set()
writing_stopped.set()
all_stopped.set()
for role in roles:
    role.join()
