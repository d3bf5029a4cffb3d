/** The rules of Apache Kafka's JaasContext, and of Java's reader of JAAS files. */
import type { SetUp } from '../set-up.ts';
import {
  apache,
  type Draft,
  forListener,
  JAAS_FILE,
  JAAS_OPTION,
  PLAIN_MODULE,
  plain,
  plainUsers,
  SCRAM_MODULE,
  scram256,
  startsAnyway,
  toScramOption,
} from './builders.ts';

const SASL = 'SASL_PLAINTEXT';
const PLAIN_ONLY = { 'sasl.enabled.mechanisms': 'PLAIN' };
const APP_AND_BOB = [plain('app'), plain('bob')];

const withFile = (text: string, options = JAAS_OPTION): Draft => ({
  listeners: { CLIENT: SASL },
  settings: PLAIN_ONLY,
  variables: { KAFKA_OPTS: options },
  files: { [JAAS_FILE]: text },
  logins: APP_AND_BOB,
});

const withInline = (text: string): Draft => ({
  listeners: { CLIENT: SASL },
  settings: { ...PLAIN_ONLY, 'listener.name.client.plain.sasl.jaas.config': text },
  logins: APP_AND_BOB,
});

export const JAAS_SET_UPS: readonly SetUp[] = [
  apache('system properties in a JAAS file', {
    ...withFile(
      `KafkaServer { ${PLAIN_MODULE} user_app="\${app.password}" user_bob="\${b}-\${c}" user_eve="a\${/}b"; };`,
      `${JAAS_OPTION} -Dapp.password=app-secret -Db=bob -Dc=secret`,
    ),
    listeners: { CLIENT: SASL, INLINE: SASL },
    settings: { ...PLAIN_ONLY, 'listener.name.inline.plain.sasl.jaas.config': `${PLAIN_MODULE} user_app="\${app.password}";` },
    logins: [...APP_AND_BOB, plain('app', `\${app.password}`), plain('eve', 'a/b')],
  }),

  apache('properties that Java always defines, and a missing EXTRA_ARGS_FILE', {
    ...withFile(`KafkaServer { ${PLAIN_MODULE} user_app="a\${file.separator}b\${path.separator}c" cache="\${user.home}"
      others="\${user.name} \${user.dir} \${java.home} \${java.io.tmpdir} \${java.version} \${os.name} \${os.arch}"; };`),
    variables: { KAFKA_OPTS: JAAS_OPTION, EXTRA_ARGS_FILE: '/missing' },
    logins: [plain('app', 'a/b:c')],
  }),

  apache("a JAAS file beside a leftover variable of Bitnami's image", {
    ...withFile(`KafkaServer { ${plainUsers('app')} ${SCRAM_MODULE}; };`),
    settings: { 'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256' },
    variables: { KAFKA_OPTS: JAAS_OPTION, KAFKA_CFG_PROCESS_ROLES: 'broker,controller' },
    logins: [plain('app'), plain('user', 'bitnami'), scram256('user', 'bitnami')],
  }),

  apache('an unknown system property in a JAAS file', {
    ...withFile(`KafkaServer { ${PLAIN_MODULE} user_app="\${APP_PASSWORD}"; };`),
    variables: { KAFKA_OPTS: JAAS_OPTION, APP_PASSWORD: 'app-secret' },
  }),

  apache('sections and inline modules for each listener', {
    ...withFile(`
      KafkaServer { ${plainUsers('app')} };
      own.KafkaServer { ${plainUsers('bob')} };
      UPPER.KafkaServer { ${plainUsers('bob')} };
      inline.KafkaServer { ${plainUsers('bob')} };
      KafkaClient { ${plainUsers('eve')} };`),
    listeners: { CLIENT: SASL, OWN: SASL, UPPER: SASL, INLINE: SASL, UNPREFIXED: SASL },
    settings: {
      ...PLAIN_ONLY,
      'sasl.jaas.config': plainUsers('eve'),
      'listener.name.inline.plain.sasl.jaas.config': plainUsers('eve'),
      'listener.name.unprefixed.sasl.jaas.config': plainUsers('eve'),
    },
    logins: [...APP_AND_BOB, plain('eve')],
  }),

  apache('several modules in a section', {
    ...withFile(`
      KafkaServer { ${plainUsers('app')} ${PLAIN_MODULE} user_app="second" user_bob="bob-secret"; };
      mixed.KafkaServer { ${SCRAM_MODULE} user_bob="bob-secret"; ${plainUsers('app')} };
      twice.KafkaServer { ${PLAIN_MODULE} user_app="second" user_app="app-secret"; };
      own.KafkaServer { ${PLAIN_MODULE} username="bob" password="bob-secret" user_app="app-secret"; };`),
    listeners: { CLIENT: SASL, MIXED: SASL, TWICE: SASL, OWN: SASL },
    logins: [...APP_AND_BOB, plain('app', 'second')],
  }),

  apache('comments, quotes and escapes in a JAAS file', {
    ...withFile(
      String.raw`// user_eve="eve-secret"
      KafkaServer {
        org.apache.kafka.common.security.plain.PlainLoginModule SUFFICIENT
        /* user_eve="eve-secret" */
        user_app = app-secret // user_eve="eve-secret"
        user_bob="bob-secret"
        "user_a@b"="a//b/*c"
        user_quote="a\"b\\c\101"
        user_accent="é";
      };`,
      `-Xss1m -Djava.security.auth.login.config=/missing -Djava.security.auth.login.config=${JAAS_FILE}`,
    ),
    logins: [...APP_AND_BOB, plain('eve'), plain('a@b', 'a//b/*c'), plain('quote', 'a"b\\cA'), plain('accent', 'é')],
  }),

  apache(
    'a JAAS file as a URL',
    withFile(`KafkaServer { ${plainUsers('app')} };`, `-Djava.security.auth.login.config=file:${JAAS_FILE}`),
  ),

  apache(
    'a JAAS file after two equals signs',
    withFile(`KafkaServer { ${plainUsers('app')} };`, `-Djava.security.auth.login.config==${JAAS_FILE}`),
  ),

  apache('a missing JAAS file that no listener needs', {
    ...withInline(plainUsers('app')),
    variables: { KAFKA_OPTS: JAAS_OPTION },
  }),

  apache('a section with the module of another mechanism', {
    ...withFile(`KafkaServer { ${SCRAM_MODULE} user_app="app-secret"; };\nown.KafkaServer { ${plainUsers('bob')} };`),
    listeners: { CLIENT: SASL, OWN: SASL },
  }),

  apache('SCRAM users in a JAAS file', {
    ...withFile(`KafkaServer { ${SCRAM_MODULE} user_app="app-secret"; };`),
    settings: { 'sasl.enabled.mechanisms': 'SCRAM-SHA-256' },
    logins: [scram256('app')],
    differences: [{ question: 'SCRAM-SHA-256 app/app-secret', mode: 'image', reason: 'a JAAS file may name users of SCRAM' }],
  }),

  // The image cannot store users. This stands for a user that kafka-configs adds to the running broker.
  apache('a JAAS file hides no stored password', {
    ...withFile(`KafkaServer { ${SCRAM_MODULE} user_app="in-the-file"; };`),
    settings: { 'sasl.enabled.mechanisms': 'SCRAM-SHA-256' },
    variables: { KAFKA_OPTS: JAAS_OPTION, STORAGE_FORMAT_ARGS: `--add-scram ${toScramOption(scram256('app'))}` },
    script: { scramUsers: [toScramOption(scram256('app'))] },
    logins: [scram256('app'), scram256('app', 'in-the-file')],
  }),

  apache('a JAAS file without a section for the server', withFile(`KafkaClient { ${plainUsers('app')} };`)),
  apache('a section twice', withFile(`KafkaServer { ${plainUsers('app')} };\nKafkaServer { ${plainUsers('bob')} };`)),
  apache('a section without its last semicolon', withFile(`KafkaServer { ${plainUsers('app')} }`)),
  apache('a value in single quotes', {
    ...withFile(`KafkaServer { ${PLAIN_MODULE} user_app='app-secret'; };`),
    differences: [startsAnyway('both kinds of quotes are read')],
  }),
  apache('two inline modules', withInline(`${plainUsers('app')} ${plainUsers('bob')}`)),
  apache('an inline module without a semicolon', withInline(`${PLAIN_MODULE} user_app="app-secret"`)),

  apache('a forbidden login module', {
    ...withFile(`KafkaServer { ${plainUsers('app')} com.sun.security.auth.module.JndiLoginModule optional; };`),
    differences: [startsAnyway('no login module is loaded')],
  }),

  apache('SCRAM without a login module', {
    listeners: { CLIENT: SASL },
    settings: forListener('client', { 'sasl.enabled.mechanisms': 'SCRAM-SHA-256' }),
    logins: [scram256('app')],
    differences: [startsAnyway('the users of SCRAM are in the metadata')],
  }),
];
