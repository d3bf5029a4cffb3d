package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blumfeld.Blumfeld;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.extension.RegisterExtension;

class ExtensionTest {
    @RegisterExtension
    static Blumfeld kafka = Blumfeld.broker().topic("orders", 1).build();

    @BeforeAll
    static void setUp() {
        kafka.produce("orders", "key", "set-up");
    }

    @RepeatedTest(2)
    void beginsWithTheDataOfTheSetUp() {
        kafka.produce("orders", "key", "one");
        assertEquals(2, kafka.messages("orders").size());
    }
}
