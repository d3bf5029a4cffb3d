/**
 * What a schema says about a value that is masked: which names in it are data, and which masks its
 * type allows.
 */
import { type AvroType, getUnionBranchName } from '../../registry/formats/avro/types.ts';
import {
  isArray,
  isObject,
  type Json,
  JsonNumber,
  type JsonObject,
  parseJson,
  printJson,
} from '../../basics/json-text.ts';
import type { SchemaWithReferences } from '../../registry/records/codec.ts';
import type { DataFormat } from '../../registry/records/plain/data-format.ts';
import { ANY_SHAPE, BASE64_SHAPE, type ValueShape } from './value-shape.ts';

const shapeResolverBySchema = new WeakMap<SchemaWithReferences, (message: string) => ValueShape>();

/** `message`: the full name of a Protobuf message. */
export async function getSchemaShape(
  schema: SchemaWithReferences,
  message = '',
): Promise<ValueShape> {
  const resolveShape = shapeResolverBySchema.get(schema) ?? (await createShapeResolver(schema));
  shapeResolverBySchema.set(schema, resolveShape);
  return resolveShape(message);
}

const FIXED_SHAPE: ValueShape = { isMaskedOnlyByOwnPath: true };
/** The only strings are `NaN` and the infinities. */
const FLOAT_SHAPE: ValueShape = { mask: (text) => text };

const MSGPACK_SHAPE: ValueShape = {
  getItemShape: () => MSGPACK_SHAPE,
  describeMember(name, object) {
    const taggedShape = object.size === 1 ? SHAPE_BY_MSGPACK_TAG.get(name) : undefined;
    return taggedShape === undefined ? ['unknown', MSGPACK_SHAPE] : ['branch', taggedShape];
  },
};

const SHAPE_BY_MSGPACK_TAG = new Map<string, ValueShape>([
  ['$binary', BASE64_SHAPE],
  ['$timestamp', ANY_SHAPE],
  ['$extension', { tupleShapes: [FIXED_SHAPE, BASE64_SHAPE] }],
  ['$float', FLOAT_SHAPE],
  [
    '$map',
    {
      getItemShape: () => MSGPACK_SHAPE,
      unaddressableDescription: 'a map whose keys are not distinct texts',
    },
  ],
]);

/** The times of a window stay, like the timestamp of the record. */
export async function loadValueShapeForMasking(format: DataFormat): Promise<ValueShape> {
  const [wrapper, ...innerWrappers] = format.wrappers;
  if (wrapper !== undefined) {
    const innerShape = await loadValueShapeForMasking({ ...format, wrappers: innerWrappers });
    return wrapper === 'gzip'
      ? innerShape
      : { describeMember: (name) => ['field', name === 'key' ? innerShape : FIXED_SHAPE] };
  }

  const { name, schema, references = [], message = '' } = format;
  if (name === 'msgpack') return MSGPACK_SHAPE;
  if (schema === undefined) return name === 'float' || name === 'double' ? FLOAT_SHAPE : ANY_SHAPE;
  if (name === 'avro') return getSchemaShape({ schemaType: 'AVRO', schema, references });

  const { loadProtoOutline } = await import('../../registry/records/plain/codecs.ts');
  const { messages } = await loadProtoOutline(schema);
  // The name may lack the package. Nested messages with the same name have longer ones.
  const matchingNames = messages.filter(
    (fullName) => message === '' || `.${fullName}`.endsWith(`.${message}`),
  );
  const [shortestName] = matchingNames.toSorted((a, b) => a.length - b.length);
  return getSchemaShape({ schemaType: 'PROTOBUF', schema, references }, shortestName);
}

async function createShapeResolver(
  schemaWithReferences: SchemaWithReferences,
): Promise<(message: string) => ValueShape> {
  const { schemaType, schema } = schemaWithReferences;
  if (schemaType === 'PROTOBUF') {
    const { createProtobufShapeResolver } = await import('./protobuf-shapes.ts');
    return createProtobufShapeResolver(schemaWithReferences);
  }

  const references = new Map(
    schemaWithReferences.references.map((reference) => [reference.name, reference.schema]),
  );
  if (schemaType === 'JSON') {
    const root = parseJson(schema);
    const documents = new Map([...references].map(([name, text]) => [name, parseJson(text)]));
    const shape = buildJsonSchemaShape([{ json: root, root }], documents);
    return () => shape;
  }

  const { parseAvroSchema } = await import('../../registry/formats/avro/parse.ts');
  // `false`: names and defaults are not validated.
  const shape = buildAvroShape(parseAvroSchema(schema, references, false).type);
  return () => shape;
}

