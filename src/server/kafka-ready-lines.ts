/** What software for Apache Kafka's images expects in the log of a container. */

/**
 * Lines of Apache Kafka's log that test suites and scripts wait for. KRaft brokers, the KRaft
 * server and brokers with ZooKeeper log different lines.
 */
export function formatKafkaReadyLines(nodeId: number, now: Date): string {
  const time = now.toISOString().replace('T', ' ').replace('.', ',').replace('Z', '');
  return [
    `[BrokerLifecycleManager id=${nodeId}] The broker has been unfenced. Transitioning from RECOVERY to RUNNING. (kafka.server.BrokerLifecycleManager)`,
    `[KafkaRaftServer nodeId=${nodeId}] Kafka Server started (kafka.server.KafkaRaftServer)`,
    `[KafkaServer id=${nodeId}] started (kafka.server.KafkaServer)`,
  ]
    .map((line) => `[${time}] INFO ${line}\n`)
    .join('');
}
