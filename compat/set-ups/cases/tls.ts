/** The rules of Apache Kafka's SslFactory and DefaultSslEngineFactory. */
import type { SetUp } from '../set-up.ts';
import {
  apache,
  AUTHORIZER,
  confluent,
  type Draft,
  forListener,
  KEY_STORE,
  SECRETS,
  STORE_FILES,
  STORE_PASSWORD,
  STORE_SETTINGS,
  startsAnyway,
  TOKEN_SECRET,
  TRUST_STORE,
  REFUSES_USELESS_LISTENER,
} from './builders.ts';

const REQUIRED = { 'ssl.client.auth': 'required' };
const PEM_TYPES = { 'ssl.keystore.type': 'PEM', 'ssl.truststore.type': 'PEM' };
const PEM_TEXTS = {
  ...PEM_TYPES,
  'ssl.keystore.key': '{{broker.key spaced}}',
  'ssl.keystore.certificate.chain': '{{broker.pem spaced}}',
  'ssl.truststore.certificates': '{{ca.pem spaced}}',
};
const PEM_FILES = {
  [`${SECRETS}/key.pem`]: '{{broker.key}}{{broker.pem}}',
  [`${SECRETS}/trust.pem`]: '{{foreign-ca.pem}}{{ca.pem}}',
};
const PEM_LOCATIONS = {
  ...PEM_TYPES,
  'ssl.keystore.location': `${SECRETS}/key.pem`,
  'ssl.truststore.location': `${SECRETS}/trust.pem`,
};

const ONLY_FOR_JAVA = ['subject-of-ca', 'of-namesake-ca', 'of-expired-ca', 'sha-1'];
const AES_128 = { version: 'TLSv1.2', cipher: 'ECDHE-ECDSA-AES128-GCM-SHA256' } as const;
const AES_256 = { version: 'TLSv1.2', cipher: 'ECDHE-ECDSA-AES256-GCM-SHA384' } as const;

const withSettings = (settings: Draft['settings']): Draft => ({
  listeners: { CLIENT: 'SSL' },
  settings: { ...REQUIRED, ...settings },
  files: { ...STORE_FILES, ...PEM_FILES },
});

const trusting = (listener: string) => ({ [`listener.name.${listener}.ssl.truststore.location`]: `${SECRETS}/${listener}.jks` });

