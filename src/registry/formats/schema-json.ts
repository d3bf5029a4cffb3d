/** Reads the JSON of a schema. */
import {
  InvalidJson,
  type Json,
  type JsonParseOptions,
  parseJson,
} from '../../basics/json-text.ts';
import { InvalidSchema } from './format.ts';

export function parseSchemaJson(text: string, options?: JsonParseOptions): Json {
  try {
    return parseJson(text, options);
  } catch (error) {
    throw error instanceof InvalidJson ? new InvalidSchema(error.message) : error;
  }
}
