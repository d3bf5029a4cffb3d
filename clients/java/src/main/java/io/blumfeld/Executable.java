package io.blumfeld;

import com.github.luben.zstd.ZstdInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * Finds the {@code blumfeld} executable, and unpacks it once for each version into the user's cache. If the class path has no
 * executable for this system, Node.js runs the script that the library contains.
 */
final class Executable {
    private static final String REMEDY =
            "start Java with -Djava.io.tmpdir=FOLDER and a folder that you can write to, and that can contain programs";
    private static final String PLATFORM = findPlatform();
    private static final String LIBATOMIC = "libatomic.so.1";
    private static final String SCRIPT = "blumfeld/javascript/";

    private Executable() {}

    /** Returns the path that replaces the packaged executable, or an empty string. */
    private static String given() {
        return Objects.requireNonNullElse(System.getenv("BLUMFELD_EXECUTABLE"), "");
    }

    /** What to do if the operating system refuses to run the command. */
    static String remedy() {
        String given = given();
        if (given.isEmpty() && !hasExecutable())
            return "the class path has no executable for " + platform()
                    + ", so the broker needs Node.js 26.10 or newer; install it"
                    + (platform().matches("(linux|windows)-x64|(linux|macos)-arm64") ? ", or " + addExecutable() : "");
        if (given.isEmpty())
            return "on Linux, the executable needs glibc 2.28 or newer; exclude the dependency "
                    + "io.blumfeld:blumfeld-executable to run the broker with Node.js instead";
        return isScript(given)
                ? "install Node.js, which " + given + " needs"
                : "correct the variable BLUMFELD_EXECUTABLE, which is " + given;
    }

    private static String addExecutable() {
        return "add the dependency io.blumfeld:blumfeld-executable with the classifier " + platform();
    }

    private static String executableFolder() {
        return "blumfeld/executable/" + platform() + "/";
    }

    private static boolean hasExecutable() {
        return Executable.class.getClassLoader().getResource(executableFolder() + "blumfeld.properties") != null;
    }

    private static boolean isScript(String path) {
        return path.matches(".*\\.[cm]?js");
    }

    /** Returns the start of a command line. */
    static synchronized List<String> command() throws IOException {
        String path = given().isEmpty() ? packaged().toString() : given();
        return isScript(path) ? List.of("node", path) : List.of(path);
    }

    private static Path packaged() throws IOException {
        if (!hasExecutable()) return unpacked(SCRIPT, "blumfeld.cjs", "blumfeld.cjs");
        return unpacked(
                executableFolder(), "blumfeld.zst", platform().startsWith("windows") ? "blumfeld.exe" : "blumfeld");
    }

    /** Returns the file {@code name} in the cache, with the content of the resource {@code source} in {@code folder}. */
    private static Path unpacked(String folder, String source, String name) throws IOException {
        Properties about = new Properties();
        try (InputStream in = resource(folder + "blumfeld.properties")) {
            if (in == null)
                throw new BlumfeldException("the executable for " + platform() + " is not on the class path; run "
                        + "`node clients/install.mjs java` in Blumfeld's checkout and, with Gradle, " + addExecutable()
                        + ", or set BLUMFELD_EXECUTABLE to the path of a blumfeld command");
            about.load(in);
        }
        String hash = about.getProperty("sha256");
        long size = Long.parseLong(about.getProperty("size"));
        Path wanted = Path.of(about.getProperty("version") + "-" + hash.substring(0, 16), name);
        String packed = folder + source;
        List<String> refusals = new ArrayList<>();
        for (Cache cache : List.<Cache>of(Executable::userCache, Executable::temporaryCache)) {
            try {
                Path file = cache.folder().resolve(wanted);
                if (!isWhole(file, size)) unpack(packed, hash, file);
                copyLibatomic(folder, file.resolveSibling(LIBATOMIC));
                return file;
            } catch (IOException e) {
                refusals.add(reasonOf(e));
            }
        }
        throw new BlumfeldException(
                "the executable cannot be unpacked (" + String.join("; ", refusals) + "); " + REMEDY);
    }

    private interface Cache {
        Path folder() throws IOException;
    }

    private static String reasonOf(IOException e) {
        boolean hasReason = !(e instanceof FileSystemException failure) || failure.getReason() != null;
        return hasReason ? e.getMessage() : "no access to " + e.getMessage();
    }

    private static boolean isWhole(Path file, long size) throws IOException {
        return Files.isExecutable(file) && Files.size(file) == size;
    }

