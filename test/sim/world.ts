/** One or more nodes with their disks and their network, in one process. A seed determines everything that happens. */
import { parseOlderRelease } from '../../src/api/older/release.ts';
import { asError } from '../../src/basics/thrown.ts';
import { setInternalSizes } from '../../src/config/internal-sizes.ts';
import type { MetadataImage } from '../../src/machine/metadata/image.ts';
import { APIS, type ApiName } from '../../src/wire/generated/apis.ts';
import type { Checker, Replica } from './checker.ts';
import { ClusterModel } from './cluster-model.ts';
import { checkDeletion } from './deleted-disk.ts';
import { type ClientEndpoint, Environment, type Plan } from './environment.ts';
import { idsOf, type Layout } from './layouts.ts';
import { MetadataChecker } from './metadata-checker.ts';
import { ModelChecker } from './model-checker.ts';
import { RemovalChecker } from './removal-checker.ts';
import { ReplicaChecker } from './replica-checker.ts';
import type { SeededRandom } from './seeded-random.ts';
import { type Harm, SimulatedNode } from './simulated-node.ts';
import { Tolerance } from './tolerance.ts';
import { demand, Violation } from './violation.ts';
import { noteStep, stopEndlessStep } from './watchdog.ts';

export interface Workload {
  readonly layouts: readonly Layout[];
  /** Events that some seeds have to reach, or the workload would test nothing. */
  readonly events: readonly string[];
  /** Adapts the plan, and runs a world with it. */
  run(plan: Plan, random: SeededRandom): Promise<SimulatedWorld>;
}

const MAX_STEPS = 600_000;
const MAX_MS = 3_600_000;
const THOROUGH_EVERY_STEPS = 500;

export class SimulatedWorld extends Environment {
  readonly controllers: readonly SimulatedNode[];
  readonly brokers: readonly SimulatedNode[];
  /** Every node once, the controllers first. */
  readonly nodes: readonly SimulatedNode[];
  /** The processes in which Blumfeld's own client runs. */
  readonly processes: ClientEndpoint[] = [];
  readonly model = new ClusterModel();
  readonly tolerance = new Tolerance(this);
  readonly metadataChecker = new MetadataChecker(this);
  readonly replicaChecker = new ReplicaChecker(this);
  readonly checkers: Checker[] = [this.metadataChecker, this.replicaChecker, new ModelChecker(this), new RemovalChecker(this)];
  /** The number of faults that may have lost acknowledged records. */
  losses = 0;
  private readonly newestVersions: ReadonlyMap<number, number> | undefined;

  constructor(plan: Plan) {
    super(plan);
    const { controllers, brokers } = idsOf(plan.layout);
    const hooks = {
      onReady: (node: SimulatedNode) => this.check((checker) => checker.onReady?.(node)),
      onHarm: (node: SimulatedNode, harm: Harm) => {
        if (!this.tolerance.note(node, harm)) return;
        this.losses++;
        this.check((checker) => checker.onLoss?.());
      },
    };
    this.nodes = [...new Set([...controllers, ...brokers])].map((id) => new SimulatedNode(this, id, hooks));
    this.controllers = this.nodes.filter(({ id }) => controllers.includes(id));
    this.brokers = this.nodes.filter(({ id }) => brokers.includes(id));
    const apis = plan.like === undefined ? undefined : parseOlderRelease(plan.like).advertisedApis;
    this.newestVersions = apis && new Map(apis.map(({ apiKey, maxVersion }) => [apiKey, maxVersion]));
  }

  /** The version, or the newest one of an older release. */
  atMost(api: ApiName, version: number): number {
    return Math.min(version, this.newestVersions?.get(APIS[api].key) ?? version);
  }

  /** The newest image of any node. Undefined while no controller runs. */
  get image(): MetadataImage | undefined {
    if (this.controllers.every(({ broker }) => broker === undefined)) return undefined;
    const images = this.nodes.flatMap(({ broker }) => broker?.services.image ?? []);
    return images.reduce((newest, image) => (image.offset > newest.offset ? image : newest));
  }

