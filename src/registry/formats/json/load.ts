/** Builds the model of a JSON schema from its text. */
import { InvalidSchema, type ReferencedSchemas } from '../format.ts';
import { isArray, isObject, type Json, printJson } from '../../../basics/json-text.ts';
import {
  SchemaDocuments,
  type JsonSchemaDraft,
  type ScopedSchema,
  type DocumentScope,
} from './documents.ts';
import { SchemaKeyCache } from './keys.ts';
import {
  readBooleanKeyword,
  validateRegexSyntax,
  readIntegerKeyword,
  readObjectKeyword,
  readNumberKeyword,
  requireStringArray,
  readStringKeyword,
  getJsonTypeName,
  type RawSchema,
  createWrongTypeError,
} from './keywords.ts';
import type {
  ArraySchema,
  CombinedSchema,
  JsonSchema,
  NumberSchema,
  ObjectSchema,
  PlainSchema,
  StringSchema,
} from './model.ts';

export function loadSchema(json: Json, referencedSchemas: ReferencedSchemas): JsonSchema {
  if (!isObject(json) && typeof json !== 'boolean') {
    throw new InvalidSchema(
      `Invalid JSON schema: expected an object or boolean at the root, found ${getJsonTypeName(json)}`,
    );
  }

  const documents = new SchemaDocuments(json, referencedSchemas);
  const loader = new Loader(documents);
  const schema = loader.load(json, documents.mainDocument.scope, '#');
  loader.followReferences();
  return schema;
}

const STRING_KEYWORDS = ['minLength', 'maxLength', 'pattern', 'format'];

const NUMBER_KEYWORDS = [
  'minimum',
  'maximum',
  'exclusiveMinimum',
  'exclusiveMaximum',
  'multipleOf',
];

const CONDITIONAL_KEYWORDS = ['if', 'then', 'else'];
const COMBINING_KEYWORDS = ['allOf', 'anyOf', 'oneOf'] as const;

function listArrayKeywords(draft: JsonSchemaDraft): readonly string[] {
  const keywords = ['items', 'additionalItems', 'minItems', 'maxItems', 'uniqueItems'];
  if (draft === 4) return keywords;
  return draft < 2019
    ? [...keywords, 'contains']
    : [...keywords, 'contains', 'prefixItems', 'unevaluatedItems'];
}

function listObjectKeywords(draft: JsonSchemaDraft): readonly string[] {
  const keywords = [
    'properties',
    'required',
    'minProperties',
    'maxProperties',
    'patternProperties',
    'additionalProperties',
  ];

  if (draft < 2019) return [...keywords, 'dependencies', ...(draft === 4 ? [] : ['propertyNames'])];
  return [
    ...keywords,
    'propertyNames',
    'dependentRequired',
    'dependentSchemas',
    'unevaluatedProperties',
  ];
}

type TypeName = 'array' | 'boolean' | 'integer' | 'null' | 'number' | 'object' | 'string';
type CommonFields = Pick<JsonSchema, 'hasDefault' | 'connectType' | 'getKey'>;

const WITHOUT_ANNOTATIONS = { hasDefault: false, connectType: undefined };

/**
 * The JSON of one schema, with its scope in the document and the fields that all parts loaded from
 * it share.
 */
interface SchemaSource extends RawSchema {
  readonly scope: DocumentScope;
  readonly commonFields: CommonFields;
}

