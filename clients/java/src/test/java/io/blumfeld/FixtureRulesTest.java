package io.blumfeld;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Runs the rules that the fixtures of all languages share. Each run of the table has its variables, and so its own JVM. */
// On the class, @OnlyWithBlumfeld would count as an extension, and so as a set-up, of the nested classes.
class FixtureRulesTest {
    private static final Path TABLE_FILE = Path.of("../../test/fixtures/fixture-rules.json");
    private static final Path RUN_FILE = Path.of("run.json");
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TestFactory
    @OnlyWithBlumfeld
    Stream<DynamicTest> followsTheRules(@TempDir Path directory) throws IOException {
        Map<String, Object> table = readJson(TABLE_FILE);
        for (var file : getObject(table, "files").entrySet())
            Files.writeString(directory.resolve(file.getKey()), Json.write(file.getValue()));

        return getObjects(table, "runs").stream()
                .map(run -> dynamicTest((String) run.get("name"), () -> checkRun(run, directory)));
    }

    private static void checkRun(Map<String, Object> run, Path directory) throws Exception {
        Files.writeString(directory.resolve(RUN_FILE), Json.write(run));
        ProcessBuilder builder = new ProcessBuilder(buildCommand(run))
                .directory(directory.toFile())
                .redirectErrorStream(true);
        Map<String, Object> variables = getObject(run, "env");

        try (Blumfeld otherKafka =
                variables.containsValue("OTHER_KAFKA") ? Blumfeld.broker().start() : null) {
            variables.forEach((name, value) -> builder.environment()
                    .put(name, value.equals("OTHER_KAFKA") ? otherKafka.bootstrapServers() : (String) value));
            Process process = builder.start();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

            assertEquals(0, process.waitFor(), output);
            // `blumfeld run` would say so if it had not noticed the fixture.
            assertFalse(output.contains("blumfeld: "), output);
            listCases(run)
                    .flatMap(ruleCase -> getTexts(ruleCase, "output").stream())
                    .forEach(pattern ->
                            assertTrue(Pattern.compile(pattern).matcher(output).find(), pattern + " in " + output));
        }
    }

    private static List<String> buildCommand(Map<String, Object> run) throws IOException {
        List<String> command = new ArrayList<>();
        if (run.containsKey("runFlags")) {
            command.addAll(Executable.command());
            command.add("run");
            command.addAll(getTexts(run, "runFlags"));
            command.add("--");
        }

        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(
                List.of("-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"), Case.class.getName()));
        return command;
    }

    private static Stream<Map<String, Object>> listCases(Map<String, Object> run) {
        return getObjects(run, "cases").stream()
                .filter(ruleCase -> !getObject(ruleCase, "except").containsKey("junit"));
    }

    private static Map<String, Object> readJson(Path file) throws IOException {
        return Answer.mapOf(Json.read(Files.readString(file)));
    }

    private static Map<String, Object> getObject(Map<String, Object> json, String name) {
        return Answer.mapOf(json.getOrDefault(name, Map.of()));
    }

    private static List<Map<String, Object>> getObjects(Map<String, Object> json, String name) {
        return Answer.list(json, name, element -> element);
    }

    private static List<String> getTexts(Map<String, Object> json, String name) {
        return Answer.textsOf(json.getOrDefault(name, List.of()));
    }

    static class CaseWithSetUp extends Case {
        @BeforeAll
        static void setUp() {
            getTexts(currentCase, "setUp").forEach(Case::runStep);
        }
    }

    /** The test class of a user. */
    static class Case {
        @RegisterExtension
        static Blumfeld kafka;

        static Map<String, Object> currentCase;
        static List<Integer> passedIndexes;
        static CompletableFuture<?> backgroundResult;

        public static void main(String[] args) throws IOException {
            listCases(readJson(RUN_FILE)).forEach(Case::checkCase);
        }

        private static void checkCase(Map<String, Object> ruleCase) {
            currentCase = ruleCase;
            passedIndexes = new ArrayList<>();
            System.clearProperty("blumfeld.endWaits");
            BlumfeldBuilder builder = Blumfeld.broker();
            getObject(ruleCase, "options").forEach((name, value) -> applyOption(builder, name, value));
            kafka = builder.build();

            SummaryGeneratingListener listener = new SummaryGeneratingListener();
            Class<?> testClass = ruleCase.containsKey("setUp") ? CaseWithSetUp.class : Case.class;
            LauncherFactory.create()
                    .execute(
                            LauncherDiscoveryRequestBuilder.request()
                                    .selectors(selectClass(testClass))
                                    .build(),
                            listener);
            listener.getSummary().getFailures().forEach(failure -> System.err.println(failure.getException()));

            String rule = (String) ruleCase.get("rule");
            List<Map<String, Object>> tests = getObjects(ruleCase, "tests");
            for (int i = 0; i < tests.size(); i++) {
                Map<String, Object> test = tests.get(i);
                boolean shouldPass = !test.containsKey("fails") && !test.containsKey("isSkipped");
                assertEquals(shouldPass, passedIndexes.contains(i), rule);
            }

            boolean shouldFail = tests.stream().anyMatch(test -> test.containsKey("fails"));
            assertEquals(shouldFail, listener.getSummary().getTotalFailureCount() > 0, rule);
        }

        private static void applyOption(BlumfeldBuilder builder, String name, Object value) {
            if (name.equals("topics"))
                Answer.mapOf(value)
                        .forEach((topic, partitions) -> builder.topic(topic, ((Number) partitions).intValue()));
            else if (name.equals("like")) builder.like(value.toString());
            else if (name.equals("worstCase")) builder.worstCase(value.toString());
            else if (name.equals("endWaits")) System.setProperty("blumfeld.endWaits", value.toString());
            else assertEquals("beforeEach=restore", name + "=" + value);
        }

        static IntStream listTestIndexes() {
            return IntStream.range(0, getObjects(currentCase, "tests").size());
        }

        @ParameterizedTest
        @MethodSource("listTestIndexes")
        void runsSteps(int index) {
            getTexts(getObjects(currentCase, "tests").get(index), "steps").forEach(Case::runStep);
            passedIndexes.add(index);
        }

        static void runStep(String step) {
            String[] args = step.split(" ");
            switch (args[0]) {
                case "produce":
                    kafka.produce(args[1], "key", args[2]);
                    break;
                case "createTopic":
                    kafka.createTopic(args[1], Integer.parseInt(args[2]), Map.of("cleanup.policy", args[3]));
                    break;
                case "expectTopic":
                    assertEquals(
                            Integer.parseInt(args[2]), kafka.partitions(args[1]).size());
                    assertEquals(
                            args[3], kafka.control().get("topics/" + args[1]).get("cleanupPolicy"));
                    break;
                case "expectNoTopic":
                    assertFalse(Answer.list(kafka.control().get("topic-names"), "topics", topic -> topic.get("name"))
                            .contains(args[1]));
                    break;
                case "expectValues":
                    assertEquals(
                            List.of(args).subList(2, args.length),
                            List.of(kafka.messages(args[1]).stream()
                                    .map(Message::value)
                                    .toArray()));
                    break;
                case "addFault":
                    kafka.faults()
                            .on("Produce")
                            .topic(args[1])
                            .error("NOT_ENOUGH_REPLICAS")
                            .everyTime();
                    break;
                case "expectNoFaults":
                    assertEquals(List.of(), kafka.control().get("faults").get("faults"));
                    break;
                case "startWait":
                    backgroundResult = CompletableFuture.supplyAsync(
                            () -> kafka.waitFor(Condition.messages(args[1], Integer.parseInt(args[2])), TIMEOUT));
                    kafka.waitFor(() -> Wait.formatReportLines(kafka, Instant.EPOCH)
                            .toString()
                            .contains(args[1]));
                    break;
                case "expectWaitFailed":
                    String outcome = backgroundResult
                            .handle((result, error) -> String.valueOf(error))
                            .join();
                    assertTrue(outcome.contains("the test has ended"), outcome);
                    break;
                case "startConsumer":
                    backgroundResult = CompletableFuture.supplyAsync(() -> receiveValue(args[1], args[2]));
                    break;
                case "waitUntilReady":
                    kafka.waitFor(Condition.group(args[1]).ready(), TIMEOUT);
                    break;
                case "expectReceived":
                    assertEquals(args[1], backgroundResult.join());
                    break;
                case "expectSetting":
                    assertEquals(args[2], fetchBrokerSetting(args[1]));
                    break;
                default:
                    throw new AssertionError(step.equals("fail") ? "fails on purpose" : "unknown step " + step);
            }
        }

        private static Object fetchBrokerSetting(String name) {
            return getObjects(kafka.control().get("settings", "kind", "brokers", "name", 1), "settings").stream()
                    .filter(setting -> name.equals(setting.get("name")))
                    .findAny()
                    .orElseThrow()
                    .get("value");
        }

        private static String receiveValue(String group, String topic) {
            Map<String, Object> settings = kafka.clientSettings();
            settings.put("group.id", group);

            try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
                consumer.subscribe(List.of(topic));
                return consumer.poll(TIMEOUT).iterator().next().value();
            }
        }
    }
}
