/** Builds a test library for `install.mjs`. */
import { buildBroker, buildVersion, checkTools, fail, runScript, WITHOUT_EXECUTABLE } from './checkout.mjs';

/** The systems that can build an executable. On all others, the library contains the broker as JavaScript. */
const PLATFORMS = ['linux-x64', 'linux-arm64', 'darwin-arm64'];
const TOOLS = { java: ['npm', 'mvn'], python: ['npm'] };

/** Returns why the library gets no executable, or undefined if it gets one. */
function reasonForJavaScript() {
  const wanted = process.env.BLUMFELD_INSTALL ?? '';
  if (wanted === 'javascript') return 'BLUMFELD_INSTALL is javascript';
  if (wanted !== '') fail(`BLUMFELD_INSTALL is ${wanted}; set it to javascript, or remove it`, 2);
  const platform = `${process.platform}-${process.arch}`;
  if (!PLATFORMS.includes(platform)) return `no executable is built on ${platform}`;
  if (process.platform === 'linux' && process.report.getReport().header.glibcVersionRuntime === undefined)
    return 'the executable needs glibc, which this system lacks';
  return undefined;
}

async function install(language, rest) {
const reason = reasonForJavaScript();
const hasExecutable = reason === undefined;
checkTools([...(hasExecutable ? ['tar'] : []), ...TOOLS[language]]);
if (!hasExecutable) console.log(`blumfeld: ${reason}, so the library will run the broker with Node.js`);

await buildBroker();
const packaging = ['build/packaging/clients/this-machine.js', hasExecutable ? 'executable' : 'javascript', language, ...rest];
await runScript(
  packaging,
  `the library was not built; see above${hasExecutable ? `. If the executable is the cause, ${WITHOUT_EXECUTABLE}` : ''}`,
);
}

const [language = '', ...rest] = process.argv.slice(2);
if (!Object.hasOwn(TOOLS, language)) fail('use `node clients/install.mjs java`, or `pip install ./clients/python`', 2);

if (language === 'python' && rest[0] === '--version') console.log(buildVersion(language));
else await install(language, rest);