class Loader {
  readonly #documents: SchemaDocuments;
  readonly #schemaByJson = new Map<Json, JsonSchema>();
  readonly #pendingReferences: {
    readonly uri: string;
    readonly scope: DocumentScope;
    readonly resolve: (targetSchema: ScopedSchema | undefined) => void;
  }[] = [];
  readonly #keyCache = new SchemaKeyCache();

  constructor(documents: SchemaDocuments) {
    this.#documents = documents;
  }

  followReferences(): void {
    // Loading the target of a reference can add more references.
    let reference = this.#pendingReferences.pop();
    while (reference !== undefined) {
      reference.resolve(this.#documents.resolveReference(reference.uri, reference.scope));
      reference = this.#pendingReferences.pop();
    }
  }

  load(json: Json, outerScope: DocumentScope, path: string): JsonSchema {
    const cachedSchema = this.#schemaByJson.get(json);
    if (cachedSchema !== undefined && isObject(json)) return cachedSchema;

    if (typeof json === 'boolean') {
      return createPlainSchema(json ? 'any' : 'none', {
        ...WITHOUT_ANNOTATIONS,
        getKey: () => String(json),
      });
    }
    if (!isObject(json)) throw createWrongTypeError(path, 'a schema', json);

    const getKey = (): string => this.#keyCache.getKey(json);
    const source: SchemaSource = {
      json,
      scope: this.#documents.enterScope(json, outerScope),
      path,
      commonFields: { ...WITHOUT_ANNOTATIONS, getKey },
    };

    // The values are not needed, but reading them refuses those of a wrong type.
    for (const name of ['title', 'description', '$id']) readStringKeyword(source, name);
    if (source.scope.draft === 7) {
      for (const name of ['readOnly', 'writeOnly']) readBooleanKeyword(source, name);
    }

    const parts = this.#loadParts(source);
    const [firstPart] = parts;
    const schema =
      parts.length > 1
        ? { ...createCombinedSchema('allOf', parts, source.commonFields), isImplicitAllOf: true }
        : (firstPart ?? createPlainSchema('any', source.commonFields));

    const connectType = json.get('connect.type');
    const annotatedSchema = {
      ...schema,
      hasDefault: json.has('default'),
      connectType: typeof connectType === 'string' ? connectType : undefined,
    };
    this.#schemaByJson.set(json, annotatedSchema);
    return annotatedSchema;
  }

  #loadParts(source: SchemaSource): readonly JsonSchema[] {
    const { json, scope, commonFields } = source;
    const reference =
      readStringKeyword(source, '$ref') ??
      readStringKeyword(source, '$dynamicRef') ??
      readStringKeyword(source, '$recursiveRef');
    const isModernDraft = scope.draft >= 2019;
    const references = reference === undefined ? [] : [this.#loadReference(reference, source)];
    // Before the draft of 2019, the keywords beside a reference are ignored.
    if (references.length > 0 && !isModernDraft) return references;

    // Loads `$defs` only to validate them, so that an invalid definition is refused even if it is
    // unused.
    if (isModernDraft) this.#loadSchemaMap(source, '$defs');

    const combiningKeywords = COMBINING_KEYWORDS.filter((keyword) => json.has(keyword));
    const combinations = combiningKeywords.map((keyword) => {
      const listedSchemas = this.#loadSchemaList(source, keyword);
      const schemas = isModernDraft ? listedSchemas.flatMap(flattenImplicitAllOf) : listedSchemas;
      return createCombinedSchema(keyword, schemas, commonFields);
    });
    const negation: readonly JsonSchema[] = json.has('not')
      ? [{ kind: 'not', schema: this.#loadChild(source, 'not'), ...commonFields }]
      : [];

    return [
      ...references,
      ...loadEnumAndConst(source),
      ...combinations,
      ...negation,
      ...this.#loadTypedSchemas(source),
    ];
  }

  #loadReference(uri: string, { scope, path, commonFields }: SchemaSource): JsonSchema {
    let target: JsonSchema = createPlainSchema('any', commonFields);
    const resolve = (targetSchema: ScopedSchema | undefined): void => {
      if (targetSchema !== undefined) {
        target = this.load(targetSchema.json, targetSchema.scope, `${path}/$ref`);
      }
    };

    this.#pendingReferences.push({ uri, scope, resolve });
    return { kind: 'reference', getTarget: () => target, ...commonFields };
  }

  /**
   * Returns a schema for the `type` keyword, and one for each other type whose keywords appear,
   * such as a string schema for `minLength`.
   */
  #loadTypedSchemas(source: SchemaSource): readonly JsonSchema[] {
    const { json, scope, commonFields } = source;
    const rawType = json.get('type');
    const types = toJsonList(rawType).map((name) => parseTypeName(name, source));
    const explicitSchemas = types.map((type) => this.#loadType(type, source));

    const hasAnyKeyword = (keywords: readonly string[]): boolean =>
      keywords.some((keyword) => json.has(keyword));
    const implicitSchemas: JsonSchema[] = [];
    if (!types.includes('array') && hasAnyKeyword(listArrayKeywords(scope.draft))) {
      implicitSchemas.push(this.#loadArray(source));
    }
    if (!types.includes('object') && hasAnyKeyword(listObjectKeywords(scope.draft))) {
      implicitSchemas.push(this.#loadObject(source));
    }
    if (!types.includes('number') && !types.includes('integer') && hasAnyKeyword(NUMBER_KEYWORDS)) {
      implicitSchemas.push(loadNumberSchema(source, false));
    }
    if (!types.includes('string') && hasAnyKeyword(STRING_KEYWORDS)) {
      implicitSchemas.push(loadStringSchema(source));
    }

    if (scope.draft >= 7 && hasAnyKeyword(CONDITIONAL_KEYWORDS)) {
      for (const keyword of CONDITIONAL_KEYWORDS) {
        if (json.has(keyword)) this.#loadChild(source, keyword);
      }
      implicitSchemas.push(createPlainSchema('conditional', commonFields));
    }

    if (!isArray(rawType)) return [...explicitSchemas, ...implicitSchemas];

    const unionOfTypes = {
      ...createCombinedSchema('anyOf', explicitSchemas, commonFields),
      getKey: () => `type ${commonFields.getKey()}`,
    };
    return [unionOfTypes, ...implicitSchemas];
  }

  #loadType(type: TypeName, source: SchemaSource): JsonSchema {
    switch (type) {
      case 'array':
        return this.#loadArray(source);
      case 'object':
        return this.#loadObject(source);
      case 'string':
        return loadStringSchema(source);
      case 'integer':
      case 'number':
        return loadNumberSchema(source, type === 'integer');
      case 'boolean':
      case 'null':
        return createPlainSchema(type, source.commonFields);
    }
  }

  #loadArray(source: SchemaSource): ArraySchema {
    const { json, scope, commonFields } = source;
    const isModernDraft = scope.draft >= 2019;
    const tupleKeyword = json.has('prefixItems') && isModernDraft ? 'prefixItems' : 'items';
    const isTuple = isArray(json.get(tupleKeyword));
    const isLegacyTuple = isTuple && tupleKeyword === 'items';
    const restKeyword = isModernDraft && !isLegacyTuple ? 'items' : 'additionalItems';

    const allItemsSchema =
      !isTuple && json.has('items') ? this.#loadChild(source, 'items') : undefined;
    const isClosed = isModernDraft && allItemsSchema?.kind === 'none';
    if (json.has('contains') && scope.draft !== 4) this.#loadChild(source, 'contains');

    const items = isTuple ? this.#loadSchemaList(source, tupleKeyword) : [];
    const usesRestKeyword = isTuple || !isModernDraft;
    let additional: boolean | JsonSchema = true;
    if (isClosed) additional = false;
    else if (usesRestKeyword) additional = this.#loadAdditional(source, restKeyword);

    return {
      kind: 'array',
      allItemsSchema:
        isModernDraft && (json.get('items') === true || isClosed) ? undefined : allItemsSchema,
      items,
      additional,
      unevaluated:
        json.has('unevaluatedItems') && isModernDraft
          ? this.#loadChild(source, 'unevaluatedItems')
          : undefined,
      minItems: readIntegerKeyword(source, 'minItems'),
      maxItems: readIntegerKeyword(source, 'maxItems'),
      minContains:
        readIntegerKeyword(source, 'minContains') ??
        (isModernDraft && json.has('contains') ? 1 : undefined),
      maxContains: readIntegerKeyword(source, 'maxContains'),
      hasUniqueItems: readBooleanKeyword(source, 'uniqueItems') ?? false,
      ...commonFields,
    };
  }

  #loadObject(source: SchemaSource): ObjectSchema {
    const { json, scope, commonFields } = source;
    const isModernDraft = scope.draft >= 2019;
    const patternProperties = this.#loadSchemaMap(source, 'patternProperties');
    for (const pattern of patternProperties.keys()) validateRegexSyntax(pattern, source);
    if (json.has('propertyNames') && scope.draft !== 4) this.#loadChild(source, 'propertyNames');

    const dependenciesKeyword = isModernDraft ? 'dependentRequired' : 'dependencies';
    const dependencies = [...readObjectKeyword(source, dependenciesKeyword)];
    const dependentSchemas = isModernDraft
      ? this.#loadSchemaMap(source, 'dependentSchemas')
      : this.#loadLegacyDependentSchemas(source, dependencies);
    const dependentRequired = dependencies.filter(
      ([, value]) => isArray(value) && value.length > 0,
    );

    return {
      kind: 'object',
      properties: this.#loadSchemaMap(source, 'properties'),
      patternProperties,
      additional: this.#loadAdditional(source, 'additionalProperties'),
      unevaluated:
        json.has('unevaluatedProperties') && isModernDraft
          ? this.#loadChild(source, 'unevaluatedProperties')
          : undefined,
      required: new Set(
        json.has('required')
          ? requireStringArray(json.get('required'), `${source.path}/required`)
          : [],
      ),
      minProperties: readIntegerKeyword(source, 'minProperties'),
      maxProperties: readIntegerKeyword(source, 'maxProperties'),
      dependentRequired: new Map(
        dependentRequired.map(([name, value]) => [
          name,
          new Set(requireStringArray(value, `${source.path}/${name}`)),
        ]),
      ),
      dependentSchemas,
      ...commonFields,
    };
  }

  /** Before the draft of 2019, `dependencies` holds both schemas and lists of required names. */
  #loadLegacyDependentSchemas(
    source: SchemaSource,
    dependencies: readonly (readonly [string, Json])[],
  ): ReadonlyMap<string, JsonSchema> {
    const schemaByName = new Map<string, JsonSchema>();
    for (const [name, value] of dependencies) {
      if (isArray(value)) continue;
      schemaByName.set(name, this.#loadNested(source, value, `dependencies/${name}`));
    }
    return schemaByName;
  }

  #loadAdditional(source: SchemaSource, keyword: string): boolean | JsonSchema {
    const value = source.json.has(keyword) ? source.json.get(keyword) : true;
    return typeof value === 'boolean' ? value : this.#loadChild(source, keyword);
  }

  #loadChild(source: SchemaSource, keyword: string): JsonSchema {
    return this.#loadNested(source, source.json.get(keyword) ?? null, keyword);
  }

  #loadNested({ scope, path }: SchemaSource, json: Json, name: string): JsonSchema {
    return this.load(json, scope, `${path}/${name}`);
  }

  #loadSchemaList(source: SchemaSource, keyword: string): readonly JsonSchema[] {
    const items = source.json.get(keyword) ?? null;
    if (!isArray(items)) throw createWrongTypeError(`${source.path}/${keyword}`, 'an array', items);
    return items.map((item, index) => this.#loadNested(source, item, `${keyword}/${index}`));
  }

  #loadSchemaMap(source: SchemaSource, keyword: string): ReadonlyMap<string, JsonSchema> {
    const entries = [...readObjectKeyword(source, keyword)];
    return new Map(
      entries.map(([name, value]) => [name, this.#loadNested(source, value, `${keyword}/${name}`)]),
    );
  }
}

