/** Reads the OpenAPI document of the control interface, and creates requests from it. */
import { expect } from 'chai';
import type { TSchema } from 'typebox';

export interface Described {
  readonly operationId: string;
  readonly summary: string;
  readonly security?: readonly object[];
  readonly parameters: readonly {
    readonly name: string;
    readonly in: string;
    readonly required: boolean;
    readonly example?: unknown;
  }[];
  readonly requestBody?: Body & { readonly required: boolean };
  readonly responses: Readonly<Record<string, Body>>;
}
interface Body {
  readonly content: Readonly<Record<string, { readonly schema: TSchema; readonly example?: unknown }>>;
}
interface Document {
  readonly openapi: string;
  readonly paths: Readonly<Record<string, Readonly<Record<string, Described>>>>;
  readonly components: { readonly schemas: { readonly Problem: TSchema } };
}

export const documentOf = async (broker: { readonly controlUrl: string | undefined }): Promise<Document> =>
  (await (await fetch(`${broker.controlUrl}/openapi.json`)).json()) as Document;

/** Creates a request from the document's examples. */
export function requestOf(path: string, method: string, { parameters, requestBody }: Described): readonly [string, RequestInit] {
  const given = parameters.filter(({ required, example }) => required || example !== undefined);
  for (const { name, example } of given) expect(example, `${method} ${path} needs an example of ${name}`).not.to.equal(undefined);
  const place = path.replaceAll(/\{(\w+)\}/g, (_, name: string) =>
    encodeURIComponent(String(given.find((one) => one.name === name)?.example)),
  );
  const query = given.filter((one) => one.in === 'query').map(({ name, example }): [string, string] => [name, String(example)]);
  const body = requestBody?.content['application/json']?.example;
  if (requestBody !== undefined) expect(body, `${method} ${path} needs an example of its body`).not.to.equal(undefined);
  const sent = body === undefined ? {} : { body: JSON.stringify(body) };
  return [`${place}?${new URLSearchParams(query).toString()}`, { method: method.toUpperCase(), ...sent }];
}
