/** Gives each reader of users' text the same content, as different editors save it. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect } from 'chai';
import { ImageVariables } from '../../src/broker/security/image-variables.ts';
import { resolveConfigProviders } from '../../src/broker/settings/config-providers.ts';
import { readSettingsFile } from '../../src/broker/settings/properties-file.ts';
import { parseArguments } from '../../src/cli/framework/arguments.ts';
import { readConfiguredFile } from '../../src/cli/client/client-file.ts';
import { decodeUtf8Line, TextLineSplitter } from '../../src/library/records/record-lines.ts';
import { readInputText } from '../../src/cli/client/schema-file.ts';
import { readPartitionsFile } from '../../src/cli/kafka-tools/partitions-file.ts';
import { readResetPlan } from '../../src/cli/kafka-tools/reset-plan.ts';
import { parseProveOptions } from '../../src/cli/prove/options.ts';
import { PROVE_COMMAND } from '../../src/cli/prove/prove.ts';
import { createBasicAuthenticator } from '../../src/cli/schema-registry/login.ts';
import { parseStartWords } from '../support/described-start.ts';
import { Broker } from '../../src/library/broker.ts';
import { readRegistryCa } from '../../src/library/laboratory/registry-config.ts';
import { readProfile } from '../../src/profile/profile-file.ts';
import { NodeDocumentFetcher } from '../../src/world/node/node-documents.ts';
import { NodeFiles } from '../../src/world/node/node-files.ts';

const WORD = 'grün';
const SCHEMA = `{"type":"record","name":"Order","doc":"${WORD}","fields":[]}`;
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

/** `refusal` is what the message says about a form that cannot be read without a guess. */
const FORMS: Record<string, { save: (text: string) => Buffer; refusal?: RegExp }> = {
  'UTF-8': { save: (text) => Buffer.from(text) },
  'UTF-8 with a mark': { save: (text) => Buffer.from(`\ufeff${text}`) },
  'UTF-16': { save: (text) => utf16(`\ufeff${text}`) },
  'big-endian UTF-16': { save: (text) => utf16(`\ufeff${text}`).swap16() },
  'Windows-1252': { save: (text) => Buffer.from(text, 'latin1'), refusal: /is not valid UTF-8.*; save it as UTF-8/ },
  'UTF-16 without a mark': { save: utf16, refusal: /; save it as UTF-8/ },
};

