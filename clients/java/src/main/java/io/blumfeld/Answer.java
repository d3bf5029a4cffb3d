package io.blumfeld;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A JSON object in a response of the control interface. Subclasses have methods for its properties. */
abstract class Answer {
    final Map<String, Object> json;

    Answer(Map<String, Object> json) {
        this.json = json;
    }

    String text(String name) {
        return (String) json.get(name);
    }

    @Nullable
    String textOrNull(String name) {
        return (String) json.get(name);
    }

    long number(String name) {
        return ((Number) json.get(name)).longValue();
    }

    @Nullable
    Long numberOrNull(String name) {
        return json.get(name) == null ? null : Long.valueOf(number(name));
    }

    int integer(String name) {
        return (int) number(name);
    }

    @Nullable
    Integer integerOrNull(String name) {
        return json.get(name) == null ? null : Integer.valueOf(integer(name));
    }

    Instant time(String name) {
        return Instant.ofEpochMilli(number(name));
    }

    @Nullable
    Duration durationOrNull(String name) {
        Number ms = (Number) json.get(name);
        return ms == null ? null : Duration.ofNanos((long) (ms.doubleValue() * 1_000_000));
    }

    List<String> texts(String name) {
        return textsOf(json.getOrDefault(name, List.of()));
    }

    static List<String> textsOf(Object list) {
        List<String> texts = new ArrayList<>();
        for (Object one : (List<?>) list) texts.add((String) one);
        return Collections.unmodifiableList(texts);
    }

    List<Integer> integers(String name) {
        List<Integer> integers = new ArrayList<>();
        for (Object one : (List<?>) json.get(name)) integers.add(((Number) one).intValue());
        return Collections.unmodifiableList(integers);
    }

    static <T> List<T> list(Map<String, Object> json, String name, Function<Map<String, Object>, T> kind) {
        List<T> found = new ArrayList<>();
        for (Object one : (List<?>) json.get(name)) found.add(kind.apply(mapOf(one)));
        return Collections.unmodifiableList(found);
    }

    @SuppressWarnings("unchecked")
    static Map<String, Object> mapOf(Object value) {
        return (Map<String, Object>) value;
    }

    @Override
    public boolean equals(Object other) {
        return other != null && other.getClass() == getClass() && json.equals(((Answer) other).json);
    }

    @Override
    public int hashCode() {
        return json.hashCode();
    }

    /** Returns the JSON object. */
    @Override
    public String toString() {
        return Json.write(json);
    }
}
