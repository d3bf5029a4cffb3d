/**
 * Builds a test library with the broker for this machine. `node clients/install.mjs java` installs the library for Java. pip runs
 * `node clients/install.mjs python --version`, and then `node clients/install.mjs python FOLDER PYTHON`.
 */

// No import is static: Node.js 10 reads this file as CommonJS, and Node.js 12 would stop at newer syntax before the check.
if (typeof require === 'function') require('./check-node.cjs');
else import('./check-node.cjs').then(() => import('./build-library.mjs'));
