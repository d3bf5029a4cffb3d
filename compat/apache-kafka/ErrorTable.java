import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;

/** Prints a line for each error of Apache Kafka's client: code, name, whether it is retriable, exception class and text. */
public class ErrorTable {
  public static void main(String[] arguments) {
    for (Errors error : Errors.values()) {
      if (error == Errors.NONE) continue;
      boolean isRetriable = error.exception() instanceof RetriableException;
      System.out.println(error.code() + "\t" + error.name() + "\t" + isRetriable + "\t" + error.exceptionName() + "\t" + error.message());
    }
  }
}
