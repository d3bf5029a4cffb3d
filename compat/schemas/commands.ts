/**
 * Runs the same commands with three registries. Each command has to print the same with all of them.
 *
 *   node build/compat/schemas/commands.js
 *
 * KARAPACE_URL is the address of a running Karapace.
 * `REGISTRY_URL` adds another registry, such as one of Confluent.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Broker } from '../../src/library/broker.ts';
import { runClient } from '../../test/support/client-command.ts';
import { Checks } from '../checks.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { karapaceUrl } from './karapace-url.ts';

const ORDER = { type: 'record', name: 'Order', fields: [{ name: 'id', type: 'long' }] };
const withFields = (...fields: readonly object[]): string => JSON.stringify({ ...ORDER, fields: [...ORDER.fields, ...fields] });
const NOTE = { name: 'note', type: ['null', 'string'] };

const FILES: Readonly<Record<string, string>> = {
  'order.avsc': withFields(),
  'wrong.avsc': withFields(NOTE),
  'changed.avsc': withFields({ ...NOTE, default: null }),
  'money.proto': 'syntax = "proto3";\npackage shop;\n\nmessage Money {\n  int64 cents = 1;\n}\n',
  'sale.proto':
    'syntax = "proto3";\npackage shop;\n\nimport "money.proto";\n\nmessage Sale {\n  Money total = 1;\n}\nmessage Refund {\n  string reason = 1;\n}\n',
  'event.json': '{"type":"object","properties":{"at":{"type":"integer"}},"required":["at"]}',
};

interface Step {
  readonly args: string;
  readonly exitCode?: number;
  /** What the output has to contain. */
  readonly prints: string;
}

const LONG = '{"id":9223372036854775807,"note":{"string":"hi"}}';

/** `@` stands for a text that is different for each registry, because all of them use the same cluster. */
const STEPS: readonly Step[] = [
  { args: 'schema check @orders-value order.avsc', prints: 'There is no subject @orders-value yet' },
  { args: 'schema register @orders-value order.avsc', prints: 'Version 1 of @orders-value has id ' },
  { args: 'schema check @orders-value wrong.avsc', exitCode: 1, prints: 'wrong.avsc is incompatible with ' },
  { args: 'schema register @orders-value wrong.avsc', exitCode: 1, prints: 'wrong.avsc is incompatible with ' },
  { args: 'schema check @orders-value changed.avsc', prints: 'changed.avsc is compatible with @orders-value (BACKWARD)' },
  { args: 'schema register @orders-value changed.avsc', prints: 'Version 2 of @orders-value has id ' },
  { args: 'schema diff @orders-value', prints: '"name": "note"' },
  { args: 'schema diff @orders-value 2 changed.avsc', prints: 'have no differences' },
  { args: 'schema show @orders-value 1', prints: '"name": "Order"' },
  { args: 'schema register @money money.proto', prints: 'Version 1 of @money has id ' },
  { args: 'schema register @sales-value sale.proto --reference money.proto=@money', prints: 'Version 1 of @sales-value has id ' },
  { args: 'schema list @sales-value', prints: 'money.proto=@money:1' },
  { args: 'schema register @events-value event.json', prints: 'Version 1 of @events-value has id ' },
  { args: `produce @orders ${LONG}`, prints: '' },
  { args: 'produce @orders {"id":"x"}', exitCode: 1, prints: 'id: expected a whole number (long), not "x"' },
  { args: 'consume @orders', prints: `${LONG}\n` },
  { args: 'consume @orders --json', prints: `"decoded":{"value":${LONG}}` },
  { args: 'produce @sales {"total":{"cents":"9223372036854775807"}}', prints: '' },
  { args: 'produce @sales --message shop.Refund {"reason":"late"}', prints: '' },
  { args: 'consume @sales', prints: '{"total":{"cents":"9223372036854775807"}}\n{"reason":"late"}\n' },
  { args: 'produce @events {"at":"now"}', exitCode: 1, prints: 'at: must be integer' },
  { args: 'produce @events {"at":1}', prints: '' },
  { args: 'consume @events', prints: '{"at":1}\n' },
  { args: 'schema delete @orders-value 1', prints: 'Deleted version 1 of @orders-value' },
  { args: 'schema list @orders-value --deleted', prints: '1 (deleted)' },
  { args: 'schema delete @orders-value', prints: 'Deleted subject @orders-value' },
  { args: 'consume @orders', prints: `${LONG}\n` },
  { args: 'schema delete @orders-value --permanent', prints: 'Deleted subject @orders-value permanently' },
  { args: 'schema show @orders-value', exitCode: 4, prints: 'has no subject @orders-value' },
  { args: 'schema delete @money', exitCode: 1, prints: 'blumfeld: ' },
];

const karapace = karapaceUrl();
const checks = new Checks();
const folder = temporaryFolder('schemas');
for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder, name), text);
const broker = await Broker.start({ port: 0, schemaRegistry: true });
try {
  const other = process.env['REGISTRY_URL'];
  const registries: Readonly<Record<string, readonly string[]>> = {
    'the cluster': [],
    'its registry': ['--schema-registry', broker.schemaRegistryUrl ?? ''],
    Karapace: ['--schema-registry', karapace],
    ...(other === undefined ? {} : { 'the other registry': ['--schema-registry', other] }),
  };
  for (const [index, [name, flags]] of Object.entries(registries).entries())
    for (const { args, exitCode = 0, prints } of STEPS) {
      const filled = (text: string): string => text.replaceAll('@', `r${index}-`);
      const words = filled(args)
        .split(' ')
        .map((word) => (Object.hasOwn(FILES, word) ? join(folder, word) : word));
      const { code, stdout, stderr } = await runClient(broker.bootstrapServers, [...words, ...flags]);
      const output = `${stdout.toString()}${stderr}`;
      const isRight = code === exitCode && output.includes(filled(prints));
      checks.check(`${name}: ${args}`, isRight ? undefined : `exit ${code}, expected ${exitCode}: ${filled(prints)}\n${output}`);
    }
} finally {
  await broker.stop();
  removeFolder(folder);
}
checks.end();
