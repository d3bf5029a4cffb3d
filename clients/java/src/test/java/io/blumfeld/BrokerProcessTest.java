package io.blumfeld;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.github.luben.zstd.Zstd;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Each test starts a Java process, which starts the broker. */
@OnlyWithBlumfeld
class BrokerProcessTest {
    /** Prints the address of a broker, and waits until it is killed or its standard input ends. */
    public static final class Program {
        /** The file in the argument, which then seems to be a loaded library. */
        static Object mapped;

        public static void main(String[] args) throws IOException {
            for (String library : args)
                try (FileChannel file = FileChannel.open(Path.of(library))) {
                    mapped = file.map(FileChannel.MapMode.READ_ONLY, 0, 1);
                }
            try (Blumfeld kafka = Blumfeld.broker().topics("orders").start()) {
                System.out.println(kafka.bootstrapServers());
                System.in.read();
            } catch (BlumfeldException e) {
                System.out.println(e.getMessage());
            }
        }
    }

    /** The program has no test framework on its class path. */
    private static ProcessBuilder program(Path packages) {
        String separator = System.getProperty("path.separator");
        String classPath = packages
                + separator
                + Stream.of(System.getProperty("java.class.path").split(separator))
                        .filter(one -> !one.contains("junit") && !one.contains("spring"))
                        .collect(Collectors.joining(separator));
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        return new ProcessBuilder(java, "-XX:TieredStopAtLevel=1", "-cp", classPath, Program.class.getName())
                .redirectError(ProcessBuilder.Redirect.INHERIT);
    }

