package io.blumfeld;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import org.junit.jupiter.api.condition.DisabledIfEnvironmentVariable;

/** For tests that need Blumfeld, but get no exception that says so, because they examine its process or run other tests. */
@Retention(RetentionPolicy.RUNTIME)
@DisabledIfEnvironmentVariable(named = "BLUMFELD_KAFKA", matches = ".*\\S.*")
@interface OnlyWithBlumfeld {}