  /** The replicas with a log on all running brokers. */
  replicas(brokers = this.brokers): Replica[] {
    const replicas: Replica[] = [];
    for (const node of brokers) {
      if (node.broker === undefined || node.isFailing) continue;
      for (const partition of node.broker.services.partitions.listCreated())
        if (partition.unavailabilityError === 0) replicas.push({ node, partition });
    }
    return replicas;
  }

  /** True if all nodes run, and every partition has a leader and all of its replicas in the ISR. */
  get isWhole(): boolean {
    const { image } = this;
    if (image === undefined || this.nodes.some(({ state }) => state !== 'up')) return false;
    if (this.brokers.some(({ id }) => image.brokers.get(id)?.fenced !== false)) return false;
    for (const topic of image.topicsByName.values())
      for (const { isr, replicas, leader } of topic.partitions.values())
        if (isr.length < replicas.length || leader < 0) return false;
    return true;
  }

  check(run: (checker: Checker) => void): void {
    const wasChecking = this.isChecking;
    this.isChecking = true;
    try {
      for (const checker of this.checkers) run(checker);
    } finally {
      this.isChecking = wasChecking;
    }
  }

  /** Most steps wake one node or none, and the checks of all nodes would take a fifth of the time. */
  private checkStep(): void {
    const woken = this.nodes.filter(({ clock }) => clock.wasWoken);
    for (const { clock } of woken) clock.wasWoken = false;

    const step = { nodes: woken, replicas: this.replicas(woken) };
    this.check((checker) => checker.afterStep?.(step));
  }

  override beforeLogRead(): void {
    try {
      this.check((checker) => checker.beforeLogRead?.());
    } catch (error) {
      // The broker would take it for a failure of its read.
      this.fail(error);
    }
  }

  /** Starts all nodes, and runs the scenario. Rejects with a Violation that contains the seed and the end of the trace. */
  async run(scenario: () => Promise<void>): Promise<this> {
    const { plan } = this;
    // In a real node, an unhandled rejection would end the process.
    const uncaught = (error: unknown): void => this.fail(error);
    process.on('unhandledRejection', uncaught);
    setInternalSizes(plan.sizes ?? {});
    try {
      await stopEndlessStep(() => this.runSteps(scenario));
      await this.checkDeletions();
      return this;
    } catch (error) {
      // After a livelock, this ends the loop of steps.
      this.fail(error);
      const why = error instanceof Violation ? error.message : ((error as Error).stack ?? String(error));
      throw new Violation(`SEED=${plan.seed} fails: ${why}\n${JSON.stringify(plan)}\n${this.trace.last}`, { cause: error });
    } finally {
      setInternalSizes({});
      process.off('unhandledRejection', uncaught);
    }
  }

  private async checkDeletions(): Promise<void> {
    for (const node of this.nodes) {
      for (const [index, disk] of node.disksAfterDeaths.entries())
        await checkDeletion(node, disk, `after its death number ${index + 1}`);
      await checkDeletion(node, node.files.copy(), 'at the end');
    }
  }

  private async runSteps(scenario: () => Promise<void>): Promise<void> {
    const { scheduler } = this;
    let isOver = false;
    for (const node of this.nodes) node.start();
    void this.supervise(scenario()).finally(() => void (isOver = true));

    for (let steps = 1; !isOver && this.failure === undefined; steps++) {
      noteStep();
      const isMore = await scheduler.step();
      this.checkStep();
      if (steps % THOROUGH_EVERY_STEPS === 0) this.check((checker) => checker.thoroughly?.());
      demand(isMore || isOver, () => 'deadlock: no events are left, but the scenario has not ended');
      demand(
        steps < MAX_STEPS && scheduler.nowMs < MAX_MS,
        () => `livelock: the scenario has not ended after ${steps} steps and ${scheduler.nowMs} ms`,
      );
    }
    if (this.failure !== undefined) throw asError(this.failure);
  }
}
