/** The codec and level of the batches that the broker compresses for a topic. */
import { CODEC_NAMES, NO_COMPRESSION } from './codec.ts';

export interface TopicCompression {
  readonly compressionType: 'producer' | 'uncompressed' | 'gzip' | 'snappy' | 'lz4' | 'zstd';
  readonly compressionLevels: {
    readonly gzip: number;
    readonly lz4: number;
    readonly zstd: number;
  };
}

/** The codec in which the topic stores a batch that was sent with `sourceCodec`. */
export function resolveTargetCodec(
  { compressionType }: TopicCompression,
  sourceCodec: number,
): number {
  if (compressionType === 'producer') return sourceCodec;
  return compressionType === 'uncompressed' ? NO_COMPRESSION : CODEC_NAMES.indexOf(compressionType);
}

/**
 * The topic's compression level. Undefined if the topic sets no codec, or one without levels: then
 * the codec's default applies.
 */
export function compressionLevelOf({
  compressionType,
  compressionLevels,
}: TopicCompression): number | undefined {
  const hasLevels =
    compressionType === 'gzip' || compressionType === 'lz4' || compressionType === 'zstd';
  return hasLevels ? compressionLevels[compressionType] : undefined;
}
