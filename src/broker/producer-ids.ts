/**
 * Assigns producer ids (KIP-98) from blocks that the controller records (KIP-730), so that they are
 * never assigned twice.
 */
export interface ProducerIdBlock {
  readonly firstProducerId: number;
  readonly size: number;
}

/**
 * Returns a function that hands out the next producer id. When a block is used up, a single call of
 * `allocateBlock` fetches the next one, and concurrent callers wait for it.
 */
export function createProducerIdAllocator(
  allocateBlock: () => Promise<ProducerIdBlock>,
): () => Promise<number> {
  let remainingIds: number[] = [];
  let pendingRefill: Promise<void> | undefined;

  const refill = async (): Promise<void> => {
    try {
      const { firstProducerId, size } = await allocateBlock();
      // In descending order, so that `pop` returns the lowest id.
      remainingIds = Array.from({ length: size }, (_unused, i) => firstProducerId + size - 1 - i);
    } finally {
      pendingRefill = undefined;
    }
  };

  return async () => {
    for (;;) {
      const id = remainingIds.pop();
      if (id !== undefined) return id;

      pendingRefill ??= refill();
      await pendingRefill;
    }
  };
}
