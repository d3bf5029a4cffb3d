#!/bin/bash
set -euo pipefail
SERVER="${SERVER:-bitnami:9092}"

until kafka-topics.sh --bootstrap-server "$SERVER" --list > /dev/null 2>&1; do
  echo "Waiting for $SERVER"
  sleep 1
done

for topic in $TOPICS; do
  kafka-topics.sh --bootstrap-server "$SERVER" --create --if-not-exists --topic "$topic"
done
