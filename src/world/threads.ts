/**
 * Threads for long computations. They share nothing with the event loop; messages are copied and
 * arrive in order.
 */

/** One end of the message channel between a thread and its parent. */
export interface Port {
  /**
   * The memory in `transferList` is part of the message. It is not copied, and the sender must not
   * use it again.
   */
  post(message: object, transferList?: readonly ArrayBuffer[]): void;
  /** Sets the listener. It is called from the next turn of the event loop on. */
  onMessage(listener: (message: unknown) => void): void;
  /**
   * The bytes of memory that the calling thread uses, including its garbage. Only a real worker
   * thread has this method.
   */
  heldBytes?(): number;
}

export interface Thread extends Port {
  /** Called if the thread ends by itself, which always indicates a failure. */
  onEnd(listener: (reason: Error) => void): void;
  /** Ends the thread immediately. */
  end(): Promise<void>;
}

export interface Threads {
  start(): Thread;
}
