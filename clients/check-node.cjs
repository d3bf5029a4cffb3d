/**
 * Exits with one line unless this Node.js can build and test Blumfeld. `devEngines` in package.json has the releases.
 * This file is ES5 in CommonJS, so that any Node.js can run it.
 */
'use strict';

var range = require('../package.json').devEngines.runtime.version;
var running = process.versions.node.split('.').map(Number);

var alternatives = range.split(' || ').map(function (text) {
  var parts = /^(\^|>=)(\d+)\.(\d+)$/.exec(text);
  return { allowsNewerMajor: parts[1] === '>=', major: Number(parts[2]), minor: Number(parts[3]) };
});

function allowsRunning(oldest) {
  return running[0] === oldest.major ? running[1] >= oldest.minor : oldest.allowsNewerMajor && running[0] > oldest.major;
}

function describe(oldest) {
  return oldest.major + '.' + oldest.minor + (oldest.allowsNewerMajor ? ' or newer' : '');
}

if (!alternatives.some(allowsRunning)) {
  var remedy = 'install Node.js ' + alternatives.map(describe).join(', or ');
  console.error('blumfeld: Node.js ' + process.versions.node + ' cannot build Blumfeld; ' + remedy);
  process.exit(1);
}
