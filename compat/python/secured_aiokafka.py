"""aiokafka, which reports connection errors only in its log."""

import asyncio
import contextvars
import json
import logging
import ssl
import sys

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
from aiokafka.abc import AbstractTokenProvider

AT_ONCE = 4
PATIENCE_SECONDS = 30


class Token(AbstractTokenProvider):
    def __init__(self, text):
        self.text = text

    async def token(self):
        return self.text


def settings_of(one):
    settings = {"bootstrap_servers": one["bootstrap"], "security_protocol": one["protocol"], "client_id": "secured"}
    if "trust" in one:
        settings["ssl_context"] = ssl.create_default_context(cafile=one["trust"] + ".pem")
    if "identity" in one:
        settings["ssl_context"].load_cert_chain(one["identity"] + ".pem")
    if one.get("mechanism") == "OAUTHBEARER":
        settings |= {"sasl_mechanism": "OAUTHBEARER", "sasl_oauth_token_provider": Token(one["token"])}
    elif "mechanism" in one:
        settings |= {"sasl_mechanism": one["mechanism"], "sasl_plain_username": one["user"], "sasl_plain_password": one["password"]}
    return settings


async def write(one):
    producer = AIOKafkaProducer(**settings_of(one))
    try:
        await producer.start()
        await producer.send_and_wait(one["topic"], one["value"].encode())
        return ["written"]
    finally:
        await producer.stop()


async def read(one):
    consumer = AIOKafkaConsumer(one["topic"], **settings_of(one), group_id=one["group"], auto_offset_reset="earliest")
    try:
        await consumer.start()
        async for record in consumer:
            if record.value.decode() == one["value"]:
                return [one["value"]]
    finally:
        await consumer.stop()


async def run(one, places):
    async with places:
        for step in one["steps"].split(","):
            # Several tasks log at once, so the texts are compared in sorted order.
            logged.set([])
            try:
                got = await asyncio.wait_for({"write": write, "read": read}[step](one), PATIENCE_SECONDS)
            except asyncio.TimeoutError:
                got = ["nothing", *sorted(logged.get())]
            except Exception as error:
                got = [f"{type(error).__name__}: {error}", *sorted(logged.get())]
            print(json.dumps({"id": one["id"], "step": step, "got": got}), flush=True)


async def main():
    places = asyncio.Semaphore(AT_ONCE)
    await asyncio.gather(*(run(json.loads(line), places) for line in sys.stdin))


class Collector(logging.Handler):
    """Each task has a separate context."""

    def emit(self, record):
        text = record.getMessage()
        if text not in logged.get():
            logged.get().append(text)


logged = contextvars.ContextVar("logged", default=[])
logging.getLogger("aiokafka").addHandler(Collector(logging.ERROR))
asyncio.run(main())
