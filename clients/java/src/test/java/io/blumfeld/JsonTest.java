package io.blumfeld;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class JsonTest {
    @Test
    void readsWhatItWrites() {
        Object value = Arrays.asList(
                Map.of("key", "\"\\/\b\f\n\r\t\u0001 ä 😀", "empty", Map.of()),
                List.of(),
                Arrays.asList(0L, -12L, 999_999_999_999_999_999L, 1.5, -2e-7),
                true,
                false,
                null);
        assertEquals(value, Json.read(Json.write(value)));
    }

    /** A search to the end of the text for each string would take minutes. */
    @Test
    void readsManyStringsQuickly() {
        List<String> strings = Collections.nCopies(500_000, "Fetch");
        String text = Json.write(strings);
        assertEquals(strings, assertTimeoutPreemptively(Duration.ofSeconds(20), () -> Json.read(text)));
    }

    @Test
    void readsEscapesAndWhiteSpace() {
        assertEquals(
                Map.of("a/ä", List.of(1L, "\uD83D\uDE00")),
                Json.read(" { \"a\\/\\u00e4\" : [ 1 ,\n\"\\ud83d\\ude00\" ] } "));
    }

    @Test
    void refusesInvalidJson() {
        for (String text :
                List.of("", "{", "[1", "[1 2]", "{\"a\" 1}", "{a:1}", "\"open", "\"\\u00", "nul", "1 2", "-", "[,]"))
            assertThrows(IllegalArgumentException.class, () -> Json.read(text), text);
    }
}
