/** Help texts of the commands. */

export const START_HELP = `  blumfeld start [server.properties] [options]   runs a broker until SIGTERM, SIGINT or SIGHUP
      --port N                  port of the first listener; 0 uses a free one
      --host HOST               address to listen on (default: all addresses of this machine)
      --data-dir DIR            data directory (default: ./data)
      --temporary               uses a temporary data directory, and deletes it at the end
      --stop-at-eof             also stops when standard input ends, and so with the program that started it
      --requests                records requests from startup on, instead of from the first call that returns them
      --topic NAME[:PARTITIONS] topic to create; may be repeated
      --override KEY=VALUE      setting of Apache Kafka; may be repeated
      --tls auto                enables TLS with a CA and certificates that the first start creates
      --user NAME[:PASSWORD]    user for SASL; without PASSWORD it is read from BLUMFELD_PASSWORD_NAME, with :@FILE from a file;
                                may be repeated
      --like kafka:2.8          behaves like this release of Apache Kafka, from 0.11 to 3.9, for clients that are too old for
                                Apache Kafka 4 (default: $BLUMFELD_LIKE)
      --like-production         uses Apache Kafka's defaults instead of those for development
      --log-level LEVEL         error, warn, info or debug (default: warn)
      --ready-file FILE         file that exists while the broker is ready, with its addresses
      --in-container            behaves like images of Apache Kafka: variables override the file, and the advertised address for
                                clients outside the container is localhost
      --published HOST[:PORT]   another advertised address for these clients
      --write-settings FILE     writes all settings to FILE instead of starting a broker
      --control PORT            port of the HTTP control interface (default: 9080, or the next free port)
      --no-control              disables the control interface
      --control-host NAME       additional host name for the control interface; may be repeated
      --schema-registry PORT    port of the broker's own schema registry; 0 uses a free one. With a URL, the console uses that
                                registry instead (default: $BLUMFELD_SCHEMA_REGISTRY)
      --schema-registry-ca FILE PEM file with the CA of the registry at this URL (default: $BLUMFELD_SCHEMA_REGISTRY_CA)
      --schema SUBJECT=FILE     registers the schema in this .avsc, .proto or .json file at the start; may be repeated. The
                                broker's own schema registry then has port 8081 by default
`;

export const CLUSTER_HELP = `  blumfeld cluster [options]    runs a controller and several brokers as separate processes
      --brokers N               number of brokers (default: 3)
      --port N                  port of the first broker; the others and the controller use the next ones (default: 9092)
      --host HOST               address that the brokers listen on (default: localhost)
      --data-dir DIR            data directory, with a folder for each node (default: ./cluster)
      --temporary, --stop-at-eof, --requests
                                as above
      --topic NAME[:PARTITIONS] topic to create; may be repeated
      --override KEY=VALUE, --like kafka:2.8, --like-production, --log-level LEVEL
                                as above, for all nodes; KAFKA_... variables have no effect
      --tls auto, --user NAME[:PASSWORD]
                                as above; one CA for all brokers
      --control PORT, --no-control, --control-host NAME, --schema-registry PORT, --schema-registry-ca FILE,
      --schema SUBJECT=FILE     as above, with one control interface and one schema registry for all brokers
`;

export const RUN_HELP = `  blumfeld run [options] -- COMMAND     runs a command together with a temporary broker
                                KAFKA_BOOTSTRAP_SERVERS contains the broker's address, and SCHEMA_REGISTRY_URL the URL of its
                                schema registry
      --env NAME                additional variable for the broker's address; may be repeated
      --topic NAME[:PARTITIONS], --schema SUBJECT=FILE, --override KEY=VALUE, --like kafka:2.8,
      --like-production, --tls auto, --user NAME[:PASSWORD]
                                as above; KAFKA_SECURITY_PROTOCOL, KAFKA_SSL_CA_LOCATION and KAFKA_SASL_USERNAME, _PASSWORD
                                and _MECHANISM contain the login for the command
      --control PORT            enables the control interface; 0 uses a free port. BLUMFELD_CONTROL and BLUMFELD_CONTROL_TOKEN
                                contain its URL and token
`;

export const PROVE_HELP = `  blumfeld prove [options] -- COMMAND   runs an application again and again, each time with one event of production, and
                                reports what was lost, doubled or wrong
      --input TOPIC=FILE        records for a service, as blumfeld consume --json prints them; may be repeated. Without it, COMMAND
                                has to end by itself, like tests
      --between COMMAND         runs before each run, for example to empty the application's database
      --only EVENT, --without EVENT
                                selects events; may be repeated
      --list                    lists the events
      --at SHARE                when the events strike: 0.1 is early, 0.9 late (default: 0.5)
      --promise exactly-once|at-least-once
                                whether records may be there twice (default: exactly-once if the application uses transactions)
      --ignore TOPIC.FIELD      a field that varies; may be repeated. Most are found by themselves
      --json                    prints one JSON value for each event, for programs
      --junit FILE              writes a JUnit report
      --accept FILE             known faults, from --json: the exit code is 1 only for new ones
      --keep DIR                keeps the output of the application in DIR
      --env NAME, --topic NAME[:PARTITIONS], --override KEY=VALUE, --like kafka:2.8, --like-production,
      --tls auto, --user NAME[:PASSWORD]
                                as for blumfeld run
`;

