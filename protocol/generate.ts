/**
 * Generates typed codecs from the contract in this folder, into src/wire/generated/. Every message and record gets a TypeScript
 * interface with the protocol's field names, and straight-line functions that read and write it in every version. `make build`
 * runs it; the output is not committed.
 *
 * Reading returns `X`: it has every field, with the default of those that the version lacks. Writing takes `XDraft`: fields that
 * have a default, are tagged, ignorable or missing in some versions are optional, int64 may be a safe integer, and byte fields
 * may be lists of buffers. int64 is read as bigint, uuid as base64url, bytes and records as views. When a field is set that the
 * version being written lacks, it is dropped if it is ignorable; otherwise writing throws RangeError.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { generateApis, generateHeaders } from './generator/apis.ts';
import { generateErrors, generateFacts, generateRelease } from './generator/facts.ts';
import { loadAll, TARGET } from './generator/files.ts';
import { generateHeaderVersions } from './generator/header-versions.ts';
import { generateRequestLayouts } from './generator/layouts.ts';
import { generateOlderApis, generateOlderBehaviour, generateOlderReleases } from './generator/older.ts';
import { generatePlaces } from './generator/places.ts';
import { generateRecords } from './generator/records.ts';
import type { Api, Rec } from './generator/schema.ts';
import { generateWebAssembly } from './generator/web-assembly.ts';

rmSync(TARGET, { recursive: true, force: true });
mkdirSync(join(TARGET, 'older'), { recursive: true });
generateApis(loadAll<Api>('api'));
generateOlderApis(loadAll<Api>('api'));
generateOlderReleases();
generateOlderBehaviour();
generateHeaders();
generateHeaderVersions(loadAll<Api>('api'));
generateRequestLayouts(loadAll<Api>('api'));
generatePlaces(loadAll<Api>('api'));
generateRecords(loadAll<Rec>('records'));
generateErrors();
generateRelease();
generateFacts();
generateWebAssembly('lz4-block');
generateWebAssembly('checksum');
