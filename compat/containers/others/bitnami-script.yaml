# Writes into the configuration of Bitnami's image, and then calls its start scripts by their short paths.
services:
  kafka:
    image: ${IMAGE}
    container_name: others-bitnami-script
    environment:
      BLUMFELD_KAFKA_DEFAULTS: 'true'
    entrypoint: [bash, -ec, 'echo num.partitions=7 >> /opt/bitnami/kafka/config/server.properties; exec /entrypoint.sh /run.sh']
