/** `npm version` runs this script after it has changed package.json. It copies the version to the libraries and the manual. */
import { readFileSync } from 'node:fs';
import { copyVersion } from './clients/versions.ts';

const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
copyVersion(version);
