/**
 * `node CHECKOUT/clients/pack.mjs LANGUAGE [FOLDER]` writes a package that fits every system into a project, and prints the lines
 * that add it. See docs/teams.md.
 */

// No import is static: Node.js 10 reads this file as CommonJS, and Node.js 12 would stop at newer syntax before the check.
if (typeof require === 'function') require('./check-node.cjs');
else import('./check-node.cjs').then(() => import('./write-package.mjs'));
