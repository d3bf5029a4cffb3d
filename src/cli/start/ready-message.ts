/** The ready message: one line for programs, which parse its beginning, or several short lines for people. */

export interface ReadyFacts {
  readonly bootstrapServers: string;
  readonly dataDirs: readonly string[];
  readonly sinceMs: number;
  readonly isLikeProduction: boolean;
  /** True if the internal topics get several replicas. */
  readonly isReplicated?: boolean;
  /** The older release that the broker imitates, such as `kafka:2.8`. */
  readonly like?: string | undefined;
  /** True if a listener without authentication accepts connections on all addresses. */
  readonly isOpen: boolean;
  /** URL of the control interface and the console. */
  readonly control: string | undefined;
  /** URL of the broker's own schema registry. */
  readonly schemaRegistry?: string | undefined;
}

/** The line with the addresses starts the same way in both forms, because some programs run the command in a terminal. */
export function readyMessage(facts: ReadyFacts, isTerminal: boolean): string {
  const { bootstrapServers, dataDirs, sinceMs, isLikeProduction, like, isOpen, control, schemaRegistry } = facts;
  const data = dataDirs.join(', ');
  const defaults = facts.isReplicated === true ? 'no rebalance delay' : 'no rebalance delay, one replica';
  if (!isTerminal) {
    const development = isLikeProduction ? '' : ` (development defaults: ${defaults}; --like-production for Apache Kafka's)`;
    const release = like === undefined ? '' : `; behaves like ${like}`;
    const open = isOpen ? '; listens on all addresses, no authentication' : '';
    const console = control === undefined ? '' : `; control at ${control}`;
    const registry = schemaRegistry === undefined ? '' : `; schema registry on ${schemaRegistry}`;
    return `blumfeld is ready on ${bootstrapServers}, data in ${data}, ${sinceMs} ms since the process began${development}${release}${open}${registry}${console}\n`;
  }
  const lines = [
    ...(control === undefined ? [] : [`Console: ${control}`]),
    `blumfeld is ready on ${bootstrapServers}, ${sinceMs} ms after its start`,
    `Data: ${data}`,
    ...(schemaRegistry === undefined ? [] : [`Schema registry: ${schemaRegistry}`]),
    ...(like === undefined ? [] : [`Behaves like ${like}`]),
    ...(isLikeProduction ? [] : [`Development defaults: ${defaults} (--like-production: Apache Kafka's)`]),
    ...(isOpen ? ['Open to the network without authentication (--host localhost: only for this machine)'] : []),
  ];
  return `${lines.join('\n')}\n`;
}
