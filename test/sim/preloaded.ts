/**
 * Imports the modules that a broker loads on demand. The simulated clock does not wait while a module loads, so the first seed of
 * a process would take another course than the same seed later, and a failure could not be replayed.
 */
import '../../src/api/older/release.ts';
import '../../src/broker/clusters/controller-listener.ts';
import '../../src/broker/clusters/member.ts';
import '../../src/broker/clusters/older-cluster.ts';
import '../../src/broker/clusters/quorum-node.ts';
import '../../src/broker/options.ts';
import '../../src/broker/security/security.ts';
import '../../src/lab/decoding.ts';
import { loadZstd } from '../../src/wire/compression/zstd.ts';

// Batches stay uncompressed until the compressor is loaded.
await loadZstd();