describe('Text that a user has saved', () => {
  const files = new NodeFiles();
  let folder = '';
  let broker: Broker;
  let subjectCount = 0;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-text-'));
    broker = await Broker.start({ port: 0, control: true, schemaRegistry: true, topics: { saved: 1 } });
  });

  after(async () => {
    await broker.stop();
    rmSync(folder, { recursive: true });
  });

  function resolveProvider(className: string, reference: string) {
    const values = new Map([
      ['config.providers', 'p'],
      ['config.providers.p.class', `org.apache.kafka.common.config.provider.${className}`],
      ['ssl.key.password', `\${p:${reference}}`],
    ]);
    const [source] = resolveConfigProviders([{ origin: 'a file', values, isFound: true }], {}, files);
    return source?.values.get('ssl.key.password');
  }

  async function logInAtRegistry(usersFile: string) {
    const jaasFile = join(folder, 'jaas.conf');
    writeFileSync(jaasFile, `Realm { a.PropertyFileLoginModule required file=${JSON.stringify(usersFile)}; };`);
    const settings = new Map([
      ['authentication.method', 'BASIC'],
      ['authentication.realm', 'Realm'],
      ['opts', `-Djava.security.auth.login.config=${jaasFile}`],
    ]);

    const authorization = `Basic ${Buffer.from(`alice:${WORD}`).toString('base64')}`;
    const request = { target: '/subjects', headers: { authorization } };
    return (await createBasicAuthenticator(settings, files)?.authenticate(request as never)) && WORD;
  }

  async function post(url: string, file: string) {
    const headers = { authorization: `Bearer ${broker.controlToken}` };
    const response = await fetch(url, { method: 'POST', body: readFileSync(file), headers });
    const text = await response.text();
    if (!response.ok) throw new Error(text);
  }

  const fetchText = async (url: string) => (await fetch(url)).text();

  /** Each reader returns something that contains the word. */
  const READERS: Record<string, [content: string, read: (file: string) => unknown]> = {
    '--user NAME:@FILE': [WORD, (file) => parseStartWords(['--user', `alice:@${file}`], {}, files).users],
    "a separate registry's users": [`alice: ${WORD},admin\r`, logInAtRegistry],
    FileConfigProvider: [`secret=${WORD}`, (file) => resolveProvider('FileConfigProvider', `${file}:secret`)],
    DirectoryConfigProvider: [WORD, () => resolveProvider('DirectoryConfigProvider', `${folder}:saved.avsc`)],
    "an image's secrets and JAAS files": [WORD, (file) => new ImageVariables({}, files, {} as never).readFile(file, 'A_FILE')],
    "--clusters, and a client's JAAS file": [WORD, (file) => readConfiguredFile(file, '--clusters')],
    'schema register': [SCHEMA, readInputText],
    '--offset-json-file': [`{"partitions":[{"topic":"${WORD}","partition":0}]}`, (file) => readPartitionsFile(file, 'The file')],
    '--from-file': [`${WORD},orders,0,5`, (file) => [...readResetPlan(file, []).keys()]],
    '--like': [
      JSON.stringify({ acls: [{ principal: `User:${WORD}`, resourceType: 'TOPIC', resourceName: 'a', operation: 'READ' }] }),
      (file) => readProfile(file, files).profile.acls,
    ],
    '--schema-registry-ca': [
      `${WORD}\n-----BEGIN CERTIFICATE-----`,
      (file) => readRegistryCa({ schemaRegistry: 'https://localhost', schemaRegistryCa: file }),
    ],
    "OAuth's keys": [WORD, (file) => new NodeDocumentFetcher().read(pathToFileURL(file).href)],
    'prove --input': [
      `{"value":"a","headers":{"${WORD}":"b"}}`,
      (file) => parseProveOptions(parseArguments('prove', PROVE_COMMAND, ['--input', `a=${file}`, '--', 'app']), {}, files),
    ],
    'the option schemas': [
      SCHEMA,
      async (file) => {
        await using other = await Broker.start({ port: 0, schemaRegistry: true, schemas: { a: file } });
        return await fetchText(`${other.schemaRegistryUrl}/subjects/a/versions/1`);
      },
    ],
  };

  /** These read a stream or a request, so their messages name no file. */
  const NAMELESS_READERS: typeof READERS = {
    'produce --text': [WORD, (file) => new TextLineSplitter('The input').readBuffer(readFileSync(file)).map(decodeUtf8Line)],
    'the control interface': [
      `{"value":"${WORD}"}`,
      async (file) => {
        await post(`${broker.controlUrl}/api/topics/saved/messages`, file);
        return (await broker.messages('saved')).at(-1)?.value;
      },
    ],
    'the schema registry': [
      JSON.stringify({ schema: SCHEMA }),
      async (file) => {
        const versions = `${broker.schemaRegistryUrl}/subjects/subject-${subjectCount++}/versions`;
        await post(versions, file);
        return fetchText(`${versions}/1`);
      },
    ],
  };

  function saveFile(bytes: Buffer) {
    const file = join(folder, 'saved.avsc');
    writeFileSync(file, bytes);
    return file;
  }

  for (const [readerName, [content, read]] of Object.entries({ ...READERS, ...NAMELESS_READERS }))
    it(`is read exactly, or refused with its cause: ${readerName}`, async () => {
      for (const [formName, { save, refusal }] of Object.entries(FORMS)) {
        const file = saveFile(save(content));
        const outcome = await Promise.resolve(file)
          .then(read)
          .then(
            (result) => ({ text: JSON.stringify(result), message: undefined }),
            (error: Error) => ({ text: undefined, message: error.message }),
          );

        if (refusal === undefined) {
          expect(outcome.text, `${formName}: ${outcome.message}`).to.include(WORD).and.not.include('\ufeff');
        } else {
          expect(outcome.message, formName).to.match(refusal);
          if (readerName in READERS) expect(outcome.message).to.include(file);
        }
      }
    });

  it('is ISO 8859-1 in a properties file, as in Java, unless its mark says UTF-16', () => {
    const read = (formName: string) =>
      readSettingsFile(files, saveFile(FORMS[formName]?.save(`broker.rack=${WORD}`) as Buffer)).values.get('broker.rack');

    expect(['UTF-8', 'UTF-8 with a mark', 'UTF-16', 'Windows-1252'].map(read)).to.deep.equal(['grÃ¼n', 'grÃ¼n', WORD, WORD]);
    expect(() => read('UTF-16 without a mark')).to.throw('saved.avsc has NUL bytes');
  });

  it('gives the same password with each line end', () => {
    for (const lineEnd of ['', '\n', '\r\n', '\r', '\r\n\r\n']) {
      const user = [`alice:@${saveFile(Buffer.from(WORD + lineEnd))}`];
      expect(parseStartWords(['--user', ...user], {}, files).users).to.deep.equal({ alice: WORD });
    }
  });
});
