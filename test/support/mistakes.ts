/** The mistakes that the manual's examples claim to catch. Each of these examples also runs with its mistake, and has to fail. */
import { examplesIn } from './examples.ts';

export interface Mistake {
  readonly page: string;
  readonly right: string;
  readonly wrong: string;
  /** What the failed assertion prints. An example that does not compile fails, too, but without this text. */
  readonly failure: RegExp;
}

const TWICE_IN_JUNIT = /expected: <\[one\]> but was: <\[one, one\]>/;

export const MISTAKES = {
  // The reporters of Node.js print the totals before or after the failures.
  node: { page: 'docs/node.md', right: 'idempotent: true', wrong: '', failure: /^(?=[^]*\+ +'one')(?=[^]*\bfail 1\b)/ },
  transaction: { page: 'docs/transactions.md', right: 'abort()', wrong: 'commit()', failure: /\+ +'first'/ },
  go: {
    page: 'docs/go.md',
    right: 'kgo.NewClient(',
    wrong: 'kgo.NewClient(kgo.DisableIdempotentWrite(), ',
    failure: /offset 1, error <nil>/,
  },
  python: {
    page: 'clients/python/README.md',
    right: ', "enable.idempotence": True',
    wrong: '',
    failure: /\['one', 'one'\] == \['one'\]/,
  },
  java: {
    page: 'clients/java/README.md',
    right: 'kafka.clientSettings()',
    wrong: 'java.util.Map.<String, Object>of("bootstrap.servers", kafka.bootstrapServers(), "enable.idempotence", false)',
    failure: TWICE_IN_JUNIT,
  },
  kotlin: {
    page: 'docs/kotlin.md',
    right: 'kafka.clientSettings()',
    wrong: 'kafka.clientSettings() + ("enable.idempotence" to false)',
    failure: TWICE_IN_JUNIT,
  },
  spring: {
    page: 'docs/spring.md',
    right: '@SpringBootTest',
    wrong: '@SpringBootTest(properties = "spring.kafka.producer.acks=1")',
    failure: /expected: <1> but was: <2>/,
  },
} satisfies Record<string, Mistake>;

export function exampleWith({ page, right, wrong }: Mistake): string {
  const example = examplesIn(page).find(({ text }) => text.includes(right));
  if (example === undefined) throw new Error(`${page} has no example with ${right}: update its entry in MISTAKES`);
  return example.text.replace(right, wrong);
}
