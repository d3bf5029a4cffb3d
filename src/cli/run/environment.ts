/**
 * The environment variables with which `blumfeld run` and `blumfeld prove` tell a command how to
 * reach its broker.
 */
import { resolve } from 'node:path';
import type { Environment } from '../../basics/environment.ts';
import { namesOtherMachine } from '../../basics/other-machine.ts';
import type { Broker } from '../../library/broker.ts';
import {
  buildClientVariables,
  type KafkaAddresses,
  REGISTRY_VARIABLES,
  replaceKnownVariables,
} from '../../library/client-variables.ts';
import { isProfilePath } from '../../library/like-option.ts';
import type { RunOptions } from './options.ts';

/** A running broker or cluster. */
export type RunningKafka = KafkaAddresses & Pick<Broker, 'stop' | 'containerBootstrapServers'>;

/**
 * Returns `environment` with the variables that tell clients the broker's address and login. If
 * `addressVariables` is empty, only replaces those that are set, because a login without its address
 * would mislead.
 */
export function buildCommandEnvironment(
  broker: RunningKafka,
  { addressVariables, broker: { users } }: Pick<RunOptions, 'addressVariables' | 'broker'>,
  environment: Environment,
): Environment {
  return {
    ...environment,
    // Its file has the address and the login of another cluster, which the tests must not reach.
    BLUMFELD_COMMAND_CONFIG: undefined,
    ...replaceKnownVariables(broker, environment),
    ...(addressVariables.length > 0 && buildClientVariables(broker, addressVariables, users, {})),
    // The registry's URL has no login. Without it, the commands read the schemas from the broker.
    ...(users !== undefined && { BLUMFELD_SCHEMA_REGISTRY: undefined }),
  };
}

/** For `prove`, whose application may have a registry of its own on this machine, and keeps that. */
export function buildApplicationEnvironment(
  broker: RunningKafka,
  options: Pick<RunOptions, 'addressVariables' | 'broker'>,
  environment: Environment,
): Environment {
  const ownRegistries = REGISTRY_VARIABLES.filter((name) => namesThisMachine(environment[name]));
  return {
    ...buildCommandEnvironment(broker, options, environment),
    ...Object.fromEntries(ownRegistries.map((name) => [name, environment[name]])),
  };
}

const namesThisMachine = (url: string | undefined): boolean =>
  url !== undefined && !namesOtherMachine(url);

/** Whether the user has chosen a registry on this machine for the command, which then keeps it. */
export const hasOwnRegistry = ({ SCHEMA_REGISTRY_URL: url }: Environment): boolean =>
  namesThisMachine(url);

/**
 * The variables that pass `--like`, `--worst-case` and the report directory on to the brokers that
 * the tests start themselves, through Blumfeld's test libraries.
 */
export function buildFixtureVariables(
  { broker: { like, worstCase } }: RunOptions,
  runDirectory: string,
): Environment {
  // `undefined` removes an inherited variable that a flag has turned off.
  return {
    // If `--like` names a file, make its path absolute, because build tools run tests in the
    // directories of their modules.
    BLUMFELD_LIKE: isProfilePath(like) ? resolve(like) : like,
    BLUMFELD_WORST_CASE: worstCase?.toString(),
    BLUMFELD_REPORT_DIR: runDirectory,
  };
}
