/** The files of `--tls auto`. Code that only recognizes them does not have to load the rest. */

export const CA_FILE = 'tls-ca.pem';
export const CA_KEY_FILE = 'tls-ca.key';
/** The server's key and certificate, in the format of Apache Kafka's PEM key stores. */
export const SERVER_FILE = 'tls-server.pem';
