package org.apache.kafka.common.utils;

/** The file connectors of 4.3 ask this class for their version, and Apache Kafka 4.4 has it in another package. */
public final class AppInfoParser {
  public static String getVersion() {
    return org.apache.kafka.common.utils.internals.AppInfoParser.getVersion();
  }
}
