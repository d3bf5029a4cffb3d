/** The work of `blumfeld profile`, which other commands do not load. */
import { APIS_WITH_ALL_VERSIONS } from '../../api/older/codecs.ts';
import { parseOlderRelease } from '../../api/older/release.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { truncateText } from '../../basics/shortened.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { ClientConfig } from '../../client/kafka-client.ts';
import { clusterProfile, type Selection } from '../../profile/cluster-profile.ts';
import { type Change, differencesOf } from '../../profile/differences.ts';
import { jsonSchemaText } from '../../profile/format.ts';
import { gapLines, openGaps, type Profile } from '../../profile/profile.ts';
import { MAX_PROFILE_BYTES, MAX_PROFILE_MIB, readProfile } from '../../profile/profile-file.ts';
import { profileText } from '../../profile/profile-text.ts';
import { findPatternError } from '../../wire/re2-pattern.ts';
import { NodeFiles } from '../../world/node-files.ts';
import { clientOf } from '../client/client-config.ts';
import type { Session } from '../client/command.ts';
import { EXIT, Failure, failureOf } from '../client/failure.ts';
import { ReaderGone, warn } from '../client/output.ts';

const SHOWN_LENGTH = 200;

/** Has its own client, because releases before 2.0 describe configs or ACLs only in versions that Apache Kafka 4 lacks. */
export async function profileAt(config: ClientConfig, selection: Selection): Promise<Profile> {
  const kafka = clientOf({ ...config, apis: APIS_WITH_ALL_VERSIONS });
  try {
    return await clusterProfile({ kafka, isIam: config.login?.isIam === true, imitationOf: parseOlderRelease }, selection);
  } finally {
    kafka.warnOfUnreached();
    kafka.close();
  }
}

export const printJsonSchema = ({ out }: Session): Promise<void> => out.write(jsonSchemaText());

export async function printProfile({ client, out }: Session, selection: Selection): Promise<void> {
  const profile = await profileAt(client.config, selection);
  const text = profileText(profile);
  if (text.length > MAX_PROFILE_BYTES)
    throw new Failure(`The profile has more than ${MAX_PROFILE_MIB} MiB; select fewer topics with --topics`);
  await out.write(text);
  if (profile.topics.size === 0) warn(`no topic matches ${selection.topicPattern} with its whole name`);
  for (const line of gapLines(openGaps(profile))) warn(`unknown: ${line}`);
}

/** The exit code 1 always means a change. */
export async function checkProfile(
  { client, out, isJson }: Session,
  file: string,
  registry: Selection['registry'],
): Promise<void> {
  const expected = await failingWith(EXIT.misused, async () => expectedIn(file));
  const { changes, notCompared, isInterrupted } = await failingWith(EXIT.unreachable, async () =>
    differencesOf(expected, await profileAt(client.config, { topicPattern: expected.topicPattern, expected, registry })),
  );
  try {
    for (const change of changes) await (isJson ? out.json(change) : out.line(lineOf(change)));
    if (isJson) for (const [what, reason] of notCompared) await out.json({ what, notCompared: reason });
  } catch (error) {
    if (!(error instanceof ReaderGone)) warn(getErrorMessage(error));
  }
  for (const line of gapLines(notCompared)) warn(`not compared: ${line}`);
  if (changes.length > 0)
    throw new Failure(`The cluster differs from ${file} in ${formatCountWithNoun(changes.length, 'place')}`);
  if (isInterrupted) throw new Failure(`The cluster did not answer for all parts of ${file}; try again`, EXIT.unreachable);
  warn(`The cluster matches ${file}${notCompared.size > 0 ? ', as far as it was compared' : ''}`);
}

const failingWith = <T>(exitCode: number, run: () => Promise<T>): Promise<T> =>
  run().catch((error: unknown) => {
    throw new Failure(getErrorMessage(failureOf(error)), exitCode);
  });

function expectedIn(file: string): Profile {
  const { profile, errorAt } = readProfile(file, new NodeFiles());
  const problem = findPatternError(profile.topicPattern ?? '');
  if (problem !== undefined) throw errorAt(['topicPattern'], `this is not a regular expression: ${problem}`);
  try {
    return { ...profile, release: profile.release && parseOlderRelease(profile.release).name };
  } catch (error) {
    throw errorAt(['release'], getErrorMessage(error).replace(/^like: /, ''));
  }
}

function lineOf({ what, file, cluster }: Change): string {
  const shown = (value: Change['file']): string => truncateText(String(value ?? 'absent'), SHOWN_LENGTH) || 'empty';
  return `${what}: ${shown(file)} in the file, ${shown(cluster)} in the cluster`;
}
