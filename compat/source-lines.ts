/** Stack traces name the lines of the source. This applies only to files that are loaded later, so it comes first. */
process.setSourceMapsEnabled(true);
