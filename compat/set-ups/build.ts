/** The code that starts a set-up, from today's build or from that of the last release. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Arguments from '../../src/cli/framework/arguments.ts';
import type * as Options from '../../src/cli/start/options.ts';
import type * as Presets from '../../src/containers/image-presets.ts';
import type * as Images from '../../src/containers/images.ts';
import type * as Brokers from '../../src/library/broker.ts';
import type * as FileView from '../../src/world/node/node-file-view.ts';
import type * as Network from '../../src/world/node/node-network.ts';

export type Build = typeof Arguments &
  typeof Options &
  typeof Presets &
  typeof Images &
  typeof Brokers &
  typeof FileView &
  typeof Network;

/** A build recognizes only its own classes of errors, so the files and the network come from it, too. */
const MODULES = [
  'cli/framework/arguments',
  'cli/start/options',
  'containers/image-presets',
  'containers/images',
  'library/broker',
  'world/node/node-file-view',
  'world/node/node-network',
];

export async function loadBuild(checkout = '.'): Promise<Build> {
  const urls = MODULES.map((name) => pathToFileURL(join(checkout, 'build/src', `${name}.js`)).href);
  const modules = await Promise.all(urls.map((url) => import(url) as Promise<object>));
  return Object.assign({}, ...modules) as Build;
}