function toJsonList(valueOrList: Json | undefined): readonly Json[] {
  if (valueOrList === undefined) return [];
  return isArray(valueOrList) ? valueOrList : [valueOrList];
}

const createPlainSchema = (kind: PlainSchema['kind'], commonFields: CommonFields): JsonSchema => ({
  kind,
  ...commonFields,
});

const createCombinedSchema = (
  criterion: CombinedSchema['combiningKeyword'],
  schemas: readonly JsonSchema[],
  commonFields: CommonFields,
): CombinedSchema => ({
  kind: 'combined',
  isImplicitAllOf: false,
  combiningKeyword: criterion,
  schemas,
  ...commonFields,
  getKey: () => `${criterion} ${commonFields.getKey()}`,
});

/**
 * Splits an implicit `allOf` into its parts. From the draft of 2019 on, Confluent's registry counts
 * these parts as separate schemas.
 */
const flattenImplicitAllOf = (schema: JsonSchema): readonly JsonSchema[] =>
  schema.kind === 'combined' && schema.isImplicitAllOf ? schema.schemas : [schema];

function loadEnumAndConst({
  json,
  scope,
  path,
  commonFields,
}: SchemaSource): readonly JsonSchema[] {
  const schemas: JsonSchema[] = [];
  const enumValues = json.get('enum');
  if (enumValues !== undefined) {
    if (!isArray(enumValues)) throw createWrongTypeError(`${path}/enum`, 'an array', enumValues);
    schemas.push({
      kind: 'enum',
      values: new Set(enumValues.map((value) => printJson(value, { sortsKeys: true }))),
      ...commonFields,
    });
  }

  const constant = json.get('const');
  if (constant !== undefined && scope.draft !== 4) {
    schemas.push({
      kind: 'const',
      values: new Set([printJson(constant, { sortsKeys: true })]),
      ...commonFields,
    });
  }

  return schemas;
}