    private static String firstLine(Process process) throws IOException {
        return new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8)).readLine();
    }

    private static boolean accepts(String address) {
        try (Socket socket = new Socket("127.0.0.1", Integer.parseInt(address.replaceAll(".*:", "")))) {
            return socket.isConnected();
        } catch (IOException e) {
            return false;
        }
    }

    @Test
    void endsWithAKilledTestProcess(@TempDir Path empty) throws Exception {
        Process process = program(empty).start();
        String address = firstLine(process);
        assertTrue(accepts(address), address);
        process.destroyForcibly().waitFor();
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
        while (accepts(address) && System.nanoTime() < end) Thread.onSpinWait();
        assertFalse(accepts(address));
    }

    @Test
    void forksMayBeClosedAfterTheirOriginal() {
        Blumfeld kafka = Blumfeld.broker().start();
        Blumfeld fork = kafka.fork();
        String address = fork.bootstrapServers();
        assertTrue(accepts(address));
        kafka.close();
        assertFalse(accepts(address));
        fork.close();
        kafka.close();
    }

    @Test
    void saysWhyTheBrokerCannotStart() {
        try (Blumfeld kafka = Blumfeld.broker().setting("log.retention.hour", 1).start()) {
            String message = assertThrows(BlumfeldException.class, kafka::bootstrapServers)
                    .getMessage();
            assertTrue(message.matches("the broker cannot start: [^\\n]*log\\.retention\\.hours[^\\n]*"), message);
        }
    }

    @Test
    void runningBrokersKeepTheirOptions() {
        BlumfeldBuilder builder = Blumfeld.broker();
        try (Blumfeld kafka = builder.start();
                Blumfeld secured = builder.user("alice", "secret").start()) {
            assertFalse(kafka.clientSettings().containsKey("sasl.mechanism"));
            assertTrue(secured.clientSettings().containsKey("sasl.mechanism"));
        }
    }

    /** Packs a script that starts the executable of this test run. Like the packages, the archive consists of several frames. */
    private static void pack(Path packages, String hash) throws Exception {
        byte[] script = ("#!/bin/sh\nexec "
                        + Executable.command().stream()
                                .map(one -> "'" + one + "'")
                                .collect(Collectors.joining(" ")) + " \"$@\"\n")
                .getBytes(StandardCharsets.UTF_8);
        Path folder = Files.createDirectories(packages.resolve("blumfeld/executable/" + Executable.platform()));
        ByteArrayOutputStream archive = new ByteArrayOutputStream();
        archive.write(Zstd.compress(Arrays.copyOf(script, 9)));
        archive.write(Zstd.compress(Arrays.copyOfRange(script, 9, script.length)));
        Files.write(folder.resolve("blumfeld.zst"), archive.toByteArray());
        describe(folder, script, hash);
    }

    private static void describe(Path folder, byte[] content, String hash) throws Exception {
        StringBuilder found = new StringBuilder();
        for (byte one : MessageDigest.getInstance("SHA-256").digest(content)) found.append(String.format("%02x", one));
        Files.writeString(
                folder.resolve("blumfeld.properties"),
                "version=1.2.3\nsha256=" + (hash == null ? found : hash) + "\nsize=" + content.length + "\n");
    }

    /** Packs a script that reports its own start as the reason why the broker does not start. */
    private static void packScript(Path packages) throws Exception {
        byte[] script = "console.error('blumfeld: the script ran')".getBytes(StandardCharsets.UTF_8);
        Path folder = Files.createDirectories(packages.resolve("blumfeld/javascript"));
        Files.write(folder.resolve("blumfeld.cjs"), script);
        describe(folder, script, null);
    }

    private static String addressWith(Path packages, Path cache) throws Exception {
        return addressWith(packages, cache, "");
    }

    private static String addressWith(Path packages, Path cache, String executable) throws Exception {
        return outputOf(program(packages), cache, executable);
    }

    private static String outputOf(ProcessBuilder builder, Path cache, String executable) throws Exception {
        builder.environment().put("BLUMFELD_EXECUTABLE", executable);
        builder.environment().put("XDG_CACHE_HOME", cache.toString());
        Process process = builder.start();
        process.getOutputStream().close();
        String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor());
        return printed.strip();
    }

    private static List<String> filesBelow(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(Files::isRegularFile)
                    .map(one -> folder.relativize(one).toString())
                    .collect(Collectors.toList());
        }
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void unpacksTheExecutableOnce(@TempDir Path packages, @TempDir Path cache) throws Exception {
        pack(packages, null);
        assertTrue(addressWith(packages, cache).startsWith("127.0.0.1:"));
        List<String> files = filesBelow(cache);
        assertEquals(1, files.size(), files::toString);
        assertTrue(files.get(0).matches("blumfeld/1\\.2\\.3-[0-9a-f]{16}/blumfeld"), files::toString);
        Object time = Files.getLastModifiedTime(cache.resolve(files.get(0)));
        assertTrue(addressWith(packages, cache).startsWith("127.0.0.1:"));
        assertEquals(time, Files.getLastModifiedTime(cache.resolve(files.get(0))));
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void refusesADamagedExecutable(@TempDir Path packages, @TempDir Path cache) throws Exception {
        pack(packages, "0".repeat(64));
        String message = addressWith(packages, cache);
        assertTrue(message.contains("the packaged executable is damaged"), message);
        assertEquals(List.of(), filesBelow(cache));
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void runsTheScriptIfNoExecutableFits(@TempDir Path packages, @TempDir Path cache) throws Exception {
        packScript(packages);
        assertEquals("the broker cannot start: the script ran", addressWith(packages, cache));
        pack(packages, null);
        assertTrue(addressWith(packages, cache).startsWith("127.0.0.1:"));

        ProcessBuilder onAlpine = program(packages);
        onAlpine.command()
                .add(Files.writeString(cache.resolve("ld-musl-x86_64.so.1"), "x")
                        .toString());
        assertEquals("the broker cannot start: the script ran", outputOf(onAlpine, cache, ""));
        onAlpine.environment().put("PATH", cache.toString());
        String message = outputOf(onAlpine, cache, "");
        assertTrue(message.endsWith("so the broker needs Node.js 26.10 or newer; install it"), message);
    }

    @Test
    void namesAnExecutableThatDoesNotExist(@TempDir Path folder) throws Exception {
        String missing = folder.resolve("missing").toString();
        String message = addressWith(folder, folder, missing);
        assertTrue(message.endsWith("correct the variable BLUMFELD_EXECUTABLE, which is " + missing), message);
        message = addressWith(folder, folder, missing + ".cjs");
        assertTrue(message.contains("Cannot find module"), message);
    }

    @Test
    void namesTheMissingDependency(@TempDir Path packages, @TempDir Path cache) throws Exception {
        String message = addressWith(packages, cache);
        assertTrue(
                message.contains("add the dependency io.blumfeld:blumfeld-executable with the classifier "
                        + Executable.platform()),
                message);
    }
}