function buildAvroShape(type: AvroType | undefined): ValueShape {
  switch (type?.kind) {
    case 'union':
      return {
        describeMember: (name) => [
          'branch',
          buildAvroShape(type.branches.find((branch) => getUnionBranchName(branch) === name)),
        ],
      };
    case 'record':
      return {
        describeMember: (name) => [
          'field',
          buildAvroShape(type.fields.find((field) => field.name === name)?.type),
        ],
      };
    case 'map':
      return { describeMember: () => ['key', buildAvroShape(type.values)] };
    case 'array':
      return { getItemShape: () => buildAvroShape(type.items) };
    case 'enum':
      return { mask: (text, valueMasker) => valueMasker.maskEnumSymbol(text, type.symbols) };
    case 'float':
    case 'double':
      return FLOAT_SHAPE;
    case 'bytes':
    case 'fixed':
      return buildDecimalShape(type.props) ?? { encoding: 'latin1' };
    default:
      return ANY_SHAPE;
  }
}

/** Other bytes of the same length could have more digits than the precision allows. */
function buildDecimalShape(props: JsonObject): ValueShape | undefined {
  const readNumberProp = (name: string): number =>
    Number(printJson(props.get(name) ?? new JsonNumber('0')));
  const precision = readNumberProp('precision');
  const scale = readNumberProp('scale');
  const hasValidScale = precision > 0 && scale >= 0 && scale <= precision;
  if (props.get('logicalType') !== 'decimal' || !hasValidScale) return undefined;

  return {
    mask(text, valueMasker) {
      const hexDigits = Buffer.from(text, 'latin1').toString('hex');
      const value = BigInt.asIntN(text.length * 8, BigInt(`0x0${hexDigits}`));
      const magnitude = value < 0n ? -value : value;
      const unscaledDigits = String(magnitude % 10n ** BigInt(precision));

      const digits = valueMasker.maskText(unscaledDigits).padStart(scale + 1, '0');
      const sign = value < 0n ? '-' : '';
      const integerPart = digits.slice(0, digits.length - scale);
      const fraction = scale === 0 ? '' : `.${digits.slice(-scale)}`;
      return new JsonNumber(`${sign}${integerPart}${fraction}`);
    },
  };
}

/** A part of a JSON schema, and the document that contains it. */
interface Subschema {
  readonly json: Json | undefined;
  readonly root: Json;
}

/** `subschemas`: all schemas that can apply to the value. */
function buildJsonSchemaShape(
  subschemas: readonly Subschema[],
  documents: ReadonlyMap<string, Json>,
): ValueShape {
  const rootBySubschema = new Map<JsonObject, Json>();
  const collectSubschema = ({ json, root }: Subschema): void => {
    if (!isObject(json) || rootBySubschema.has(json)) return;
    rootBySubschema.set(json, root);

    for (const subschema of ['allOf', 'anyOf', 'oneOf'].flatMap((name) => json.get(name) ?? [])) {
      collectSubschema({ json: subschema, root });
    }

    const reference = json.get('$ref');
    if (typeof reference !== 'string') return;
    const [name = '', pointer = ''] = reference.split('#');
    const document = name === '' ? root : (documents.get(name) ?? null);
    collectSubschema({
      json: pointer.split('/').slice(1).reduce<Json | undefined>(getJsonMember, document),
      root: document,
    });
  };
  for (const subschema of subschemas) collectSubschema(subschema);

  const findSubschemas = (...path: string[]): Subschema[] =>
    [...rootBySubschema]
      .map(([json, root]) => ({ json: path.reduce<Json | undefined>(getJsonMember, json), root }))
      .filter(({ json }) => json !== undefined);

  return {
    describeMember(name) {
      const propertySchemas = findSubschemas('properties', name);
      if (propertySchemas.length > 0) {
        return ['field', buildJsonSchemaShape(propertySchemas, documents)];
      }

      const additionalPropertySchemas = findSubschemas('additionalProperties');
      const isDescribed =
        additionalPropertySchemas.length > 0 ||
        findSubschemas('properties').length > 0 ||
        findSubschemas('patternProperties').length > 0;
      return [
        isDescribed ? 'key' : 'unknown',
        buildJsonSchemaShape(additionalPropertySchemas, documents),
      ];
    },
    getItemShape: () => buildJsonSchemaShape(findSubschemas('items'), documents),
    mask(text, valueMasker) {
      if (findSubschemas('const').some(({ json }) => json === text)) return text;

      const symbols = findSubschemas('enum').flatMap(({ json }) =>
        isArray(json) ? json.filter((symbol) => typeof symbol === 'string') : [],
      );
      return symbols.includes(text)
        ? valueMasker.maskEnumSymbol(text, symbols)
        : valueMasker.maskText(text);
    },
  };
}

const getJsonMember = (json: Json | undefined, name: string): Json | undefined =>
  isObject(json) ? json.get(name) : undefined;
