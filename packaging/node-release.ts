/** The oldest release of Node.js that runs Blumfeld. Only `engines` in package.json names it. */
import { readFileSync } from 'node:fs';

const { engines } = JSON.parse(readFileSync('package.json', 'utf8')) as { readonly engines: { readonly node: string } };
const OLDEST = engines.node.replace('>=', '');
const [MAJOR, MINOR] = OLDEST.split('.');

/** For the bundlers. */
export const NODE_TARGET = `node${OLDEST}`;

/**
 * The first statement of a bundle. npm only warns of an older Node.js, which would then fail at some syntax or function.
 * `refusal` is a statement that gets the text in `message`.
 */
export const formatReleaseCheck = (refusal: string): string =>
  `{const[major,minor]=process.versions.node.split('.');if((major-${MAJOR}||minor-${MINOR})<0){const message='blumfeld: Node.js '+process.versions.node+' is too old; install Node.js ${OLDEST} or newer';${refusal}}}`;

export const COMMAND_RELEASE_CHECK = formatReleaseCheck('console.error(message);process.exit(1)');
