package io.leasefs.cli.context;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import io.leasefs.cli.output.Json;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.config.PrivateDirectories;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.tls.Pem;
import io.leasefs.common.rpc.tls.Tls;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A context together with the contents of its files, which another machine can import. */
public record ExportedContext(List<String> masters, Optional<String> cluster, Optional<Pems> tls) {
  private static final String FILE_NAME = "client";

  /** The texts of the three files of {@link Credentials}. */
  public record Pems(String cert, String key, String ca) {
    public static Pems read(Credentials files) {
      return new Pems(
          Pem.read(files.cert()).text(), Pem.read(files.key()).text(), Pem.read(files.ca()).text());
    }

    @Override
    public String toString() {
      return "a certificate and its key";
    }
  }

  /** Parses the text of {@link #json}. Errors name {@code source}. */
  public static ExportedContext parse(String text, String source) {
    try {
      JsonObject json = JsonParser.parseString(text).getAsJsonObject();
      List<String> masters =
          required(json, "masters").getAsJsonArray().asList().stream()
              .map(JsonElement::getAsString)
              .toList();
      return new ExportedContext(
          LeaseFsConfig.of(String.join(",", masters)).masters().stream()
              .map(ServerAddress::toString)
              .toList(),
          Optional.ofNullable(json.get("cluster")).map(JsonElement::getAsString),
          Optional.ofNullable(json.get("tls"))
              .map(JsonElement::getAsJsonObject)
              .map(tls ->
                  new Pems(
                      required(tls, "cert").getAsString(),
                      required(tls, "key").getAsString(),
                      required(tls, "ca").getAsString())));
    } catch (JsonParseException | IllegalStateException | UnsupportedOperationException _) {
      // Gson's message may quote the private key.
      throw invalid(
          source + ": is not an exported context",
          "use a file from 'leasefs context export' or 'leasefs init --user'");
    }
  }

  private static JsonElement required(JsonObject json, String key) {
    return Optional.ofNullable(json.get(key)).orElseThrow(() -> new JsonParseException(key));
  }

  public Map<String, Object> json() {
    Map<String, Object> json = Json.object("masters", masters, "cluster", cluster.orElse(null));
    tls.ifPresent(
        pems -> json.put("tls", Json.object("cert", pems.cert, "key", pems.key, "ca", pems.ca)));
    return json;
  }

  /**
   * Writes the credentials beside the file of contexts, unless they are unusable. Their paths
   * depend only on the name, so running clients load a renewed certificate.
   */
  public ContextFile.Context install(ContextFile contexts, String name, String source)
      throws IOException {
    if (tls.isEmpty()) {
      return new ContextFile.Context(masters, "", cluster, Optional.empty());
    }
    Path directory =
        PrivateDirectories.create(
            contexts
                .path()
                .toAbsolutePath()
                .resolveSibling(URLEncoder.encode(name, UTF_8) + ".tls"));
    Path staging = Files.createTempDirectory(directory, "new");
    Credentials staged = Credentials.in(staging, FILE_NAME);
    List<Path> files = List.of(staged.ca(), staged.key(), staged.cert());
    try {
      write(staged.ca(), tls.get().ca);
      write(staged.key(), tls.get().key);
      write(staged.cert(), tls.get().cert);
      Optional<String> problem = problem(staged);
      if (problem.isPresent()) {
        throw invalid(
            source + ": " + problem.get().replace(staging + "/", ""),
            "ask an administrator for a new file");
      }
      for (Path file : files) {
        Files.move(file, directory.resolve(file.getFileName()), StandardCopyOption.ATOMIC_MOVE);
      }
    } finally {
      for (Path file : files) {
        Files.deleteIfExists(file);
      }
      Files.delete(staging);
    }
    return new ContextFile.Context(
        masters, "", cluster, Optional.of(Credentials.in(directory, FILE_NAME)));
  }

  private static void write(Path file, String text) throws IOException {
    Files.writeString(file, text, StandardOpenOption.CREATE_NEW, StandardOpenOption.SYNC);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
  }

  private static Optional<String> problem(Credentials files) {
    try {
      Tls loaded = Tls.load(files);
      loaded.stopReloading();
      return loaded.problem();
    } catch (LeaseFsException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }
}
