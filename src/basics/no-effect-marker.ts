/**
 * The last sentence in the documentation of a config that has no effect. DescribeConfigs has no
 * field for that fact, so the web console looks for this text. It must not change, because the
 * console may be of another Blumfeld release.
 */
export const NO_EFFECT_MARKER = 'Blumfeld checks and shows this config and does not act on it.';
