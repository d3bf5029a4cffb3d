/**
 * Recognizes the commands with which Testcontainers and health checks probe a container's ports.
 */
import { DISCARD_PATTERN } from './statements.ts';

const MAX_PROBE_LENGTH = 4096;
const PORT_PROBES = [
  {
    radix: 16,
    pattern:
      /cat \/proc\/net\/tcp\S* \| awk '\{print \$2\}' \| grep -i '?:(?:0\*)?(?<port>[\da-f]+)'?/gi,
  },
  { radix: 16, pattern: /grep -i ':0\*(?<port>[\da-f]+)' \/proc\/net\/tcp\*/gi },
  { radix: 10, pattern: /nc -v?zv?(?: -w ?\d+)? (?<host>[\w.-]+) (?<port>\d+)/g },
  {
    radix: 10,
    pattern:
      /(?:(?:\/bin\/)?(?:ba)?sh -c ')?(?:<|echo >) ?\/dev\/tcp\/(?<host>[\w.-]+)\/(?<port>\d+)'?/g,
  },
];
/** The shell syntax that Testcontainers and health checks put around their probes. */
const PROBE_SYNTAX_PATTERN =
  /while true; do|exit 0 \|\| sleep [\d.]+; done|\|\| exit 1|true +&&|&&|\|\||[()\s]/g;

/**
 * Returns the ports that the script probes. Empty unless the script consists only of probes of
 * `ownHosts`, and needs all these ports to be open in order to succeed.
 */
export function findProbedPorts(script: string, ownHosts: readonly string[]): number[] {
  if (script.length > MAX_PROBE_LENGTH) return [];

  const portGroups: number[][] = [];
  const quietScript = script.replaceAll(new RegExp(DISCARD_PATTERN, 'g'), '');
  const remainders = quietScript.split('&&').map((alternatives) => {
    const ports: number[] = [];
    let remainder = alternatives;
    for (const { pattern, radix } of PORT_PROBES) {
      for (const { 0: probe, groups: { host, port = '' } = {} } of remainder.matchAll(pattern)) {
        if (host !== undefined && !ownHosts.includes(host)) continue;

        ports.push(Number.parseInt(port, radix));
        remainder = remainder.replace(probe, '');
      }
    }

    portGroups.push(ports);
    return remainder;
  });

  const hasOnlyProbes = remainders.join('&&').replaceAll(PROBE_SYNTAX_PATTERN, '') === '';
  const needsAllPorts = portGroups.every((ports) => new Set(ports).size <= 1);
  return hasOnlyProbes && needsAllPorts ? portGroups.flat() : [];
}
