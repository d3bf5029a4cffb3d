/** JAAS text in the different forms in which users write it. */
import { expect } from 'chai';
import { type JaasModule, parseJaasModule, parseJaasSections } from '../../src/security/jaas.ts';

const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule';
const SCRAM = 'org.apache.kafka.common.security.scram.ScramLoginModule';

const optionsOf = ({ options }: JaasModule): Record<string, string> => Object.fromEntries(options);

const optionsIn = (options: string): Record<string, string> => optionsOf(parseJaasModule(`${PLAIN} required ${options}`, 'it'));

const problemOf = (text: string): string => {
  try {
    parseJaasModule(text, 'sasl.jaas.config');
  } catch (error) {
    return (error as Error).message;
  }
  return 'no problem';
};

describe('The text of a login module', () => {
  it('may contain options with and without quotes, several lines, and comments', () => {
    const text = `${PLAIN} required\n  username="alice" // who\n  password='won"der' /* a\n secret */ user_bob=b-u_i$l.der\n;`;
    const module = parseJaasModule(text, 'it');
    expect(module.className).to.equal(PLAIN);
    expect(optionsOf(module)).to.deep.equal({ username: 'alice', password: 'won"der', user_bob: 'b-u_i$l.der' });
  });

  it("may contain Java's escapes", () => {
    expect(optionsIn(String.raw`a="\"q\" \\ \x \t\101\60" ;`)).to.deep.equal({ a: '"q" \\ x \tA0' });
  });

  it('may contain spaces, symbols and letters of any alphabet within quotes', () => {
    expect(optionsIn('a=" pä;ss=w{o}rd/ " ;')).to.deep.equal({ a: ' pä;ss=w{o}rd/ ' });
  });

  it('causes an error that names the missing part, but shows no secrets', () => {
    const problems: Record<string, string> = {
      '': 'the class of a login module is missing',
      [PLAIN]: '"required" is missing after the class of a login module',
      [`${PLAIN} username="alice" password="tiger";`]: '"required" is missing after the class of a login module',
      [`${PLAIN} required username="alice" password="tiger"`]: '; is missing after the last option, password',
      [`${PLAIN} required password="tiger;`]: 'a quote has no end on its line',
      [`${PLAIN} required password=tiger lily;`]:
        'what follows password is not an option (name="value"); put the value of password into quotes, and a ; after the last option',
      [`${PLAIN} required password=1234;`]: 'the value of password is missing, or needs quotes',
      [`${PLAIN} required password=-tiger;`]: 'the value of password is missing, or needs quotes',
      [`${PLAIN}\u00a0required password="tiger";`]:
        '"required" is missing after the class of a login module; there is a no-break space, as web pages have them: type a plain one',
      [`${PLAIN} required password=ti;ger;`]: 'there is more than one login module, or a ; in a value without quotes',
    };
    for (const [text, problem] of Object.entries(problems)) {
      expect(problemOf(text)).to.equal(`sasl.jaas.config: ${problem}`);
      expect(problemOf(text)).not.to.match(/tiger|lily|ger;|1234/);
    }
  });
});

describe('A JAAS file', () => {
  it('may contain several login modules in a section', () => {
    const text = `KafkaServer {\n  ${PLAIN} required user_a="b";\n  ${SCRAM} required;\n};\nsasl_ssl.KafkaServer { ${SCRAM} required; };`;
    const sections = parseJaasSections(text, 'jaas.conf');
    expect([...sections].map(([name, modules]) => [name, modules.map(({ className }) => className)])).to.deep.equal([
      ['KafkaServer', [PLAIN, SCRAM]],
      ['sasl_ssl.KafkaServer', [SCRAM]],
    ]);
  });

  it('causes an error that names the line of the missing part', () => {
    const withoutEnd = `KafkaServer {\n  ${PLAIN} required\n    password="tiger"\n};`;
    expect(() => parseJaasSections(withoutEnd, 'jaas.conf')).to.throw(
      'jaas.conf, line 4: what follows password is not an option',
    );
    expect(() => parseJaasSections(`KafkaServer {\n ${PLAIN} required;\n}`, 'jaas.conf')).to.throw('; is missing after the } of');
  });

  it('may not repeat a section, and needs a name and an equals sign in each option', () => {
    expect(() => parseJaasSections('A {}; A {}; \n', 'jaas.conf')).to.throw('there are two sections A');
    expect(parseJaasSections('A { /* none */ };\n', 'jaas.conf').size).to.equal(1);
    for (const option of ['1="a";', 'a "=" b;']) expect(() => optionsIn(option)).to.throw('is not an option');
  });
});
