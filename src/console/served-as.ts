/** What the server says in attributes of the page about the cluster that the console shows. */
const attributes = document.documentElement.dataset;

/**
 * True if `blumfeld console` serves the page, for any Kafka cluster. The pages then hide what only
 * Blumfeld knows.
 */
export const isExternalCluster = attributes['anyKafka'] !== undefined;

/**
 * True if the console must not change the cluster. The pages then hide all controls that make
 * changes.
 */
export const isReadOnly = attributes['readOnly'] !== undefined;

/** The beginning of all paths: `/clusters/NAME` if the console shows several clusters. */
export const basePath =
  attributes['clusters'] === undefined ? '' : location.pathname.split('/').slice(0, 3).join('/');
