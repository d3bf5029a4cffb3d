"""Bills orders. FORM and MISTAKE select one of the programs in ../README.md."""

import json
import os
import re
import signal
import sys
import time
import traceback
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

form = os.environ.get("FORM", "service")
folder = Path(os.environ["BLUMFELD_RUN_DIR"])
REBALANCES = (KafkaError.UNKNOWN_MEMBER_ID, KafkaError.ILLEGAL_GENERATION, KafkaError.REBALANCE_IN_PROGRESS, KafkaError._ASSIGNMENT_LOST)


def has(*mistakes):
    return os.environ.get("MISTAKE") in mistakes


servers = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}
static_member = {"group.protocol": "consumer", "group.instance.id": "billing-1"}
consumer = Consumer(
    {
        **servers,
        "group.id": "billing",
        **(static_member if form == "static" else {"heartbeat.interval.ms": 500}),
        "fetch.wait.max.ms": 250,
        "auto.offset.reset": "latest" if has("starts-at-end") else "earliest",
        "isolation.level": "read_uncommitted" if has("reads-uncommitted") else "read_committed",
        "enable.auto.commit": has("commits-on-timer"),
        "auto.commit.interval.ms": 1000,
    }
)
producer_settings = {
    **servers,
    # After a new bootstrap, send_offsets_to_transaction never returns: see ../FINDINGS.md.
    "metadata.recovery.strategy": "none",
    "linger.ms": 200 if has("no-flush") else 0,
    "acks": 1 if has("acks-one") else "all",
    "enable.idempotence": not has("acks-one", "not-idempotent"),
    **({"transactional.id": f"billing-{uuid.uuid4()}"} if form == "transactional" else {}),
}
producer = None if form == "sink" else Producer(producer_settings)
queue = ThreadPoolExecutor(1)
in_memory = set()
batch = []
generation = None
is_running = True


def order_in(message):
    """Returns None if the record is no order."""
    if message.value() is None and not has("dies-of-tombstone"):
        return None
    try:
        return json.loads(message.value())
    except ValueError:
        if has("dies-of-bad-record"):
            raise
        return None


def store(order):
    row = f"order,{order['id']},{order['product']},{order['sum']}"
    if has("counts-twice", "inserts-twice"):
        row += f".{uuid.uuid4()}"
    if has("total-in-memory"):
        in_memory.add(row)
    else:
        (folder / row).touch()


def total_of(product):
    rows = [re.split("[,.]", name) for name in (in_memory if has("total-in-memory") else os.listdir(folder))]
    return sum(int(row[3]) for row in rows if row[2:3] == [product])


def insert(order):
    if has("marks-first"):
        mark = folder / f"seen-{order['id']}"
        if mark.exists():
            return
        mark.touch()
    time.sleep(0.03)
    store(order)


def flush():
    while producer.flush(1) > 0:
        pass


def write(topic, key, value):
    errors = []
    try:
        producer.produce(topic, value, key, on_delivery=lambda error, _: error and errors.append(error))
    except KafkaException:
        # The client remembers that a topic was refused, and refuses further records at once.
        if not has("ignores-errors"):
            raise
    if has("not-awaited", "no-flush"):
        return
    flush()
    if errors and not has("ignores-errors"):
        raise KafkaException(errors[0])


def handle(message):
    order = order_in(message)
    if order is None:
        if form != "sink" and message.value() is not None:
            write("dead-orders", message.key(), message.value())
        return
    if form == "sink":
        inserted = queue.submit(insert, order)
        if not has("commits-on-timer"):
            inserted.result()
        return
    write("invoices", order["customer"], json.dumps({"invoice": f"I-{order['id']}", "sum": order["sum"], "written": time.time()}))
    if form == "transactional":
        return
    store(order)
    # Another instance may have written a newer total before this one arrived.
    written = None
    while (total := total_of(order["product"])) != written:
        write("totals", order["product"], json.dumps({"total": total}))
        written = total


def offsets_after(messages):
    return list({one.partition(): TopicPartition("orders", one.partition(), one.offset() + 1) for one in messages}.values())


def commit(messages):
    if not messages or has("commits-on-timer"):
        return
    try:
        consumer.commit(offsets=offsets_after(messages), asynchronous=False)
    except KafkaException as error:
        # After the rebalance, a member gets the records again.
        if error.args[0].code() not in REBALANCES:
            raise


def transact():
    producer.begin_transaction()
    try:
        for message in batch:
            handle(message)
        if not has("offsets-outside"):
            producer.send_offsets_to_transaction(offsets_after(batch), generation)
        producer.commit_transaction()
    except Exception:
        with suppress(KafkaException):
            producer.abort_transaction(2)
        raise
    if has("offsets-outside"):
        commit(batch)


def work():
    if has("commits-first"):
        commit(batch)
    is_dropped = has("drops-batch") and any(order_in(message) is None for message in batch)
    done = []
    for message in batch:
        if not is_running:
            break
        if not is_dropped:
            handle(message)
        done.append(message)
    if not has("commits-first"):
        commit(batch if has("leaves-batch") else done)


def on_assign(*_):
    """Keeps the generation, because the client forgets it when the group removes the member, and then nothing is fenced."""
    global generation
    generation = consumer.consumer_group_metadata()


def stop(*_):
    global is_running
    is_running = False


def run():
    if form == "transactional":
        producer.init_transactions()
    if has("assigns-by-hand"):
        partitions = consumer.list_topics("orders").topics["orders"].partitions
        consumer.assign([TopicPartition("orders", partition) for partition in partitions])
    else:
        consumer.subscribe(["orders"], on_assign=on_assign, on_revoke=lambda *_: batch.clear())
    while is_running:
        batch.clear()
        while (message := consumer.poll(0 if batch else 0.25)) is not None:
            if not message.error():
                batch.append(message)
            elif (message.error().fatal() or message.error().code() == KafkaError._FATAL) and not has("logs-fatal-error"):
                raise KafkaException(message.error())
            elif "Failed to fetch committed offsets" in message.error().str():
                # The client never asks for them again: see ../FINDINGS.md.
                raise KafkaException(message.error())
            else:
                print(message.error(), file=sys.stderr)
        if batch:
            (transact if form == "transactional" else work)()
    consumer.close()
    if producer is not None and not has("no-flush"):
        flush()


signal.signal(signal.SIGTERM, stop)
try:
    run()
except Exception:
    traceback.print_exc()
    while has("stays-alive") and is_running:
        time.sleep(1)
    os._exit(1)
os._exit(0)
