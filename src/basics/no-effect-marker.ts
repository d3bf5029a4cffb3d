/**
 * Ends the documentation of a config without an effect, for which DescribeConfigs has no field.
 * Consoles of other releases look for this text, so it must not change.
 */
export const NO_EFFECT_MARKER = 'Blumfeld checks and shows this config and does not act on it.';
