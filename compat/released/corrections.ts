/** The wrong results of the last release that have been corrected. No other difference is accepted. */
export interface Correction {
  /** The first cell of its row under "When you update" in CHANGELOG.md. */
  readonly ifYou: string;
  /** What the release did, and why that was wrong. */
  readonly wrongResult: string;
  /** The released tests that expect the wrong result, as a suite prints them: `FILE: TITLE`. */
  readonly tests: readonly string[];
}

export const CORRECTIONS: readonly Correction[] = [
  {
    ifYou: 'rely on the password `bitnami` without listeners from `KAFKA_CFG_` variables, or with a properties file',
    wrongResult: 'A guess about the image added a login with a public password. Apache Kafka refuses it.',
    tests: [],
  },
  {
    ifYou: 'set the roles or ZooKeeper without `CFG_`, beside a few `KAFKA_CFG_` variables',
    wrongResult:
      "One leftover variable made the set-up Bitnami's, and could lift a demand for certificates. Apache's image ignores it.",
    tests: [],
  },
  {
    ifYou: 'use `--user` with an empty `KAFKA_AUTHORIZER_CLASS_NAME`',
    wrongResult: 'The empty variable turned the ACLs off in silence. 1.4.0 applied them.',
    tests: [],
  },
  {
    ifYou: 'set `ssl.client.auth` beside `--user` or `--tls auto`',
    wrongResult: 'The flag dropped the demand for certificates. 1.4.0 kept it.',
    tests: [],
  },
  {
    ifYou: "use a container's registry, console or metrics from another machine",
    wrongResult: 'These ports admitted clients that every Kafka listener refused.',
    tests: [],
  },
  {
    ifYou: 'set `SCHEMA_REGISTRY_AUTHENTICATION_METHOD` or `SCHEMA_REGISTRY_SSL_CLIENT_AUTH` on the broker',
    wrongResult: 'The registry took any password, without a warning.',
    tests: [],
  },
  {
    ifYou: 'look for "no authentication" in the ready line of a broker that demands certificates',
    wrongResult: 'The ready line denied a demand that the broker made.',
    tests: [],
  },
  {
    ifYou: "restrict a separate registry's clients with variables",
    wrongResult: "These variables were ignored, or admitted everyone. Confluent's rest-utils applies or refuses them.",
    tests: [],
  },
  {
    ifYou: "give `blumfeld console` or a broker's console a registry's address with a login",
    wrongResult: 'The console showed the subjects of a secured registry to everyone.',
    tests: [],
  },
  {
    ifYou: "give a registry's container Bitnami's variables of a node, or a `server.properties`",
    wrongResult: 'A Bitnami broker that shared its variables with a registry started as a registry.',
    tests: [],
  },
  {
    ifYou:
      'set `max.connections` or `max.connection.creation.rate` for one listener, or lower `max.connections` on a running broker',
    wrongResult: "A listener's limit had no effect, and a lowered total closed nothing. Apache Kafka applies both.",
    tests: [],
  },
  {
    ifYou: 'set a dynamic broker config to a placeholder such as `${file:…}`',
    wrongResult: "The placeholder's text became the value. Apache Kafka resolves it.",
    tests: [],
  },
  {
    ifYou: 'renew a certificate by overwriting its store',
    wrongResult: 'Any change of any config read the file. Apache Kafka reads it only when a config of that broker is set.',
    tests: [],
  },
  {
    ifYou: 'have stored a dynamic `sasl.enabled.mechanisms`, or a dynamic login between brokers',
    wrongResult: 'The value was stored and described, but never applied. Apache Kafka applies it at its next start.',
    tests: [],
  },
  {
    ifYou: 'compare the whole error for a port in use',
    wrongResult: 'The error did not say how to choose another port.',
    tests: ['test/cli/start.test.ts: blumfeld start reports a port in use, and leaves the data unchanged'],
  },
  {
    ifYou: 'expect exit code 125 from a script that tries several ports with `nc -z`, under `--testcontainers`',
    wrongResult: 'The command was refused. In Docker, it succeeds if one of the ports is open.',
    tests: [
      'test/cli/testcontainers.test.ts: --testcontainers without an engine runs no other command, and writes nothing outside the folder of the container',
    ],
  },
  {
    ifYou: 'call `kafka-acls --remove` without `--force` in a script',
    wrongResult: "The tool exited with 0, and the ACL stayed. Apache Kafka's exits with 1.",
    tests: [],
  },
  {
    ifYou:
      "give one of Kafka's tools an argument that it ignored, such as a second `--entity-name`, a misspelt state, or options that contradict each other",
    wrongResult: "The tool exited with 0 without doing what was asked. Apache Kafka's exits with 1.",
    tests: [],
  },
  {
    ifYou: 'add `--producer --idempotent` with a prefixed pattern in `kafka-acls`',
    wrongResult: "The ACL for the cluster was missing. Apache Kafka's tool adds it.",
    tests: [],
  },
  {
    ifYou: 'send `schemaTagsToAdd`, `schemaTagsToRemove`, `propagateSchemaTags`, `findTags` or `format=logical` to the registry',
    wrongResult: "The registry answered 200 and did nothing. Confluent's applies them.",
    tests: [],
  },
  {
    ifYou: 'join copies that were masked with the same `BLUMFELD_MASK_KEY`',
    wrongResult: 'These values stayed readable, against the manual.',
    tests: [],
  },
  {
    ifYou:
      'use `check --test-name` with a pattern that also fits a longer name of the run, such as `orders-17-retry` beside `orders-17`',
    wrongResult: 'The check passed although production lacked the topic, on which the application fails with Apache Kafka.',
    tests: [
      'test/cli/check-test-names.test.ts: blumfeld check --test-name says that a name is not checked if a pattern has dropped a word of it',
    ],
  },
  {
    ifYou: 'compare the `--test-only` flag that `check` suggests',
    wrongResult: 'The suggestion for a group also hid a lost right on a topic, which Apache Kafka enforces.',
    tests: ['test/cli/check-strict.test.ts: blumfeld check --strict passes after one paste, and then fails for a lost right'],
  },
  {
    ifYou: 'let your tests do what a DENY forbids the application, under `check` without `--strict`',
    wrongResult: 'The check passed although Apache Kafka refuses the operation, even if the application does it.',
    tests: [],
  },
  {
    ifYou: 'prove a service whose results or dead letters do not show their input record',
    wrongResult: 'A dead letter excused the loss of any record, so a service that lost one survived.',
    tests: [],
  },
];
