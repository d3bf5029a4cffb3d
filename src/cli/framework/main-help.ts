/** `blumfeld --help`, which has to fit one screen. */
import { formatUserManualLocation } from '../manual.ts';

export const formatMainHelp =
  (): string => `A Kafka broker for development and tests. For the first day:

  blumfeld init             writes blumfeld.json: port, topics and settings
  blumfeld start            runs a broker, with a console for the browser
  blumfeld status           shows the addresses of a running broker or cluster
  blumfeld stop             stops it; --delete also removes its data
  blumfeld run              runs your tests with a temporary broker
  blumfeld produce          writes records, to any Kafka cluster
  blumfeld consume          prints records, of any Kafka cluster

Before production:
  blumfeld cluster          runs several brokers and their controllers
  blumfeld check            runs your tests, and lists what production lacks
  blumfeld prove            checks an application under production's failures

Work with any Kafka cluster:
  blumfeld copy             copies records to a local cluster, and masks them
  blumfeld topic            lists, creates, describes, clears or deletes topics
  blumfeld group            shows the lag of groups, and resets their offsets
  blumfeld config           shows and changes configs
  blumfeld schema           manages the schemas of a registry
  blumfeld schema-registry  runs a schema registry
  blumfeld console          shows the cluster in a browser
  blumfeld explain          finds out why a client makes no progress
  blumfeld profile          describes the cluster in a file, for --like
  blumfeld kafka-topics     and other tools of Apache Kafka, with their flags

Work on a data directory:
  blumfeld dump             prints a log, index, snapshot or checkpoint file
  blumfeld verify           reports damage
  blumfeld export-quorum    moves the metadata to new controllers

Example: blumfeld check --like prod.json --principal app -- npm test
More: blumfeld COMMAND --help, --version, --licenses, completion bash|zsh
${formatUserManualLocation()}`;
