/** Reports the latencies of records in the format of Apache Kafka's performance tests. */

export interface LatencyStats {
  readonly startMs: number;
  recordLatency(latencyMs: number, bytes: number): void;
  /**
   * Formats the short line that the tool prints after each reporting interval, without percentiles.
   */
  formatWindowReport(): string;
  formatTotalReport(label: string): string;
}

const MEGABYTE = 1024 * 1024;

export function createLatencyStats(now: () => number): LatencyStats {
  const startMs = now();
  const latenciesMs: number[] = [];
  let totalBytes = 0;
  let latencySumMs = 0;

  const computeRates = () => {
    const seconds = Math.max(1, now() - startMs) / 1000;
    return {
      recordsPerSecond: latenciesMs.length / seconds,
      megabytesPerSecond: totalBytes / seconds / MEGABYTE,
    };
  };
  const computeAverageMs = (): number =>
    latenciesMs.length === 0 ? 0 : latencySumMs / latenciesMs.length;
  const computeMaxMs = (): number =>
    latenciesMs.reduce((maxMs, latencyMs) => Math.max(maxMs, latencyMs), 0);

  return {
    startMs,
    recordLatency(latencyMs, sizeBytes) {
      const flooredMs = Math.floor(latencyMs);
      latenciesMs.push(flooredMs);
      latencySumMs += flooredMs;
      totalBytes += sizeBytes;
    },

    formatWindowReport() {
      const { recordsPerSecond, megabytesPerSecond } = computeRates();
      const fields = [
        `${latenciesMs.length} records sent`,
        `${recordsPerSecond.toFixed(1)} records/sec (${megabytesPerSecond.toFixed(2)} MB/sec)`,
        `${computeAverageMs().toFixed(1)} ms avg latency`,
        `${computeMaxMs().toFixed(1)} ms max latency`,
      ];
      return `${fields.join(', ')}.\n`;
    },

    formatTotalReport(label) {
      const { recordsPerSecond, megabytesPerSecond } = computeRates();
      const sortedLatenciesMs = latenciesMs.toSorted((a, b) => a - b);
      const percentileTexts = [50, 95, 99, 99.9].map((percentile) => {
        const index = Math.floor((percentile / 100) * sortedLatenciesMs.length);
        return `${sortedLatenciesMs[index] ?? 0} ms ${percentile}th`;
      });

      const fields = [
        `${latenciesMs.length}${label} records sent`,
        `${recordsPerSecond.toFixed(6)} records/sec (${megabytesPerSecond.toFixed(2)} MB/sec)`,
        `${computeAverageMs().toFixed(2)} ms avg latency`,
        `${computeMaxMs().toFixed(2)} ms max latency`,
        ...percentileTexts,
      ];
      return `${fields.join(', ')}.\n`;
    },
  };
}
