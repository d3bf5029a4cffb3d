import { expect } from 'chai';
import { parseStartWords } from '../support/described-start.ts';
import { FilesInMemory } from '../support/files-in-memory.ts';

describe('--tls and --user', () => {
  const files = new FilesInMemory();
  files.makeDirectory('/run');
  files.writeFile('/run/bob', '@hunter:2\n');

  function options(userTexts: readonly string[], environment = {}, tlsText?: string): unknown {
    const words = [...userTexts.flatMap((text) => ['--user', text]), ...(tlsText ? ['--tls', tlsText] : [])];
    const { tls, users } = parseStartWords(words, environment, files);
    return { tls, users };
  }

  it('accept a password in the argument, a file or an environment variable', () => {
    const users = { alice: 'a:b', bob: '@hunter:2', 'carol@example.org': 'c' };
    const environment = { BLUMFELD_PASSWORD_CAROL_EXAMPLE_ORG: 'c' };
    expect(options(['alice:a:b', 'bob:@/run/bob', 'carol@example.org'], environment, 'auto')).to.deep.equal({
      tls: 'auto',
      users,
    });
    expect(options([])).to.deep.equal({ tls: undefined, users: undefined });
  });

  const wrong: Record<string, readonly [readonly string[], string]> = {
    'no password': [['bob'], '--user bob has no password; set BLUMFELD_PASSWORD_BOB, or write --user bob:@FILE or bob:PASSWORD'],
    'an empty one': [['bob:'], '--user bob has no password'],
    'no name': [[':hunter2'], '--user has no name'],
    'a name twice': [['bob:hunter2', 'bob:hunter2'], '--user bob is given twice'],
    'no file': [
      ['bob:@hunter2'],
      '--user bob:@FILE names a file that cannot be read (ENOENT); a password that begins with @ belongs in BLUMFELD_PASSWORD_BOB',
    ],
  };
  for (const [what, [user, message]] of Object.entries(wrong))
    it(`reject ${what} without showing a password`, () => {
      expect(() => options(user))
        .to.throw(message)
        .with.property('message')
        .that.does.not.contain('hunter2');
    });

  it('reject any value other than auto for --tls', () => {
    expect(() => options([], {}, 'server.pem')).to.throw('--tls takes only auto, which creates certificates, not server.pem');
  });
});
