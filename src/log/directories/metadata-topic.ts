/** Directory, topic id and bootstrap file of the metadata log. */
import { CLUSTER_METADATA_TOPIC } from '../../wire/topic-name.ts';

export const METADATA_DIRECTORY = `${CLUSTER_METADATA_TOPIC}-0`;
/** This topic id is the same in every cluster. */
export const METADATA_TOPIC_ID = 'AAAAAAAAAAAAAAAAAAAAAQ';

/** kafka-storage before 4.4 writes the bootstrap records to this file. */
export const LEGACY_BOOTSTRAP_FILE = 'bootstrap.checkpoint';
