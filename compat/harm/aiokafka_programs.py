"""The programs of aiokafka. All consumers have the default client id. ../worst-case/client.ts describes the input and the output."""
import asyncio
import logging
import sys

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer

TIMEOUT_S = 60
logging.disable()


async def read_record(name, group, offset_reset, timeout_s=TIMEOUT_S):
    async with AIOKafkaConsumer(name, bootstrap_servers=bootstrap, group_id=group, auto_offset_reset=offset_reset) as consumer:
        await asyncio.wait_for(consumer.getone(), timeout_s)
        await consumer.end_offsets(consumer.assignment())


async def send_during_start(name, is_careless):
    async with AIOKafkaProducer(bootstrap_servers=bootstrap, acks="all") as producer:
        await producer.partitions_for(name)
        reader = asyncio.create_task(read_record(name, name, "latest", 3) if is_careless else read_record(name, name, "earliest"))
        await asyncio.sleep(1)
        await producer.send_and_wait(name, b"order")
        await reader


async def plain_round_trips(name, _):
    async with AIOKafkaProducer(bootstrap_servers=bootstrap) as producer:
        for group in [name, name, None]:
            await producer.send_and_wait(name, b"order")
            await read_record(name, group, "earliest")


for line in sys.stdin:
    program, variant, run_name, bootstrap, _acks = line.split()
    try:
        asyncio.run(globals()[program.replace("-", "_")](run_name, variant == "careless"))
        print(run_name, "ok", flush=True)
    except Exception as error:
        print(run_name, repr(error), flush=True)
