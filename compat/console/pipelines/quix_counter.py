"""Counts by key in a state store. Quix Streams assigns the store's changelog to the consumer of the input."""
import sys

from quixstreams import Application


def count(value, state):
    state.set("count", state.get("count", 0) + 1)
    print("temperatures", value)


application = Application(broker_address=sys.argv[1], consumer_group="quix", loglevel="WARNING")
topic = application.topic("temperatures", value_deserializer="str")
application.dataframe(topic).update(count, stateful=True)
print("ready")
application.run()
