/** Gives types to `clients/origin.mjs`, which is not compiled. */
import { pathToFileURL } from 'node:url';

interface Origin {
  readonly originOf: (checkout: string, version: string) => string;
  readonly buildVersionOf: (checkout: string, version: string, language: 'node' | 'python' | 'java') => string;
}

const origin = (await import(pathToFileURL('clients/origin.mjs').href)) as Origin;

export const originOf = origin.originOf;
export const buildVersionOf = origin.buildVersionOf;
