/**
 * Each step of a SASL mechanism receives a token, and returns a challenge, the client's principal,
 * or a rejection.
 */
import type { MetadataImage } from '../../machine/metadata/image.ts';
import type { Principal } from '../../wire/requester.ts';
import type { Clock } from '../../world/clock.ts';
import type { DocumentFetcher } from '../../world/http.ts';
import type { Files } from '../../world/files.ts';
import type { Random } from '../../world/random.ts';
import type { JaasModule } from '../jaas.ts';

/** Access to the files and URLs that settings may refer to, and to the machine's time. */
export interface SaslResources {
  readonly documentFetcher: DocumentFetcher;
  readonly files: Files;
  /**
   * The machine's real time. Clients sign IAM logins with it, even if the broker has a virtual
   * clock.
   */
  readonly machineClock: Pick<Clock, 'now'>;
  /**
   * Aborted when the node stops, which ends the background refresh of OAuth keys. If it is
   * undefined, that refresh does not run.
   */
  readonly stopSignal?: AbortSignal | undefined;
}

/** The settings of a mechanism, which are read when the broker starts. */
export interface MechanismSettings extends SaslResources {
  /** The listener's name in upper case. */
  readonly listenerName: string;
  /** In Kafka's spelling, such as SCRAM-SHA-256. */
  readonly mechanism: string;
  /**
   * The login module for this listener and mechanism; undefined if `sasl.jaas.config` is not set.
   */
  readonly loginModule: JaasModule | undefined;
  /**
   * The value for this listener and mechanism, or else for this listener, or else the broker-wide
   * value or default.
   */
  getConfig(name: string): string | undefined;
  /**
   * Returns the value of a Java system property in KAFKA_OPTS, or else the value of the setting
   * with the same name.
   */
  getSystemProperty(name: string): string | undefined;
  /**
   * Whether the broker imitates an Apache Kafka release older than `major.minor`, as with `--like
   * kafka:2.8`.
   */
  imitatesReleaseBefore(major: number, minor: number): boolean;
}

/** The services that mechanisms use during an authentication. */
export interface AuthenticationServices {
  readonly clock: Clock;
  readonly random: Random;
  readonly image: MetadataImage;
}

export type SaslStep =
  /** The client has to respond. */
  | { readonly kind: 'challenge'; readonly token: Buffer }
  | {
      readonly kind: 'done';
      /** The last message to the client. It is often empty. */
      readonly token: Buffer;
      readonly principal: Principal;
      /**
       * When the client's credentials expire, as a time of `clock.now()`; undefined if they do not
       * expire.
       */
      readonly expiresAtMs?: number | undefined;
    }
  /**
   * If `message` is set, the client receives it (as with Kafka's SaslAuthenticationException).
   * Otherwise, the client learns only that its credentials are invalid (as with Java's
   * SaslException). The message must not reveal whether a user exists. `reason` is only logged.
   */
  | {
      readonly kind: 'refused';
      readonly message?: string | undefined;
      readonly reason?: string | undefined;
    };

export interface SaslExchange {
  /**
   * Processes the client's next message, and returns a challenge, its principal or a refusal.
   * Returns a promise only if the step has to wait.
   */
  evaluateResponse(token: Buffer): SaslStep | Promise<SaslStep>;
}

export type SaslExchangeFactory = (services: AuthenticationServices) => SaslExchange;

/**
 * Reads and validates the settings of a mechanism, and returns the factory that starts its exchange
 * with a client. Throws SettingsError.
 */
export type MechanismSetup = (settings: MechanismSettings) => SaslExchangeFactory;
