/** The output of test runners, as their current releases print it. */
import { spawnSync } from 'node:child_process';
import { expect } from 'chai';
import {
  extractFailureLines,
  haveTestsPassed,
  hasTestResults,
  describeCommandFailure,
  reportsRefusedWrite,
} from '../../../src/prove/reporting/test-output.ts';

const FAILURES: Readonly<Record<string, readonly [printed: string, reason: string]>> = {
  TAP: ['ok 1 - connects\nnot ok 2 - reads an order\n  ---\n  error: 3 is not 4\n', 'the test reads an order failed'],
  'Node.js': ['✔ connects (2.1ms)\n✖ reads an order (30.5ms)\n  AssertionError\n', 'the test reads an order failed'],
  pytest: [
    '1 passed\nFAILED test_shop.py::test_reads - KafkaTimeoutError: timed out\n',
    'the test test_shop.py::test_reads ran out of time',
  ],
  unittest: [
    'E\n=====\nERROR: test_reads (test_shop.Orders.test_reads)\n-----\nTimeoutError: 5\n\nRan 2 tests in 5.1s\n\nFAILED (errors=1)\n',
    'the test test_reads ran out of time',
  ],
  Go: ['--- FAIL: TestReads (0.01s)\n    shop_test.go:7: context deadline exceeded\n', 'the test TestReads ran out of time'],
  Jest: [
    'FAIL ./shop.test.js\n  ● orders › reads an order\n\n    Exceeded timeout of 5000 ms\n',
    'the test orders › reads an order ran out of time',
  ],
  Vitest: [' FAIL  shop.test.ts > reads an order\nAssertionError: 3\n', 'the test shop.test.ts > reads an order failed'],
  Mocha: [
    '  1 passing (2s)\n  1 failing\n\n  1) orders\n       reads:\n     Error: Timeout of 2000ms exceeded.\n',
    'the test orders ran out of time',
  ],
  Gradle: ['ShopTest > reads() FAILED\n    AssertionFailedError at ShopTest.java:9\n', 'the test ShopTest > reads() failed'],
  Maven: ['[ERROR] Failures: \n[ERROR]   ShopTest.reads:9 expected: <4> but was: <3>\n', 'the test ShopTest.reads:9 failed'],
};

describe('The output of test runners', () => {
  for (const [runner, [printed, reason]] of Object.entries(FAILURES))
    it(`names the failed test of ${runner}`, () => {
      expect(describeCommandFailure(printed)).to.equal(reason);
      expect([haveTestsPassed(printed), hasTestResults(printed)]).to.deep.equal([false, true]);
    });

  it('shows tests that have passed', () => {
    for (const printed of [
      '  12 passing (3s)',
      '=== 3 passed in 1.2s ===',
      '# pass 4\n# fail 0',
      'ℹ pass 4',
      'ok  \tshop\t0.1s',
      '[INFO] BUILD SUCCESS',
    ])
      expect(haveTestsPassed(printed), printed).to.equal(true);
    expect(hasTestResults('Starting the tests. 0 passed')).to.equal(false);
  });

  it('is explained by the lines from the failed test on, or by the last lines', () => {
    expect(extractFailureLines('ok 1 - a\nnot ok 2 - b\n\n  error: 3')).to.deep.equal(['not ok 2 - b', '  error: 3']);
    expect(extractFailureLines(`${'trying\n'.repeat(50)}no config`).at(-1)).to.equal('no config');
    expect(extractFailureLines(`Error: no config\n${'    at start (main.js:1)\n'.repeat(50)}`)).to.deep.equal([
      'Error: no config',
    ]);
    expect(describeCommandFailure('no config')).to.equal('the command failed');
  });
});

describe('The excerpt of a crash', () => {
  const LOG = 'Error: an earlier one\n' + 'working\n'.repeat(20);

  function expectMessage(output: string, message: string): void {
    const lines = extractFailureLines(`${LOG}${output}`);
    expect(lines.join('\n')).to.include(message).and.not.to.include('an earlier one');
    expect(lines).to.have.length(12);
    expect(lines.at(-1)).to.equal(output.trimEnd().split('\n').at(-1));
  }

  for (const statement of ['throw error', 'Promise.reject(error)', 'console.error(error)'])
    it(`has the message above the properties of an error in Node.js, after ${statement}`, () => {
      const program = `
        class RetriesExceeded extends Error { name = 'RetriesExceeded'; }
        const error = new RetriesExceeded(['no', 'leader'].join(' '));
        for (let n = 0; n < 20; n++) error['field' + n] = n;
        ${statement};`;
      expectMessage(spawnSync(process.execPath, ['-e', program], { encoding: 'utf8' }).stderr, 'RetriesExceeded: no leader');
    });

  const TRACEBACK = 'Traceback (most recent call last):\n  File "billing.py", line 3, in <module>\n    bill()\n';
  const CRASHES: Readonly<Record<string, readonly [before: string, message: string, repeated: string]>> = {
    Python: [TRACEBACK, 'pydantic_core.ValidationError: 9 validation errors for Order', 'sum\n  Field required\n'],
    'Python, with any name': [TRACEBACK, 'psycopg.errors.UniqueViolation: duplicate key', 'closing a connection\n'],
    Java: [
      '',
      'Exception in thread "main" java.lang.IllegalStateException: no leader',
      '\tat Billing.main(Billing.java:9)\nCaused by: java.io.IOException: closed\n\tat Billing.send(Billing.java:4)\n\t... 1 more\n',
    ],
    'a log in Java': [
      '',
      'org.apache.kafka.common.KafkaException: no leader',
      '\tat Billing.main(Billing.java:9)\nINFO closed\n',
    ],
    Go: ['', 'panic: no leader', '\ngoroutine 1 [running]:\nmain.bill(...)\n\t/app/main.go:9 +0x25\n'],
    "Go's runtime": ['', 'fatal error: concurrent map writes', '\ngoroutine 7 [running]:\nmain.bill()\n\t/app/main.go:9\n'],
  };
  for (const [language, [before, message, repeated]] of Object.entries(CRASHES))
    it(`has the message of ${language}`, () => expectMessage(`${before}${message}\n${repeated.repeat(15)}`, message));
});

describe('The error of a refused write', () => {
  it('counts in the report of a test', () => {
    const lines = [
      '  KafkaJSProtocolError: Not authorized to access topics: [Topic authorization failed]',
      'E   cimpl.KafkaException: KafkaError{code=TOPIC_AUTHORIZATION_FAILED,val=29}',
      '[ERROR]   OrdersTest.writes:31 » Execution org.apache.kafka.common.errors.TopicAuthorizationException',
      '    orders_test.go:31: kafka server: The client is not authorized to access this topic',
    ];
    expect(lines.filter(reportsRefusedWrite)).to.deep.equal(lines);
  });

  it("does not count in a client's log", () => {
    const lines = [
      '{"level":"ERROR","logger":"kafkajs","error":"Not authorized to access topics: [Topic authorization failed]"}',
      '[kafka-producer-network-thread | orders] ERROR Metadata - Topic authorization failed for topics [orders]',
      '%5|1700000000.123|PARTCNT|rdkafka#producer-1| Broker: Topic authorization failed',
      '2026/01/02 10:00:00 TOPIC_AUTHORIZATION_FAILED',
    ];
    expect(lines.filter(reportsRefusedWrite)).to.deep.equal([]);
  });
});