/** The flags that all commands for any Kafka cluster share. */
const CLIENT_HELP = `      --bootstrap-server HOST:PORT
                                comma-separated brokers (default: KAFKA_BOOTSTRAP_SERVERS, else localhost:9092)
      --command-config FILE     properties file of a Java client, for example with security.protocol
      --json                    prints one JSON value per line, for programs
`;

/** The flags of commands that use a schema registry. */
const REGISTRY_HELP = `      --schema-registry URL     schema registry, such as https://USER:PASSWORD@HOST:8081 (default: $BLUMFELD_SCHEMA_REGISTRY, else
                                the schemas in the Kafka cluster itself)
      --schema-registry-ca FILE PEM file with its CA (default: $BLUMFELD_SCHEMA_REGISTRY_CA)
`;

export const TOPIC_HELP = `  blumfeld topic list|create|describe|delete [NAME...]
                                manages topics of any Kafka cluster
      --partitions N, --replicas N, --config NAME=VALUE
                                create: for all new topics; NAME:PARTITIONS sets the partitions of one topic
      --if-not-exists, --if-exists
                                create, delete: ignores existing or missing topics
      --internal                list: includes internal topics
${CLIENT_HELP}`;

export const PRODUCE_HELP = `  blumfeld produce TOPIC [VALUE...]     writes records to a topic of any Kafka cluster: each line of standard input, or each VALUE
      --key KEY                 key for all records
      --key-separator TEXT      separator between key and value in each line
      --header NAME=VALUE       header for all records; may be repeated
      --partition N             partition for all records (default: chosen by key)
      --delimiter TEXT          separator between records (default: \\n); if empty, the whole input is one record
      --compression TYPE        none, gzip, snappy, lz4 or zstd (default: none)
      --acks all|1|0            acknowledgement to wait for: all in-sync replicas, the leader, or none (default: all)
      --value-schema SUBJECT, --key-schema SUBJECT
                                encodes JSON by the latest schema of this subject, or by the schema with this id (default: the
                                subjects TOPIC-value and TOPIC-key, if they exist)
      --message NAME            Protobuf message of the value (default: the first one of the schema)
      --raw                     writes bytes as they are, without schemas
${REGISTRY_HELP}${CLIENT_HELP.replace('prints one JSON value per line, for programs', 'reads the output of blumfeld consume --json')}`;

export const CONSUME_HELP = `  blumfeld consume TOPIC                prints the records of a topic in any Kafka cluster, from beginning to end
      --from POSITION           beginning, end, an offset, -10 (the last 10), 15m (15 minutes ago), 2026-01-31T12:00 (UTC)
      --follow                  continues with new records
      --max N                   stops after N records
      --partition N             only this partition; may be repeated
      --format FORMAT           format like that of kcat (default: '%s\\n'): %s or %v value, %k key, %t topic, %p partition, %o offset,
                                %T timestamp, %h headers, %S and %K lengths, %R length in four bytes
      --group NAME              joins this group, continues at its committed offsets, and runs until it is stopped
      --uncommitted             includes records of open and aborted transactions
      --raw                     prints bytes as they are. Otherwise, data with a schema is printed as JSON
${REGISTRY_HELP}${CLIENT_HELP}`;

export const COPY_HELP = `  blumfeld copy --from HOST:PORT --topic NAME
                                copies records from any Kafka cluster to a local one, to debug with real data
      --last N                  the last N records of each topic
      --since POSITION          instead: beginning, 15m (15 minutes ago), 2026-01-31T12:00 (UTC), or an offset
      --topic NAME[:0,2]        only these partitions; may be repeated, and 'orders-*' copies all topics that match
      --mask FIELD              replaces a field in all records: value.customer.email, key.id, header.authorization, or value or key
                                for all of it; may be repeated
      --mask-all-except FIELD   replaces everything in keys, values and headers, except this field; may be repeated
      --append                  also copies to topics that have records
      --from-command-config FILE
                                as --command-config, for the source
      --from-schema-registry URL, --from-schema-registry-ca FILE
                                schema registry of the source (default: the schemas in its Kafka cluster)
${REGISTRY_HELP}${CLIENT_HELP}`;

export const GROUP_HELP = `  blumfeld group list|describe|reset|delete [NAME...]
                                manages groups of any Kafka cluster: members, offsets and lag
      --to POSITION             reset: beginning, end, an offset, -10, 15m or 2026-01-31T12:00 (UTC)
      --topic NAME[:0,2]        reset: only this topic, or these partitions; may be repeated
      --dry-run                 reset: prints the new offsets and changes nothing
${CLIENT_HELP}`;

export const CONFIG_HELP = `  blumfeld config describe|set|unset topic|broker|group NAME [CONFIG[=VALUE]...]
                                manages configs of any Kafka cluster; broker all: the defaults of all brokers
      --all                     describe: includes configs with default values
${CLIENT_HELP}`;