function loadStringSchema(source: SchemaSource): StringSchema {
  const pattern = readStringKeyword(source, 'pattern');
  if (pattern !== undefined) validateRegexSyntax(pattern, source);
  readStringKeyword(source, 'format');

  return {
    kind: 'string',
    minLength: readIntegerKeyword(source, 'minLength'),
    maxLength: readIntegerKeyword(source, 'maxLength'),
    pattern,
    ...source.commonFields,
  };
}

function loadNumberSchema(source: SchemaSource, isInteger: boolean): NumberSchema {
  const { json, scope, path, commonFields } = source;

  const readLimit = (keyword: string): number | undefined => {
    const value = readNumberKeyword(source, keyword);
    return value === undefined ? undefined : Number(value.text);
  };

  // In draft 4, `exclusiveMinimum` and `exclusiveMaximum` are booleans that modify `minimum` and
  // `maximum`, so they give no limit of their own.
  const readExclusiveLimit = (keyword: string): number | undefined =>
    scope.draft === 4 && readBooleanKeyword(source, keyword) !== undefined
      ? undefined
      : readLimit(keyword);

  const multipleOf = readNumberKeyword(source, 'multipleOf');
  if (multipleOf !== undefined && Number(multipleOf.text) === 0) {
    throw new InvalidSchema(`${path}: multipleOf should not be 0`);
  }

  return {
    kind: 'number',
    isInteger,
    minimum: readLimit('minimum'),
    maximum: readLimit('maximum'),
    exclusiveMinimum: json.has('exclusiveMinimum')
      ? readExclusiveLimit('exclusiveMinimum')
      : undefined,
    exclusiveMaximum: json.has('exclusiveMaximum')
      ? readExclusiveLimit('exclusiveMaximum')
      : undefined,
    multipleOf,
    ...commonFields,
  };
}

const TYPE_NAMES: readonly string[] = [
  'array',
  'boolean',
  'integer',
  'null',
  'number',
  'object',
  'string',
] satisfies readonly TypeName[];

function parseTypeName(name: Json, { path }: SchemaSource): TypeName {
  if (typeof name !== 'string') throw createWrongTypeError(`${path}/type`, 'a string', name);
  if (!TYPE_NAMES.includes(name)) throw new InvalidSchema(`${path}: unknown type: [${name}]`);
  return name as TypeName;
}
