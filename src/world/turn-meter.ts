/**
 * Measures the turns of the event loop, in the time of the machine. Tests cannot move this time.
 */
export interface EventLoopMeter {
  monotonic(): number;
  /**
   * The CPU time of the event loop's thread. It stands still while the process is stopped or waits
   * for a core.
   */
  getCpuTimeMs(): number;
  /**
   * Calls `run` once in each turn, until the returned function is called. It causes no turn itself.
   */
  onEachTurn(run: () => void): () => void;
}
