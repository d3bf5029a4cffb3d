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
    ifYou: 'expect a single node without a login for other brokers to exit',
    wrongResult: 'A node that calls nobody demanded a login, although Apache Kafka starts with the same set-up.',
    tests: [],
  },
  {
    ifYou: "set `ssl.client.auth` without a prefix for a listener with SASL_SSL, as Bitnami's default does",
    wrongResult: 'The listener refused clients with only a password, which Apache Kafka admits.',
    tests: [],
  },
  {
    ifYou: "removed a custom OAUTHBEARER handler on an earlier release's advice",
    wrongResult: 'The advice led to a listener that accepts unsigned tokens.',
    tests: [],
  },
  {
    ifYou: "use Bitnami's `KAFKA_CFG_` names with SASL, and leave out a password",
    wrongResult: "The broker did not start, or refused the image's default login.",
    tests: [],
  },
  {
    ifYou: 'run a cluster with those names, but without logins for its nodes',
    wrongResult: "The nodes used a client's login, which the controller's listener then had to admit.",
    tests: [],
  },
  {
    ifYou:
      "log in as `KAFKA_INTER_BROKER_USER` or `KAFKA_CONTROLLER_USER` on a listener of clients, or as a client on the controller's",
    wrongResult: 'Each login worked on each listener, although the image refuses it there.',
    tests: [],
  },
  {
    ifYou: "set a security setting both with and without `CFG_` in a set-up for Bitnami's image",
    wrongResult: "A variable that Bitnami's image ignores replaced the one that it reads.",
    tests: [],
  },
  {
    ifYou: 'list no suite of TLS 1.3 in `ssl.cipher.suites`',
    wrongResult: 'The listener admitted clients with cipher suites that the setting excludes.',
    tests: [],
  },
  {
    ifYou:
      "have a setting in Bitnami's `KAFKA_EXTRA_FLAGS` or `KAFKA_CFG_SASL_ENABLED_MECHANISMS_FILE`, or a further `name=value` line in a variable",
    wrongResult: 'The setting was ignored, even if it excluded clients.',
    tests: [],
  },
  {
    ifYou: 'have a config provider named `env` in variables',
    wrongResult: "The provider's class was dropped, so the text of a reference was the password.",
    tests: [],
  },
  {
    ifYou: 'set `KAFKA_BROKER_USER` beside `KAFKA_CLIENT_USERS`',
    wrongResult: 'The users that the image replaces could log in.',
    tests: [],
  },
  {
    ifYou: "mount Bitnami's `kafka_jaas.conf`",
    wrongResult: "The file was ignored, and the variables' users logged in.",
    tests: [],
  },
  {
    ifYou: "set `KAFKA_TLS_NAME_CLIENT_AUTH`, or Bitnami's `KAFKA_TLS_CLIENT_AUTH` beside a key store of your own",
    wrongResult: 'The listener served clients without a certificate.',
    tests: [],
  },
  {
    ifYou: `have \`\${NAME}\` in a JAAS file`,
    wrongResult: 'The placeholder was the password.',
    tests: [],
  },
  {
    ifYou: 'name a JAAS file in `EXTRA_ARGS`, `JAVA_TOOL_OPTIONS` or another variable with options of Java',
    wrongResult: 'The file was ignored, although Java reads it.',
    tests: [],
  },
  {
    ifYou: 'have several `PlainLoginModule`s in one section',
    wrongResult: 'Only the users of the first module could log in.',
    tests: [],
  },
  {
    ifYou: 'have a backslash or a non-ASCII character in a variable, such as a password or a mapping rule',
    wrongResult: 'The variable had another value than in the images, and so gave another password or principal.',
    tests: [],
  },
  {
    ifYou: 'have several lines in `KAFKA_SUPER_USERS` or the mapping rules',
    wrongResult: 'The further lines granted rights that Apache Kafka does not grant.',
    tests: [],
  },
  {
    ifYou: 'set a variable to nothing, such as `KAFKA_SUPER_USERS`, `KAFKA_AUTHORIZER_CLASS_NAME` or the mapping rules',
    wrongResult: 'The empty value was dropped, although Apache Kafka gives it a meaning.',
    tests: [],
  },
  {
    ifYou:
      'set both `KAFKA_SSL_KEYSTORE_FILENAME` and `KAFKA_SSL_KEYSTORE_LOCATION`, or such a pair for a password or the trust store',
    wrongResult: 'The broker used another store than the images, and so could trust another CA.',
    tests: [],
  },
  {
    ifYou: "have stored a SCRAM password for a user of `--user`, of a JAAS setting or of Bitnami's variables",
    wrongResult: 'A password that Apache Kafka ignores hid the stored one.',
    tests: [],
  },
  {
    ifYou: "rely on an extension, or on another image's variables, under `--testcontainers`",
    wrongResult: 'Tests passed with clients and settings that the real image refuses or ignores.',
    tests: [],
  },
  {
    ifYou: 'write `headers.separator` or `--payload-delimiter` with a character such as `\\|` or `.`',
    wrongResult: "The tools split at other places than Apache Kafka's.",
    tests: [],
  },
  {
    ifYou: 'print null keys or values with a deserializer for numbers',
    wrongResult: "The tool printed other text than Apache Kafka's.",
    tests: [],
  },
  {
    ifYou: 'print raw bytes with `BytesDeserializer`, `ByteBufferDeserializer` or `StringDeserializer`',
    wrongResult: "The tool printed other text than Apache Kafka's.",
    tests: [],
  },
  {
    ifYou: 'run `check` with `--test-only TOPIC:CREATE` for a topic that production lacks',
    wrongResult: 'The check passed, although nobody would have created the topic in production.',
    tests: [],
  },
  {
    ifYou: 'have pasted a `--test-only` pattern of only `?` for a group or a transactional id',
    wrongResult: 'With the suggested pattern, the check passed although production lacked a topic of the same length.',
    tests: [],
  },
  {
    ifYou: "set `BLUMFELD_PUBLISHED`, and have clients outside the container's networks",
    wrongResult: "Clients on other machines got the container's own address, and timed out.",
    tests: [],
  },
  {
    ifYou: "route clients with public addresses to a container's private address, without `BLUMFELD_PUBLISHED`",
    wrongResult: 'A client on the host of Docker Desktop may have such an address, and got one that it cannot reach.',
    tests: [],
  },
  {
    ifYou: 'use a port on macOS or Windows that another program has on an overlapping address',
    wrongResult: 'Blumfeld took the new clients of the other program without a word.',
    tests: [],
  },
  {
    ifYou: 'rely on an answer of `--testcontainers` that Docker does not give',
    wrongResult: 'Tests passed with requests that Docker refuses or answers differently.',
    tests: [],
  },
  {
    ifYou: 'run `prove` on a service with `--input`',
    wrongResult: 'A service survived rough weather although it stops or loses records when two of its faults meet.',
    tests: [],
  },
  {
    ifYou: 'prove an application that crashes without any event, and whose number of results varies',
    wrongResult: 'The records that the crashes had lost were taken for variation, and the proof passed.',
    tests: [],
  },
  {
    ifYou: 'accept the lost records of a producer that hangs, with `prove --accept`',
    wrongResult: 'Records that the producer had not sent yet were reported as lost.',
    tests: [],
  },
  {
    ifYou: 'prove an at-least-once application whose stall, wrong value or wrong order does not repeat',
    wrongResult: 'The proof blamed the event for a failure that it had not confirmed.',
    tests: [],
  },
  // The last release has made these corrections, but its changelog lacks their rows.
  {
    ifYou: 'run `check --strict` with a test that expects a topic to refuse a record',
    wrongResult: 'The check passed, although production refuses a record.',
    tests: [],
  },
  {
    ifYou: 'run `check --strict` with a profile that has ACLs, but without `--principal` or a login',
    wrongResult: 'The check passed, although it had compared no right.',
    tests: [],
  },
  {
    ifYou: "run `check --strict` with tests that use none of the profile's topics",
    wrongResult: 'The check passed, although it had compared no topic.',
    tests: [],
  },
];
