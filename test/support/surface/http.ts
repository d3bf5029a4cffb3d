/** Lists the operations of the control interface with their parameters and fields, and the routes of the schema registry. */
import { Broker } from '../../../src/library/broker.ts';
import { Cluster } from '../../../src/library/cluster.ts';
import { COMPATIBILITY_ROUTES } from '../../../src/registry/routes/compatibility.ts';
import { SCHEMA_ROUTES } from '../../../src/registry/routes/schemas.ts';
import { SERVER_ROUTES } from '../../../src/registry/routes/server.ts';
import { SETTING_ROUTES } from '../../../src/registry/routes/settings.ts';
import { SUBJECT_ROUTES } from '../../../src/registry/routes/subjects.ts';
import { documentOf } from '../openapi.ts';

interface Schema {
  readonly type?: string | readonly string[];
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly patternProperties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: boolean | Schema;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly allOf?: readonly Schema[];
}

/** Returns a line for each type and each constant that a field can have. */
function fieldsOf(path: string, schema: Schema): string[] {
  const { type = [], properties = {}, patternProperties = {}, additionalProperties, items } = schema;
  const parts = [schema.anyOf ?? [], schema.oneOf ?? [], schema.allOf ?? []].flat();
  const constants = schema.enum ?? ('const' in schema ? [schema.const] : []);
  const values = [...Object.values(patternProperties), additionalProperties].filter((one) => typeof one === 'object');
  const lines = [
    ...constants.map((value) => `${path} = ${JSON.stringify(value)}`),
    ...parts.flatMap((part) => fieldsOf(path, part)),
    ...Object.entries(properties).flatMap(([name, field]) => fieldsOf(`${path}.${name}`, field)),
    ...values.flatMap((value) => fieldsOf(`${path}.*`, value)),
    ...(items === undefined ? [] : fieldsOf(`${path}[]`, items)),
  ];
  if (constants.length > 0 || parts.length > 0 || items !== undefined) return lines;
  return type.length === 0 || type === 'object' ? [path, ...lines] : [type].flat().map((name) => `${path}: ${name}`);
}

async function operationsOf(server: Broker | Cluster): Promise<string[]> {
  const { paths, components } = await documentOf(server);
  const lines = fieldsOf('failure', components.schemas.Problem);
  for (const [path, methods] of Object.entries(paths))
    for (const [method, { parameters, requestBody, responses }] of Object.entries(methods)) {
      const operation = `${method.toUpperCase()} ${path}`;
      lines.push(operation);
      for (const parameter of parameters.filter((one) => one.in === 'query'))
        lines.push(...fieldsOf(`${operation} ?${parameter.name}`, (parameter as { schema?: Schema }).schema ?? {}));
      for (const [name, body] of Object.entries({ request: requestBody, response: responses['200'] }))
        for (const [contentType, { schema }] of Object.entries(body?.content ?? {}))
          lines.push(`${operation} ${name} is ${contentType}`, ...fieldsOf(`${operation} ${name}`, schema));
    }
  return lines;
}

export async function httpSurface(): Promise<string[]> {
  await using broker = await Broker.start({ port: 0, control: true, logLevel: 'error' });
  await using cluster = await Cluster.start({ brokers: 1, control: true, logLevel: 'error' });
  const ofBroker = await operationsOf(broker);
  const ofCluster = await operationsOf(cluster);
  // A cluster wraps the responses of its brokers, whose fields are listed already.
  const shortened = ofCluster.map((line) => line.replace(/(response\.brokers\[\]\.(?:answer|error)).*/, '$1'));
  const routes = [SUBJECT_ROUTES, SCHEMA_ROUTES, COMPATIBILITY_ROUTES, SETTING_ROUTES, SERVER_ROUTES].flat();
  return [
    ...ofBroker.map((line) => `broker ${line}`),
    ...shortened.map((line) => `cluster ${line}`),
    ...routes.map(({ method, path }) => `registry ${method} ${path}`),
  ];
}
