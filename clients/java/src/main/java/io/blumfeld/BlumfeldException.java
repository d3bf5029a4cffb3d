package io.blumfeld;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The broker cannot start, or has refused an operation. The message says what to do. */
public class BlumfeldException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String code;
    /** The error as the control interface has sent it. */
    transient Map<String, Object> fields = Map.of();

    BlumfeldException(String message) {
        this(message, "failed", null);
    }

    BlumfeldException(String message, @Nullable Throwable cause) {
        this(message, "failed", cause);
    }

    BlumfeldException(String message, String code, @Nullable Throwable cause) {
        super(message, cause);
        this.code = code;
    }

    /** {@code invalid}, {@code missing}, {@code conflict}, {@code timeout}, {@code unavailable} and so on. */
    public String code() {
        return code;
    }
}
