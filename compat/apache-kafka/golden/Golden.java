import java.nio.file.Path;
import java.util.List;

/** Recreates golden data. Usage: Golden PROTOCOL OUT PART..., where PROTOCOL is the folder of the schemas. */
public final class Golden {
    private Golden() { }

    public static void main(String[] args) throws Exception {
        Path protocol = Path.of(args[0]);
        Path vectors = Path.of(args[1], "vectors");
        List<String> parts = List.of(args).subList(2, args.length);
        if (parts.contains("messages")) new Messages(protocol, vectors).write();
        if (parts.contains("refusals")) Refusals.write(vectors);
        if (parts.contains("batches")) Batches.write(vectors);
        if (parts.contains("hashes")) Hashes.write(vectors);
        if (parts.contains("directories")) Directories.write(protocol, Path.of(args[1], "disk"));
        // Clients that are still open have running threads.
        System.exit(0);
    }
}
