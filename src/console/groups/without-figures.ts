/**
 * Removes the lag and the rates from a sentence about the progress of a group. The page of the
 * group has newer ones.
 */

export const stripLagAndRates = (sentence: string): string =>
  sentence
    .replace(/^The group reads about \d+ records? a \w+/, 'The group reads records')
    .replace(/(?:; producers add|, at) about \d+ records? a \w+/, '')
    .replace(', and has 0 unread records', '')
    .replace(/ has \d+ unread records?/, ' has a lag');
