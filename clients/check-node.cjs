/**
 * Exits with one line unless this Node.js can build and run Blumfeld. `engines` in package.json has the oldest release.
 * This file is ES5 in CommonJS, so that any Node.js can run it.
 */
'use strict';

var oldest = require('../package.json').engines.node.replace('>=', '');

function rankOf(release) {
  var parts = release.split('.');
  return 1000 * parts[0] + Number(parts[1]);
}

if (rankOf(process.versions.node) < rankOf(oldest)) {
  console.error('blumfeld: Node.js ' + process.versions.node + ' is too old; install Node.js ' + oldest + ' or newer');
  process.exit(1);
}