export const SCHEMA_HELP = `  blumfeld schema list|show|register|check|delete|diff [SUBJECT] [VERSION|FILE]
                                manages the schemas of any schema registry; list SUBJECT prints its versions, and show ID a schema
      --type TYPE               register, check, diff: avro, protobuf or json (default: by the ending of FILE)
      --reference NAME=SUBJECT[:VERSION]
                                register, check: a schema to which FILE refers as NAME; may be repeated
      --deleted                 list: includes what is deleted, but not permanently
      --permanent               delete: makes it impossible to restore the schema, or to read its records
${REGISTRY_HELP}${CLIENT_HELP}`;

export const SCHEMA_REGISTRY_HELP = `  blumfeld schema-registry [options]    runs a schema registry for any Kafka cluster until SIGTERM, SIGINT or SIGHUP
      --port N                  port of the registry; 0 uses a free one (default: 8081)
      --host HOST               address to listen on (default: all addresses of this machine)
      --topic NAME              topic that stores the schemas (default: _schemas)
      --ready-file FILE         file that exists while the registry is ready, with its address
${CLIENT_HELP.replace(/ {6}--json.*\n/, '')}`;

export const CONSOLE_HELP = `  blumfeld console [options]    shows any Kafka cluster in a browser
      --allow-changes           lets the console change the cluster. Without this flag, it only reads
      --consumer-byte-rate N    bytes a second that searches read from a cluster (default: 10485760)
      --clusters FILE           shows several clusters, with a section such as [production] for each one in this file
      --control PORT            port of the console; 0 uses a free one (default: 9080, or the next free port)
      --host HOST               address to listen on (default: localhost). With any other one, every request needs the token
      --control-host NAME       additional host name for the console; may be repeated
      --ready-file FILE         file that exists while the console is ready, with its address
${REGISTRY_HELP}${CLIENT_HELP.replace(/ {6}--json.*\n/, '')}`;

export const DUMP_HELP = `  blumfeld dump FILE [--json]   prints a log, index, snapshot or checkpoint file
`;

export const VERIFY_HELP = `  blumfeld verify DIR [--json]  reports damage in a data directory, without changing anything
`;

export const EXPORT_QUORUM_HELP = `  blumfeld export-quorum DIR [options]
                                moves the metadata of a stopped broker or cluster to controllers of Apache Kafka, or back
      --controllers ID@HOST:PORT,...
                                the new controllers, with unused ids
      --to FOLDER               folder for their data directories
      --alone BROKER_DIR        instead: makes this broker its own controller again, with the metadata in DIR
      --controller-listener NAME
                                listener name of the controllers (default: CONTROLLER)
`;

export const EXPLAIN_HELP = `  blumfeld explain group|topic|transaction NAME
                                explains why a consumer gets nothing, a group keeps rebalancing or a transaction stays open,
                                in any Kafka cluster
      --bootstrap-server ADDRESS, --command-config FILE
                                as for the commands above (default: $KAFKA_BOOTSTRAP_SERVERS, or localhost:9092)
      --control URL             URL of the control interface of the same cluster, from the ready line: adds causes
                                that only a Blumfeld broker can find (default: $BLUMFELD_CONTROL)
      --json                    prints a list of causes, for programs
`;

export const SETTINGS_HELP = `
Settings come from environment variables (KAFKA_LOG_RETENTION_MS, KAFKA_CFG_..., KAFKA_CREATE_TOPICS), then the
properties file, then the options; later ones override earlier ones.
`;

/** The help of all commands with flags, in the order of the output. */
export const ALL_HELP = [
  START_HELP,
  CLUSTER_HELP,
  RUN_HELP,
  PROVE_HELP,
  TOPIC_HELP,
  PRODUCE_HELP,
  CONSUME_HELP,
  COPY_HELP,
  GROUP_HELP,
  CONFIG_HELP,
  SCHEMA_HELP,
  SCHEMA_REGISTRY_HELP,
  CONSOLE_HELP,
  DUMP_HELP,
  VERIFY_HELP,
  EXPORT_QUORUM_HELP,
  EXPLAIN_HELP,
];

/** Returns a help text without its flags. */
const briefly = (help: string): string => help.slice(0, help.indexOf('\n      --') + 1);

export const HELP = `blumfeld: a broker with the protocol and the file formats of Apache Kafka

${START_HELP}${CLUSTER_HELP}${RUN_HELP}${briefly(PROVE_HELP)}${[TOPIC_HELP, PRODUCE_HELP, CONSUME_HELP, COPY_HELP, GROUP_HELP, CONFIG_HELP, SCHEMA_HELP, SCHEMA_REGISTRY_HELP, CONSOLE_HELP].map(briefly).join('')}${DUMP_HELP}${VERIFY_HELP}${briefly(EXPORT_QUORUM_HELP)}${briefly(EXPLAIN_HELP)}  blumfeld kafka-topics, kafka-console-consumer and so on
                                tools of Apache Kafka, with their flags
  blumfeld completion bash|zsh  prints a script for shell completion
  blumfeld --licenses           prints the licences of Blumfeld and of the software that it contains
  blumfeld --version
  blumfeld COMMAND --help
${SETTINGS_HELP}`;
