/**
 * Reads the `data-` attributes of the page's root element, in which the server describes the
 * cluster that the console shows.
 */
const attributes = document.documentElement.dataset;

/**
 * True if the command `blumfeld console` serves the page. It connects to any Kafka cluster as a
 * client, so the pages hide the features that need a Blumfeld broker.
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
