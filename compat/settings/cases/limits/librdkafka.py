"""The librdkafka clients of the cases: `librdkafka.py JOB OPTIONS`, with the options as JSON. Prints one line for each event."""
import json
import logging
import sys
import time

from confluent_kafka import OFFSET_BEGINNING, AcknowledgeType, Consumer, KafkaException, Producer, ShareConsumer, TopicPartition

job, options = sys.argv[1], json.loads(sys.argv[2])
topic = options['topic']
# The cases expect errors, so their log lines are only noise.
logging.disable()
config = {'logger': logging.getLogger(), **options['config']}


def report(event):
    print(event, flush=True)


def produce():
    def report_throttle(event):
        if event.throttle_time > 0:
            report('throttled')

    producer = Producer({**config, 'throttle_cb': report_throttle})
    # With the leader known, the first batch is as full as the others.
    producer.list_topics(topic)
    first_ms = int(time.time() * 1000)
    for index in range(options['count']):
        key = str(index % options['keys']) if 'keys' in options else None
        producer.produce(topic, b'x' * options['bytes'], key, partition=0, timestamp=first_ms + index,
                         on_delivery=lambda error, _: report(error.name() if error else 'delivered'))
    producer.flush()


def wait_for_coordinator(consumer):
    """A commit does not wait while a new cluster creates and loads its offsets."""
    while True:
        try:
            consumer.committed([TopicPartition(topic, 0)])
            return
        except KafkaException as exception:
            if 'COORDINATOR' not in exception.args[0].name():
                raise
            time.sleep(0.2)


def commit():
    consumer = Consumer(config)
    wait_for_coordinator(consumer)
    try:
        consumer.commit(offsets=[TopicPartition(topic, 0, options['offset'], 'm' * options['bytes'])], asynchronous=False)
        report('committed')
    except KafkaException as exception:
        report(exception.args[0].name())
    report(f'offset {consumer.committed([TopicPartition(topic, 0)])[0].offset}')
    consumer.close()


def read():
    consumer = Consumer({**config, 'group.id': 'reader', 'enable.auto.commit': False, 'enable.partition.eof': True})
    consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
    while not consumer.poll().error():
        report('read')
    consumer.close()


def poll_forever(member_class, poll):
    members = [member_class(config) for _ in range(options['count'])]
    for member in members:
        member.subscribe([topic])
    while True:
        for member in members:
            try:
                poll(member)
            except KafkaException as exception:
                report_refusal(exception.args[0])
                time.sleep(0.2)


def report_refusal(error):
    """librdkafka wraps the broker's error if it is fatal, so only its text is left."""
    report('group is full' if 'maximum size' in str(error) or 'MAX_SIZE' in str(error) else f'error {error}')


def consume():
    def poll(consumer):
        message = consumer.poll(0.2)
        if message is not None and message.error():
            raise KafkaException(message.error())

    poll_forever(Consumer, poll)


def share():
    def poll(consumer):
        messages = list(consumer.poll(0.2))
        for message in messages:
            if message.error():
                raise KafkaException(message.error())
            report('received')
            if options.get('afterwards') == 'release':
                consumer.acknowledge(message, AcknowledgeType.RELEASE)
        if messages and options.get('afterwards') == 'hold':
            time.sleep(600)

    poll_forever(ShareConsumer, poll)


{'produce': produce, 'commit': commit, 'read': read, 'consume': consume, 'share': share}[job]()
