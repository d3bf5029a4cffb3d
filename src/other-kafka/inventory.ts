/**
 * Distinguishes what tests have written to an external Kafka from data that people have put there.
 * Each second, the fixture that has the lock stores digests of the cluster's contents in notes
 * (quotas of unused client ids). The next fixture may delete only:
 *
 * - a topic or group whose state still matches a stored digest. A clean end removes these digests,
 *   so a killed run has left it;
 * - an empty topic or group whose name matches a stored digest, which an unclosed client has
 *   created again. The digests of the latest names are kept after a clean end.
 *
 * A note that is late or missing leads to a refusal, and never to a deletion.
 */
import { createHash } from 'node:crypto';
import { listAcls } from '../admin/acls.ts';
import { formatListWithConjunction } from '../basics/shortened.ts';
import type { Kafka } from '../client/kafka.ts';
import { RetryBackoff } from '../client/retries.ts';
import { SettingsError } from '../config/settings-error.ts';
import type { Timer } from '../world/clock.ts';
import { type ClusterResource, listClusterResources } from './contents.ts';
import { ACLS_PRESENT_REASON } from './guard.ts';
import type { ClusterLock } from './lock.ts';
import {
  type FixtureNotesByName,
  fetchFixtureNotes,
  removeFixtureNote,
  writeFixtureNote,
} from './notes.ts';

type DigestKind = 'names' | 'states';

const UPDATE_INTERVAL_MS = 1000;
const LISTING_TIMEOUT_MS = 30_000;
const DIGEST_LENGTH = 8;
/**
 * How many digests one note holds. They are part of the note's client id, which has at most 32,767
 * bytes.
 */
const DIGESTS_PER_NOTE = 500;
const MAX_RETAINED_NAMES = DIGESTS_PER_NOTE;
const MAX_LISTED_RESOURCES = 20;

const computeDigest = (text: string): string =>
  createHash('sha256').update(text).digest('base64url').slice(0, DIGEST_LENGTH);

const filterNoteNames = (kind: DigestKind, notes: FixtureNotesByName) =>
  [...notes.keys()].filter((name) => name.startsWith(`${kind} `));

const parseDigests = (notes: Iterable<string>) =>
  new Set([...notes].flatMap((name) => name.split(' ').slice(1)));

const formatList = (descriptions: readonly string[]): string =>
  formatListWithConjunction(descriptions, MAX_LISTED_RESOURCES, ' and ', 'more');

export class TestDataInventory {
  readonly #kafka: Kafka;
  readonly #lock: ClusterLock;
  /**
   * The names of the digest notes in the cluster, by kind. They are tracked here and not read
   * again, because a broker may still return outdated ones.
   */
  readonly #notes: Readonly<Record<DigestKind, Set<string>>>;
  #pendingUpdate: Promise<void> = Promise.resolve();
  #timer: Timer | undefined;
  #isStopped = false;

