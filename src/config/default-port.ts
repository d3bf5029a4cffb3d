/** The port of a broker whose settings name none, as in Apache Kafka. */
export const DEFAULT_PORT = 9092;
