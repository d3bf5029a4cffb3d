import java.util.*;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.tools.AclCommand;

/** Runs each application with the ACLs of the commands on standard input, and then without each of them. */
public record Judge(Admin admin, String superUserAddress, String loginAddress) {
  public static void main(String[] args) throws Exception {
    var commands = new String(System.in.readAllBytes()).lines().map(line -> List.of(line.split("\t"))).toList();

    try (var admin = Admin.create(Map.of("bootstrap.servers", args[0]))) {
      var judge = new Judge(admin, args[0], args[1]);
      for (String name : Arrays.copyOfRange(args, 2, args.length)) {
        judge.checkApplication(name, commands.stream().filter(command -> command.get(0).equals(name)).toList());
      }
    }
    // A refused application may leave threads behind.
    System.exit(0);
  }

  private void checkApplication(String name, List<List<String>> commands) throws Exception {
    for (var command : commands) {
      var args = new ArrayList<>(command.subList(1, command.size()));
      args.addAll(List.of("--bootstrap-server", superUserAddress));
      AclCommand.main(args.toArray(String[]::new));
    }

    var acls = waitForAcls(name, commands.size());
    Throwable failure = runApplication(name);
    printResult(failure == null, name + " works with its " + acls.size() + " ACLs", failure);
    if (name.equals("tally")) return;

    for (var omittedAcl : acls) {
      String caseName = name + acls.indexOf(omittedAcl);
      admin.createAcls(acls.stream().filter(acl -> acl != omittedAcl).map(acl -> renameAcl(acl, name, caseName)).toList()).all().get();
      waitForAcls(caseName, acls.size() - 1);

      Throwable error = runApplication(caseName);
      var pattern = omittedAcl.pattern();
      String title = "%s is refused without %s on %s %s".formatted(name, omittedAcl.entry().operation(), pattern.resourceType(), pattern.name());
      printResult(isRefusal(error), title, error);
    }
  }

  private List<AclBinding> waitForAcls(String user, int count) throws Exception {
    var entryFilter = new AccessControlEntryFilter("User:" + user, null, AclOperation.ANY, AclPermissionType.ANY);
    while (true) {
      var acls = admin.describeAcls(new AclBindingFilter(ResourcePatternFilter.ANY, entryFilter)).values().get();
      if (acls.size() >= count) return acls.stream().sorted(Comparator.comparing(AclBinding::toString)).toList();
      Thread.sleep(20);
    }
  }

  private static AclBinding renameAcl(AclBinding acl, String name, String caseName) {
    var pattern = acl.pattern();
    var entry = acl.entry();
    return new AclBinding(
        new ResourcePattern(pattern.resourceType(), pattern.name().replace(name, caseName), pattern.patternType()),
        new AccessControlEntry("User:" + caseName, entry.host(), entry.operation(), entry.permissionType()));
  }

  /** Returns null if the application has finished its work. */
  private Throwable runApplication(String name) {
    Map<String, Object> config = Map.of(
        "bootstrap.servers", loginAddress,
        "security.protocol", "SASL_PLAINTEXT",
        "sasl.mechanism", "PLAIN",
        "sasl.jaas.config", "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"" + name + "\" password=\"secret\";");
    try {
      new Application(name, superUserAddress, config).run();
      return null;
    } catch (Exception error) {
      return error;
    }
  }

  private static boolean isRefusal(Throwable error) {
    return error != null && (error instanceof AuthorizationException || isRefusal(error.getCause()));
  }

  private static void printResult(boolean hasPassed, String title, Throwable error) {
    System.out.println((hasPassed ? "ok " : "not ok ") + title);
    while (error != null && error.getCause() != null) error = error.getCause();
    if (error != null) System.out.println("    " + error);
  }
}