export const TLS_SET_UPS: readonly SetUp[] = [
  apache('client authentication and principals for each listener', {
    listeners: { CLIENT: 'SSL', OPEN: 'SSL', OPTIONAL: 'SSL', MAPPED: 'SSL', UNMATCHED: 'SSL' },
    settings: {
      ...STORE_SETTINGS,
      ...REQUIRED,
      ...AUTHORIZER,
      ...TOKEN_SECRET,
      'super.users': 'User:ANONYMOUS;User:SHOP',
      'listener.name.open.ssl.client.auth': 'none',
      'listener.name.optional.ssl.client.auth': 'requested',
      'listener.name.mapped.ssl.principal.mapping.rules': 'RULE:^CN=nobody$/x/, RULE:^.*OU=(.*?),.*$/$1/U',
      'listener.name.unmatched.ssl.principal.mapping.rules': 'RULE:^CN=nobody$/x/',
    },
    files: STORE_FILES,
    asksForPrincipal: true,
  }),

  apache('stores of each type', {
    listeners: {
      PKCS: 'SSL',
      MISNAMED: 'SSL',
      PEMFILE: 'SSL',
      PEMTEXT: 'SSL',
      UNCHECKED: 'SSL',
      UNTRUSTING: 'SSL',
      KEYASTRUST: 'SSL',
    },
    settings: {
      ...REQUIRED,
      ...forListener('pkcs', { ...STORE_SETTINGS, 'ssl.keystore.type': 'PKCS12', 'ssl.keystore.location': `${SECRETS}/key.p12` }),
      ...forListener('misnamed', {
        ...STORE_SETTINGS,
        'ssl.truststore.type': 'pkcs12',
        'ssl.keystore.location': `${SECRETS}/key.p12`,
      }),
      ...forListener('pemfile', PEM_LOCATIONS),
      ...forListener('pemtext', PEM_TEXTS),
      ...forListener('unchecked', { ...STORE_SETTINGS, 'ssl.truststore.password': undefined }),
      ...forListener('untrusting', {
        ...STORE_SETTINGS,
        'ssl.truststore.location': undefined,
        'ssl.truststore.password': undefined,
      }),
      ...forListener('keyastrust', { ...STORE_SETTINGS, 'ssl.truststore.location': `${SECRETS}/key.jks` }),
    },
    files: {
      ...STORE_FILES,
      ...PEM_FILES,
      [`${SECRETS}/key.p12`]: { type: 'PKCS12', keyOf: 'other-host', password: STORE_PASSWORD },
    },
    tlsClients: [{ certificate: 'broker' }],
  }),

  apache('a PKCS12 store whose password is an empty variable, and a PEM key in PBE-MD5-DES', {
    listeners: { PKCS: 'SSL', PEMFILE: 'SSL' },
    settings: {
      ...forListener('pkcs', {
        'ssl.keystore.type': 'PKCS12',
        'ssl.keystore.location': `${SECRETS}/key.p12`,
        'ssl.keystore.password': '',
      }),
      ...forListener('pemfile', { ...PEM_LOCATIONS, 'ssl.key.password': 'key-secret' }),
    },
    files: {
      ...PEM_FILES,
      [`${SECRETS}/key.p12`]: { type: 'PKCS12', keyOf: 'broker', password: '' },
      [`${SECRETS}/key.pem`]: '{{broker.key:key-secret:PBE-MD5-DES}}{{broker.pem}}',
    },
  }),

  confluent('PEM texts with escaped line breaks', {
    ...withSettings({
      ...PEM_TYPES,
      'ssl.keystore.key': '{{broker.key escaped}}',
      'ssl.keystore.certificate.chain': '{{broker.pem escaped}}',
      'ssl.truststore.certificates': '{{ca.pem escaped}}',
    }),
  }),

  apache('versions and ciphers', {
    listeners: { CLIENT: 'SSL', OLD: 'SSL', NEW: 'SSL', CIPHER: 'SSL', CONTEXT: 'SSL' },
    settings: {
      ...STORE_SETTINGS,
      'listener.name.old.ssl.enabled.protocols': 'TLSv1.2',
      'listener.name.new.ssl.enabled.protocols': 'TLSv1.3',
      'listener.name.cipher.ssl.cipher.suites': 'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384',
      'listener.name.context.ssl.protocol': 'TLSv1.2',
    },
    files: STORE_FILES,
    tlsClients: [AES_128, AES_256, { version: 'TLSv1.3' }],
  }),

  apache('chains of certificates', {
    listeners: { CLIENT: 'SSL', INTERMEDIATE: 'SSL', PINNED: 'SSL' },
    settings: { ...STORE_SETTINGS, ...REQUIRED, ...trusting('intermediate'), ...trusting('pinned') },
    files: {
      ...STORE_FILES,
      [`${SECRETS}/intermediate.jks`]: { ...TRUST_STORE, trusts: ['intermediate-ca'] },
      [`${SECRETS}/pinned.jks`]: { ...TRUST_STORE, trusts: ['self-signed', 'trusted'] },
    },
    tlsClients: ['of-intermediate-ca', 'self-signed', 'expired'].map((certificate) => ({ certificate })),
  }),

  apache('certificates that only Java accepts', {
    ...withSettings(STORE_SETTINGS),
    files: {
      ...STORE_FILES,
      [`${SECRETS}/trust.jks`]: { ...TRUST_STORE, trusts: ['ca', 'expired-ca', 'rsa-ca', 'namesake-ca'] },
    },
    tlsClients: ONLY_FOR_JAVA.map((certificate) => ({ certificate })),
    differences: ONLY_FOR_JAVA.map((question) => ({ question, reason: 'OpenSSL refuses the certificate' })),
  }),

  apache('TLS for brokers and the controller', {
    listeners: { INTERNAL: 'SSL', CONTROLLER: 'SSL' },
    settings: { ...STORE_SETTINGS, ...REQUIRED, ...AUTHORIZER, 'super.users': 'User:CN=broker' },
    files: STORE_FILES,
    tlsClients: [{ certificate: 'broker' }],
  }),

  apache('a certificate for another host, without endpoint identification', {
    listeners: { CONTROLLER: 'SSL' },
    settings: { ...STORE_SETTINGS, 'ssl.endpoint.identification.algorithm': ' ' },
    files: { ...STORE_FILES, [`${SECRETS}/key.jks`]: { ...KEY_STORE, keyOf: 'other-host' } },
  }),

  apache('brokers that do not trust their own certificate', {
    listeners: { INTERNAL: 'SSL' },
    settings: { ...STORE_SETTINGS, ...REQUIRED },
    files: { ...STORE_FILES, [`${SECRETS}/trust.jks`]: { ...TRUST_STORE, trusts: ['foreign-ca'] } },
    differences: [startsAnyway('a node that calls nobody need not trust itself')],
  }),

  apache('client authentication in capitals', withSettings({ ...STORE_SETTINGS, 'ssl.client.auth': 'REQUIRED' })),
  apache(
    'an unknown kind of client authentication',
    withSettings({ ...STORE_SETTINGS, 'listener.name.client.ssl.client.auth': 'true' }),
  ),
  apache('TLS without a key store', {
    ...withSettings({}),
    mentions: ['needs a certificate'],
    differences: [REFUSES_USELESS_LISTENER],
  }),
  apache('a key store without a password', withSettings({ ...STORE_SETTINGS, 'ssl.keystore.password': undefined })),
  apache('a wrong password of the key', withSettings({ ...STORE_SETTINGS, 'ssl.key.password': 'other' })),
  apache('a wrong password of the trust store', withSettings({ ...STORE_SETTINGS, 'ssl.truststore.password': 'other' })),
  apache('a password without a trust store', {
    ...withSettings({ ...STORE_SETTINGS, 'ssl.truststore.location': undefined }),
    differences: [startsAnyway('the password is ignored')],
  }),
  apache('a PEM key store with a password', {
    ...withSettings({ ...PEM_LOCATIONS, 'ssl.keystore.password': STORE_PASSWORD }),
    differences: [startsAnyway('the password is ignored')],
  }),
  apache('a PEM key without its type', {
    ...withSettings({ ...PEM_TEXTS, 'ssl.keystore.type': undefined }),
    differences: [startsAnyway('the content shows the type')],
  }),
  apache('a PEM key without a chain', withSettings({ ...PEM_TEXTS, 'ssl.keystore.certificate.chain': undefined })),
  apache(
    'trusted certificates beside a trust store',
    withSettings({ ...PEM_TEXTS, 'ssl.truststore.location': `${SECRETS}/trust.pem` }),
  ),
];
