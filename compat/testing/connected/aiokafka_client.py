"""aiokafka."""

import asyncio
import sys
from contextlib import nullcontext

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer

from lines import AUTO_OFFSET_RESET, BOOTSTRAP, ROLE, run, say, send_of

SETTINGS = {"bootstrap_servers": BOOTSTRAP, "client_id": "application"}


async def consume():
    async with AIOKafkaConsumer("orders", group_id="billing", auto_offset_reset=AUTO_OFFSET_RESET, **SETTINGS) as consumer:
        say("ready")
        async for message in consumer:
            say("record", message.value.decode())


async def produce():
    transactional_id = "payments" if ROLE == "transactional" else None
    async with AIOKafkaProducer(transactional_id=transactional_id, enable_idempotence=True, **SETTINGS) as producer:
        say("ready")
        while line := await asyncio.to_thread(sys.stdin.readline):
            key, values = send_of(line)
            async with producer.transaction() if transactional_id else nullcontext():
                await asyncio.gather(*[await producer.send("orders", value, key) for value in values])
            say("sent")


run(lambda: asyncio.run(consume()), lambda: asyncio.run(produce()))
