/** Runs the `jq` recipes of the guide to `check` as they are printed, and checks a service against each profile. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { checkWithFile, SERVICE } from '../../test/support/check-runs.ts';
import { examplesIn } from '../../test/support/examples.ts';
import { Checks } from '../checks.ts';

const CONFIGS = { 'max.message.bytes': 1000, 'remote.storage.enable': 'true' };

const STRIMZI_RESOURCES = [
  { kind: 'KafkaTopic', metadata: { name: 'orders' }, spec: {} },
  {
    kind: 'KafkaTopic',
    metadata: { name: 'bills' },
    spec: { topicName: 'invoices', partitions: 2, replicas: 3, config: CONFIGS },
  },
  { kind: 'KafkaUser', metadata: { name: 'idle' }, spec: { quotas: {} } },
  {
    kind: 'KafkaUser',
    metadata: { name: 'billing' },
    spec: {
      authentication: { type: 'tls' },
      authorization: {
        type: 'simple',
        acls: [
          { resource: { type: 'topic', name: 'orders' }, operations: ['Describe', 'Read'] },
          { resource: { type: 'topic', name: 'in', patternType: 'prefix' }, operation: 'Write', host: '*' },
          { resource: { type: 'topic', name: 'internal', patternType: 'literal' }, operations: ['All'], type: 'deny' },
          { resource: { type: 'group', name: 'billing' }, operations: ['Read'] },
          { resource: { type: 'transactionalId', name: 'billing' }, operations: ['Write'] },
          { resource: { type: 'cluster' }, operations: ['IdempotentWrite'] },
        ],
      },
    },
  },
];

const terraformTopic = (name: string, config: object | null) => ({
  mode: 'managed',
  type: 'kafka_topic',
  values: { name, partitions: 2, replication_factor: 3, config },
});

const terraformAcl = (operation: string, type: string, name: string, pattern = 'Literal', permission = 'Allow') => ({
  mode: 'managed',
  type: 'kafka_acl',
  values: {
    acl_principal: 'User:CN=billing',
    acl_operation: operation,
    acl_permission_type: permission,
    acl_host: '*',
    resource_type: type,
    resource_name: name,
    resource_pattern_type_filter: pattern,
  },
});

const TERRAFORM_VALUES = {
  root_module: {
    resources: [terraformTopic('orders', null), { ...terraformTopic('inbox', null), mode: 'data' }],
    child_modules: [
      {
        resources: [
          terraformTopic('invoices', CONFIGS),
          terraformAcl('Read', 'Topic', 'orders'),
          terraformAcl('Write', 'Topic', 'in', 'Prefixed'),
          terraformAcl('All', 'Topic', 'internal', 'Literal', 'Deny'),
          terraformAcl('Read', 'Group', 'billing'),
          terraformAcl('Write', 'TransactionalID', 'billing'),
        ],
      },
    ],
  },
};

const checks = new Checks();
const recipes = examplesIn('docs/reference/saving-a-profile.md').filter(({ text }) => text.startsWith('jq '));

function runRecipe(folder: string, inputName: string, input: string): void {
  const recipe = recipes.find(({ text }) => text.includes(`' ${inputName} > `));
  if (recipe === undefined) throw new Error(`the reference has no recipe for ${inputName}`);

  writeFileSync(join(folder, inputName), input);
  execFileSync('sh', ['-c', recipe.text], { cwd: folder });
}

/** The new version writes to a missing topic, to a forbidden one, and a record above the limit. */
async function checkService(name: string, file: string, prefix = ''): Promise<void> {
  const withPrefix = (text: string): string => text.replaceAll(/\b(?:orders|invoices|inbox|internal)\b/g, `${prefix}$&`);
  const flags = [
    '--principal',
    'User:CN=billing',
    '--test-only',
    'orders:WRITE,invoices:READ,test-reader',
    ...(prefix ? ['--test-name', `${prefix}*=*`] : []),
  ];

  const passed = await checkWithFile(file, withPrefix(SERVICE), flags);
  const isNamed = passed.notChecked.join().includes('remote.storage.enable');
  checks.check(`${name}: the service passes`, passed.code === 0 && isNamed ? undefined : passed.stderr);

  const mistakes = "await write('inbox'); await write('internal'); await write('invoices', 'a'.repeat(2000)).catch(() => {})";
  const { lacking, summary, stderr } = await checkWithFile(file, withPrefix(mistakes), flags);
  const expected = [
    'the topic inbox',
    'the topic internal',
    ...['DESCRIBE', 'WRITE'].map((operation) => `${operation} on the topic internal (first remove its DENY ACL)`),
  ];
  const hasFoundAll = isDeepStrictEqual(lacking, expected) && summary.includes('refuses a record');
  checks.check(`${name}: its mistakes are found`, hasFoundAll ? undefined : stderr.slice(stderr.indexOf('blumfeld check')));
}

for (const [name, inputName, input] of [
  ['a list of Strimzi', 'strimzi.json', JSON.stringify({ kind: 'List', items: STRIMZI_RESOURCES })],
  ['documents of Strimzi', 'strimzi.json', STRIMZI_RESOURCES.map((resource) => JSON.stringify(resource)).join('\n')],
  ["Terraform's state", 'terraform.json', JSON.stringify({ values: TERRAFORM_VALUES })],
  ["Terraform's plan", 'terraform.json', JSON.stringify({ planned_values: TERRAFORM_VALUES, prior_state: { values: {} } })],
] as const) {
  await checks.inFolder(name, async (folder) => {
    runRecipe(folder, inputName, input);
    const file = join(folder, 'production.json');
    await checkService(name, file);
    if (name === 'a list of Strimzi') await checkService('a prefix', file, 'test-');
  });
}
checks.end();