  private constructor(kafka: Kafka, lock: ClusterLock, notes: FixtureNotesByName) {
    this.#kafka = kafka;
    this.#lock = lock;
    this.#notes = {
      names: new Set(filterNoteNames('names', notes)),
      states: new Set(filterNoteNames('states', notes)),
    };
  }

  /**
   * Examines the cluster, whose lock the caller must hold. Throws SettingsError unless tests have
   * written all its contents. Otherwise the caller has to delete these contents next.
   */
  static async openIfOnlyTestData(
    kafka: Kafka,
    lock: ClusterLock,
    address: string,
    log: (message: string) => void,
  ): Promise<TestDataInventory> {
    const inventory = new TestDataInventory(kafka, lock, await fetchFixtureNotes(kafka));
    const contents = await new RetryBackoff(kafka, LISTING_TIMEOUT_MS).run(() =>
      listClusterResources(kafka),
    );

    const nonTestResources = await inventory.#findNonTestResources(contents);
    const reasons =
      nonTestResources.length === 0
        ? []
        : [`${formatList(nonTestResources)}, which the fixtures cannot attribute to a test`];
    const acls = (await listAcls(kafka)) ?? [];
    if (acls.length > 0) reasons.push(ACLS_PRESENT_REASON);

    if (reasons.length > 0) {
      throw new SettingsError(
        `BLUMFELD_KAFKA leads to ${address}, which is not a throwaway cluster: it has ${reasons.join(', and ')}. ` +
          'Nothing was deleted. If a killed run or an unclosed client has left this, delete it; otherwise start a new, empty Kafka',
      );
    }

    if (contents.length > 0) {
      const contentsText = formatList(contents.map(({ description }) => description));
      log(`deleting what earlier tests have left: ${contentsText}`);
    }
    return inventory;
  }

  /**
   * Stores the digests of the contents every second until `stop`. Whatever is written in that time
   * counts as data of tests.
   */
  start(): void {
    if (this.#isStopped) return;
    this.#timer = this.#kafka.clock.after(
      UPDATE_INTERVAL_MS,
      () => void this.update().then(() => this.start()),
    );
  }

  /**
   * Stores the digests of the current contents. Failures are ignored, because a test may delete a
   * topic or stop a leader at any moment.
   */
  update(): Promise<void> {
    this.#pendingUpdate = this.#pendingUpdate
      .then(() => this.#recordContents())
      .catch(() => undefined);
    return this.#pendingUpdate;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    await this.#pendingUpdate;
  }

  /** Stops, and removes the digests of the states. Call it when the cluster has been emptied. */
  async close(): Promise<void> {
    await this.stop();
    await this.#replaceNotes('states', []);
  }

  async #findNonTestResources(contents: readonly ClusterResource[]): Promise<readonly string[]> {
    const nameDigests = parseDigests(this.#notes.names);
    const stateDigests = parseDigests(this.#notes.states);

    const nonTestResources: string[] = [];
    for (const resource of contents) {
      // For a group without offsets, the list of fingerprints is empty, so it passes. It has no
      // data to lose.
      const isInNotedState =
        resource.stateFingerprints?.every((state) => stateDigests.has(computeDigest(state))) ===
        true;
      if (isInNotedState) continue;

      // A noted name alone permits no deletion: a person may since have stored data under it.
      const isRecreatedByClient =
        nameDigests.has(computeDigest(resource.name)) && (await resource.mayBeAutoCreated());
      if (!isRecreatedByClient) nonTestResources.push(resource.description);
    }
    return nonTestResources;
  }

  async #recordContents(): Promise<void> {
    if (this.#isStopped) return;
    const contents = await listClusterResources(this.#kafka);
    // Check the lock after the read. A lost lock is never regained, so holding it now proves that
    // it was held during the read.
    await this.#lock.assertHeld();

    const nameDigests = new Set([
      ...parseDigests(this.#notes.names),
      ...contents.map(({ name }) => computeDigest(name)),
    ]);
    const retainedCount = Math.max(MAX_RETAINED_NAMES, contents.length);
    await this.#replaceNotes('names', [...nameDigests].slice(-retainedCount));

    const stateDigests = contents.flatMap(({ stateFingerprints = [] }) =>
      stateFingerprints.map(computeDigest),
    );
    await this.#replaceNotes('states', stateDigests.sort());
  }

  async #replaceNotes(kind: DigestKind, digests: readonly string[]): Promise<void> {
    const existingNoteNames = this.#notes[kind];
    const desiredNoteNames: string[] = [];
    for (let index = 0; index < digests.length; index += DIGESTS_PER_NOTE) {
      desiredNoteNames.push([kind, ...digests.slice(index, index + DIGESTS_PER_NOTE)].join(' '));
    }

    for (const name of desiredNoteNames.filter((noteName) => !existingNoteNames.has(noteName))) {
      await writeFixtureNote(name, { value: 1 }, this.#kafka);
      existingNoteNames.add(name);
    }

    // Obsolete notes are removed after the new ones are written, so that a run that is killed in
    // between still leaves digests of its data.
    const obsoleteNoteNames = [...existingNoteNames].filter(
      (name) => !desiredNoteNames.includes(name),
    );
    for (const name of obsoleteNoteNames) {
      await removeFixtureNote(name, this.#kafka);
      existingNoteNames.delete(name);
    }
  }
}
