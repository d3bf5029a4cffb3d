"""The Kafka module of Testcontainers for Python, with this image."""
import os
import sys

from kafka import KafkaConsumer, KafkaProducer
from testcontainers.core.container import DockerContainer
from testcontainers.core.waiting_utils import wait_for_logs
from testcontainers.kafka import KafkaContainer


def exchange(servers):
    producer = KafkaProducer(bootstrap_servers=servers)
    producer.send("greetings", b"hello").get(30)
    producer.close()
    reads = KafkaConsumer("greetings", bootstrap_servers=servers, auto_offset_reset="earliest", consumer_timeout_ms=30_000)
    try:
        return next((record.value for record in reads), None)
    finally:
        reads.close()


# `with_kraft` takes the tag for the version of Confluent's image.
for name, container in {
    "KafkaContainer with KRaft": lambda: KafkaContainer(f"{sys.argv[1].split(':')[0]}:8.4.0").with_kraft(),
    "KafkaContainer with ZooKeeper": lambda: KafkaContainer(sys.argv[1]),
}.items():
    try:
        with container() as kafka:
            read = exchange(kafka.get_bootstrap_server())
        print(f"ok {name}" if read == b"hello" else f"FAIL {name}: read {read}", flush=True)
    except Exception as error:
        print(f"FAIL {name}: {error!r}", flush=True)

if "SECOND_IMAGE" in os.environ:
    with KafkaContainer(sys.argv[1]) as kafka, DockerContainer(os.environ["SECOND_IMAGE"]) as second:
        wait_for_logs(second, "ready")
        read = exchange(kafka.get_bootstrap_server()).decode()
        result = tuple(second.exec(["sh", "-c", f"printf {read}; exit 3"]))
    print("ok a second container" if result == (3, b"hello") else f"FAIL a second container: {result}")
