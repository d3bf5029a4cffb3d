/** `kafka-delete-records`: Apache Kafka's DeleteRecordsCommand. */
import { byTopic, placeOf } from '../../client/partition-offsets.ts';
import { deleteRecords } from '../../admin/topic-changes.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { javaError, javaReason } from './java-errors.ts';
import { offsetsOfFile } from './partitions-file.ts';
import type { Tool } from './tool.ts';

export const KAFKA_DELETE_RECORDS: Tool = {
  async run({ client, options, out }) {
    const partitions = offsetsOfFile(options.value('offset-json-file') ?? '', 'Offset json file');
    await out.write('Executing records delete operation\n');
    const lines: string[] = [];
    for (const [topic, of] of byTopic(partitions))
      for (const { partition, offset } of of) {
        const place = placeOf({ topic, partition });
        try {
          const [done] = await deleteRecords(topic, [{ partition, offset }], client);
          const result =
            done === undefined ? `error: ${javaError(ErrorCode.LEADER_NOT_AVAILABLE)}` : `low_watermark: ${done.startOffset}`;
          lines.push(`partition: ${place}\t${result}\n`);
        } catch (error) {
          lines.push(`partition: ${place}\terror: ${javaReason(error)}\n`);
        }
      }
    await out.write(`Records delete operation completed:\n${lines.join('')}`);
    return 0;
  },
};
