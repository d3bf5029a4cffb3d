/**
 * Fails if today's build admits a client that neither the last release nor Apache Kafka admits.
 * `node build/compat/released/admissions.js BUILT_RELEASE`
 */
import { join } from 'node:path';
import { Checks } from '../checks.ts';
import { askBlumfeld } from '../set-ups/blumfeld.ts';
import { ALL_SET_UPS } from '../set-ups/cases/all.ts';
import { checkEachSetUp } from '../set-ups/each-set-up.ts';
import { readRecording, RECORDING_FILE } from '../set-ups/recording.ts';
import { type Answers, type Mode, type SetUp, START } from '../set-ups/set-up.ts';
import { type FlaggedClient, type Flags, formatFlags, listFlaggedClients } from './flagged-clients.ts';

interface Start extends Flags {
  readonly name: string;
  readonly mode: Mode;
}

/** Only the image gives the flags to the broker of a set-up. */
const STARTS: readonly Start[] = [
  { name: 'testcontainers', mode: 'testcontainers', hasUser: false, hasTls: false },
  { name: 'image', mode: 'image', hasUser: false, hasTls: false },
  { name: 'image, --user', mode: 'image', hasUser: true, hasTls: false },
  { name: 'image, --tls auto', mode: 'image', hasUser: false, hasTls: true },
  { name: 'image, --tls auto --user', mode: 'image', hasUser: true, hasTls: true },
];

const [checkout] = process.argv.slice(2);
if (checkout === undefined) throw new Error('name the folder of the built release, which compat/released/build prints');
const release = { checkout };

const checks = new Checks();
const startsWithAdmission = new Set<Start>();

/** A refused client has 0, one that the authorizer stops has 1, and any other has 2. */
function rankRights(answers: Answers, question: string | undefined): number {
  const answer = question === undefined ? undefined : answers.get(question);
  if (answer === undefined) return 0;
  return answer.startsWith('may not') ? 1 : 2;
}

/** Returns one line for each new admission. */
async function findNewAdmissions(setUp: SetUp, start: Start, kafka: Answers, folder: string): Promise<string[]> {
  const flags = formatFlags(start);
  const clients = listFlaggedClients(setUp, start);
  const { answers: today } = await askBlumfeld(setUp, start.mode, join(folder, 'today'), { flags, clients });

  const getsMoreThanOnKafka = ({ question, recordedQuestion }: FlaggedClient): boolean =>
    rankRights(today, question) > rankRights(kafka, recordedQuestion);
  const isAdmittedByBoth = (client: FlaggedClient): boolean =>
    client.listener.isController !== true && today.has(client.question) && !getsMoreThanOnKafka(client);
  if (clients.some(isAdmittedByBoth)) startsWithAdmission.add(start);

  const suspects = clients.filter(getsMoreThanOnKafka);
  if (suspects.length === 0) return [];

  const released = await askBlumfeld(setUp, start.mode, join(folder, 'release'), { ...release, flags, clients: suspects });
  const refusal = released.answers.get(START) === 'yes' ? 'is refused' : `no start (${released.messages})`;
  return suspects
    .filter(({ question }) => rankRights(today, question) > rankRights(released.answers, question))
    .map(
      ({ question }) => `ADMITS ${question}: ${today.get(question)}; the release: ${released.answers.get(question) ?? refusal}`,
    );
}

await checkEachSetUp(ALL_SET_UPS, checks, async (setUp, folder) => {
  const kafka = readRecording(setUp);
  if (kafka === undefined) throw new Error(`${RECORDING_FILE} lacks this version of the set-up; see compat/set-ups/README.md`);

  for (const [index, start] of STARTS.entries()) {
    const faults = await findNewAdmissions(setUp, start, kafka.answers, join(folder, String(index)));
    checks.check(`${setUp.name} (${start.name})`, faults.join('\n') || undefined);
  }
});

// A build that never starts, or clients that cannot log in, would pass all checks above.
for (const start of process.env['ONLY'] === undefined ? STARTS : []) {
  checks.check(`some set-up admits a client (${start.name})`, startsWithAdmission.has(start) ? undefined : 'none does');
}
checks.end();
