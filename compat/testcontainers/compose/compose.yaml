# Services as teams write them. Each gets its published port from the variable PORT.
services:
  confluent:
    image: confluentinc/cp-kafka:7.6.1
    hostname: broker
    ports: ['${PORT}:9092']
    volumes: ['confluent-data:/var/lib/kafka/data']
    environment:
      CLUSTER_ID: MkU3OEVBNTcwNTJENDM2Qk
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@broker:29093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: INTERNAL://broker:29092,CONTROLLER://broker:29093,EXTERNAL://0.0.0.0:9092
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://broker:29092,EXTERNAL://localhost:${PORT}
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
    healthcheck:
      test: kafka-topics --bootstrap-server broker:29092 --list > /dev/null 2>&1 || exit 1
      interval: 5s
      retries: 10

  bitnami:
    image: bitnami/kafka:3.7
    ports: ['${PORT}:9094']
    volumes: ['bitnami-data:/bitnami']
    environment:
      - KAFKA_CFG_NODE_ID=0
      - KAFKA_CFG_PROCESS_ROLES=controller,broker
      - KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@bitnami:9093
      - KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER
      - KAFKA_CFG_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093,EXTERNAL://:9094
      - KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://bitnami:9092,EXTERNAL://localhost:${PORT}
      - KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,EXTERNAL:PLAINTEXT,PLAINTEXT:PLAINTEXT
    healthcheck:
      test: ['CMD-SHELL', 'nc -z bitnami 9092 || exit 1']

  zookeeper:
    image: confluentinc/cp-zookeeper:7.6.1
    environment:
      ZOOKEEPER_CLIENT_PORT: 2181
    healthcheck:
      test: echo srvr | nc zookeeper 2181 || exit 1

  with-zookeeper:
    image: confluentinc/cp-kafka:7.6.1
    depends_on:
      zookeeper: { condition: service_healthy }
    ports: ['${PORT}:9092']
    volumes: ['with-zookeeper-data:/var/lib/kafka/data']
    environment:
      KAFKA_BROKER_ID: 1
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://with-zookeeper:29092,PLAINTEXT_HOST://localhost:${PORT}
      KAFKA_LISTENERS: PLAINTEXT://0.0.0.0:29092,PLAINTEXT_HOST://0.0.0.0:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1

  init-confluent:
    image: confluentinc/cp-kafka:7.6.1
    depends_on:
      confluent: { condition: service_healthy }
    entrypoint: ['/bin/sh', '-c']
    command: |
      "
      # The first tool blocks until the broker answers.
      kafka-topics --bootstrap-server confluent:29092 --list

      echo -e 'Creating topics'
      kafka-topics --bootstrap-server confluent:29092 --create --if-not-exists --topic orders --partitions 3 --replication-factor 1
      "

  init-bitnami:
    image: bitnami/kafka:3.7
    depends_on: [bitnami]
    environment:
      TOPICS: orders
    volumes: ['./create-topics.sh:/create-topics.sh:ro']
    command: bash /create-topics.sh

  init-with-zookeeper:
    image: confluentinc/cp-kafka:5.5.1
    depends_on: [with-zookeeper]
    environment:
      KAFKA_ZOOKEEPER_CONNECT: ignored
    command: >
      bash -c 'cub kafka-ready -b with-zookeeper:29092 1 20 &&
      for topic in orders; do kafka-topics --zookeeper zookeeper:2181 --create --topic $$topic; done'

  registry:
    image: confluentinc/cp-schema-registry:7.6.1
    depends_on:
      init-confluent: { condition: service_completed_successfully }
    environment:
      SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: confluent:29092
    healthcheck:
      test: ['CMD', 'curl', '-f', 'http://localhost:8081/subjects']

  seed:
    image: apache/kafka:4.1.0
    depends_on:
      registry: { condition: service_healthy }
    entrypoint: ['sh', '-ec']
    command:
      - |
        until curl -sf http://registry:8081/subjects > /dev/null; do sleep 1; done
        echo '{"id":1}' | /opt/kafka/bin/kafka-console-producer.sh --bootstrap-server broker:29092 --topic orders
        /opt/kafka/bin/kafka-console-consumer.sh --bootstrap-server broker:29092 --topic orders --from-beginning --max-messages 1

  failing-init:
    image: apache/kafka:4.1.0
    command: sh -c 'exit 3'

  after-failing-init:
    image: apache/kafka:4.1.0
    depends_on:
      failing-init: { condition: service_completed_successfully }

  unknown-init:
    image: apache/kafka:4.1.0
    command: sh -c 'python3 create_topics.py'

  database:
    image: postgres:16

  outside:
    image: apache/kafka:4.1.0
    networks: [missing]

networks:
  missing:
    external: true

volumes:
  confluent-data:
  bitnami-data:
  with-zookeeper-data:
