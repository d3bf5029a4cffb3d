package io.blumfeld;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class SecurityTest {
    @RegisterExtension
    static Blumfeld kafka = Blumfeld.broker()
            .tls()
            .user("alice", "se\"cr\\et")
            .user("bob", "ä b")
            .topic("orders")
            .build();

    @Test
    void clientsLogInOverTls() throws Exception {
        Clients.send(kafka.clientSettings(), "orders", "one");
        Clients.send(kafka.clientSettings("bob"), "orders", "two");
        assertEquals(2, kafka.messages("orders").size());
        assertTrue(kafka.ca().startsWith("-----BEGIN CERTIFICATE-----"));
    }

    @Test
    void forksHaveTheSameUsers() throws Exception {
        try (Blumfeld fork = kafka.fork()) {
            Clients.send(fork.clientSettings(), "orders", "one");
            assertEquals(1, fork.messages("orders").size());
        }
    }

    @Test
    void wrongPasswordsAreRefused() {
        Map<String, Object> settings = kafka.clientSettings();
        settings.computeIfPresent(
                "sasl.jaas.config", (name, value) -> value.toString().replace("alice", "bob"));
        Exception refused = assertThrows(Exception.class, () -> Clients.send(settings, "orders", "one"));
        assertTrue(refused.getMessage().contains("Authentication failed"), refused.getMessage());
    }
}