    private static Path userCache() {
        String home = System.getProperty("user.home");
        String given = System.getenv(platform().startsWith("windows") ? "LOCALAPPDATA" : "XDG_CACHE_HOME");
        if (given != null && !given.isEmpty()) return Path.of(given, "blumfeld");
        return platform().startsWith("macos")
                ? Path.of(home, "Library", "Caches", "blumfeld")
                : Path.of(home, ".cache", "blumfeld");
    }

    /**
     * For a home directory that is read-only. All users can write to the temporary folder, so somebody else may have created a
     * folder with this name.
     */
    private static Path temporaryCache() throws IOException {
        Path probe = Files.createTempFile("blumfeld", null);
        try {
            Path folder = probe.resolveSibling(
                    "blumfeld-" + Files.getOwner(probe).getName().replaceAll("\\W", "_"));
            if (!Files.exists(folder)) Files.move(Files.createTempDirectory("blumfeld"), folder);
            if (Files.isSymbolicLink(folder) || !Files.getOwner(folder).equals(Files.getOwner(probe)))
                throw new IOException(folder + " belongs to another user");
            return folder;
        } finally {
            Files.delete(probe);
        }
    }

    /** Writes a temporary file first, because other processes may unpack the same version at the same time. */
    private static void unpack(String packed, String hash, Path file) throws IOException {
        Files.createDirectories(file.getParent());
        Path part = Files.createTempFile(file.getParent(), "unpacking", null);
        try {
            // False also on a file system that is mounted with noexec.
            if (!part.toFile().setExecutable(true) || !Files.isExecutable(part))
                throw new IOException(file.getParent() + " cannot contain programs");
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            InputStream content = packed.endsWith(".zst") ? Decompression.of(resource(packed)) : resource(packed);
            try (InputStream in = new DigestInputStream(content, digest);
                    OutputStream out = Files.newOutputStream(part)) {
                in.transferTo(out);
            }
            String found = HexFormat.of().formatHex(digest.digest());
            if (!hash.equals(found))
                throw new BlumfeldException("the packaged executable is damaged: its SHA-256 is " + found + ", not "
                        + hash + "; delete io/blumfeld from your local repository, and download it again");
            move(part, file);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        } catch (LinkageError e) {
            boolean isMissing = e.getCause() instanceof ClassNotFoundException;
            throw new BlumfeldException(
                    isMissing
                            ? "unpacking the executable needs zstd-jni, a dependency of kafka-clients; add "
                                    + "com.github.luben:zstd-jni to the class path"
                            : "zstd-jni cannot unpack its library into " + System.getProperty("java.io.tmpdir") + "; "
                                    + REMEDY,
                    e);
        } finally {
            Files.deleteIfExists(part);
        }
    }

    /** The executable for Linux loads this library from its own folder, because few images have it. */
    private static void copyLibatomic(String folder, Path file) throws IOException {
        byte[] content;
        try (InputStream in = resource(folder + LIBATOMIC)) {
            if (in == null) return;
            content = in.readAllBytes();
        }
        if (Files.exists(file) && Arrays.equals(Files.readAllBytes(file), content)) return;

        Path part = Files.createTempFile(file.getParent(), "unpacking", null);
        try {
            move(Files.write(part, content), file);
        } finally {
            Files.deleteIfExists(part);
        }
    }

    private static void move(Path part, Path file) throws IOException {
        try {
            Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (AccessDeniedException e) {
            // On Windows, another process may already run the same file.
            if (!Files.isExecutable(file)) throw e;
        }
    }

    /** A class of its own, because the JVM loads it only if the executable is not unpacked yet. zstd-jni may be missing. */
    private static final class Decompression {
        static InputStream of(InputStream in) throws IOException {
            return new ZstdInputStream(in);
        }
    }

    private static @Nullable InputStream resource(String name) {
        return Executable.class.getClassLoader().getResourceAsStream(name);
    }

    /** Alpine's C library cannot run the executable. Maven does not tell it from glibc, so the class path may have one. */
    private static boolean usesMusl() {
        try {
            return Files.readString(Path.of("/proc/self/maps"), StandardCharsets.ISO_8859_1)
                    .contains("/ld-musl-");
        } catch (IOException e) {
            return false;
        }
    }

    static String platform() {
        return PLATFORM;
    }

    private static String findPlatform() {
        String system = System.getProperty("os.name").toLowerCase(Locale.ROOT);
        String processor = System.getProperty("os.arch");
        if (system.equals("linux") && usesMusl()) system = "linux-musl";
        return (system.startsWith("windows") ? "windows" : system.startsWith("mac") ? "macos" : system)
                + (processor.equals("aarch64")
                        ? "-arm64"
                        : processor.equals("amd64") || processor.equals("x86_64") ? "-x64" : "-" + processor);
    }
}
