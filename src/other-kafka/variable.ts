/** Reads the addresses in the variable BLUMFELD_KAFKA. */
import { parseAddress, splitAddress } from '../basics/host-and-port.ts';
import type { Address } from '../client/connections/broker-connection.ts';
import { SettingsError } from '../config/settings-error.ts';

const SECURE_LISTENER_PATTERN = /ssl|sasl|tls/i;
const ADDRESS_FORMAT_HINT = 'write HOST:PORT, such as localhost:9092';

/**
 * Parses the list of addresses, or throws SettingsError. Quotes are ignored, since values from
 * `.env` files often keep them.
 */
export function parseKafkaAddresses(variableValue: string): readonly Address[] {
  if (variableValue.includes('@')) {
    throw new SettingsError(
      `BLUMFELD_KAFKA contains a login, but fixtures use none; ${ADDRESS_FORMAT_HINT}`,
    );
  }

  const addressTexts = variableValue.match(/[^\s,;'"]+/g);
  if (addressTexts === null) {
    throw new SettingsError(
      `BLUMFELD_KAFKA is ${variableValue}, which has no address; ${ADDRESS_FORMAT_HINT}`,
    );
  }

  return addressTexts.map((addressText) => {
    const address = parseAddress(addressText.replace(/\/$/, ''));
    // An address without a port is an error, because a default port could lead to a broker that the
    // user never meant.
    if (address === undefined) {
      throw new SettingsError(
        `BLUMFELD_KAFKA contains ${addressText}, which is not the address of a broker; ${ADDRESS_FORMAT_HINT}`,
      );
    }

    if (SECURE_LISTENER_PATTERN.test(splitAddress(addressText).protocol)) {
      throw new SettingsError(
        `BLUMFELD_KAFKA contains ${addressText}, but fixtures use neither TLS nor SASL; name a PLAINTEXT listener`,
      );
    }
    return address;
  });
}
