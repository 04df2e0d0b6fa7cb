package io.leasefs.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.error.ErrorCode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Keeps the manual's Java examples and its list of operations in step with the client API. */
class JavaExamplesTest {
  private static final Pattern BLOCK = Pattern.compile("```java\n(.*?)```", Pattern.DOTALL);
  private static final Pattern CLASS = Pattern.compile("(?m)^(?:public )?class (\\w+)");

  @TempDir Path directory;

  /** A block without a class is compiled as a method body, with the documented imports. */
  @Test
  @Tag("slow")
  void examplesCompileForJava17() throws IOException {
    String reference = reference();
    String imports = blocks(reference.substring(reference.indexOf("\n## Imports\n"))).getFirst();
    List<Path> sources = new ArrayList<>(files("../examples", ".java"));
    for (Path page : files("../docs", ".md")) {
      for (String block : blocks(Files.readString(page))) {
        Matcher declared = CLASS.matcher(block);
        if (declared.find()) {
          sources.add(write(declared.group(1), block));
        } else if (!block.equals(imports)) {
          String name = "Snippet" + sources.size();
          String method = "void run(LeaseFs fs) throws Exception {\n" + block + "}\n";
          sources.add(write(name, imports + "class " + name + " {\n" + method + "}\n"));
        }
      }
    }
    List<String> arguments = new ArrayList<>(List.of("-proc:none", "--release", "17"));
    arguments.addAll(List.of("-cp", System.getProperty("java.class.path")));
    arguments.addAll(List.of("-d", directory.toString()));
    sources.forEach(source -> arguments.add(source.toString()));
    ByteArrayOutputStream errors = new ByteArrayOutputStream();

    int exitCode =
        ToolProvider.getSystemJavaCompiler()
            .run(null, errors, errors, arguments.toArray(String[]::new));

    assertThat(exitCode).withFailMessage(() -> errors.toString(UTF_8)).isZero();
    assertThat(directory)
        .isDirectoryContaining("glob:**/Example.class")
        .isDirectoryContaining("glob:**/LeaderElection.class")
        .isDirectoryContaining("glob:**/Snippet*.class");
  }

  @Test
  void clientPagesNameEveryOperationAndSetting() throws IOException {
    String page = reference();
    Stream<String> names =
        Stream.concat(
            methods(LeaseFs.class, AdminApi.class),
            methods(LeaseFsConfig.class).filter(name -> name.startsWith("with")));
    assertThat(names.filter(name -> !mentions(page, name))).as("undocumented").isEmpty();
  }

  @Test
  void clientPageNamesEveryErrorCodeThatClientsReceive() throws IOException {
    String page = reference();
    EnumSet<ErrorCode> forChunkservers = EnumSet.of(ErrorCode.OLD_IMAGE, ErrorCode.NAME_IN_USE);
    assertThat(EnumSet.complementOf(forChunkservers))
        .filteredOn(code -> !mentions(page, code.name()))
        .as("undocumented")
        .isEmpty();
  }

  private static String reference() throws IOException {
    return Files.readString(Path.of("../docs/reference/java.md"));
  }

  private static boolean mentions(String page, String name) {
    return Pattern.compile("`(LeaseFs\\.)?" + name + "[`(]").matcher(page).find();
  }

  private static Stream<String> methods(Class<?>... types) {
    return Stream.of(types)
        .flatMap(type -> Stream.of(type.getDeclaredMethods()))
        .filter(method -> Modifier.isPublic(method.getModifiers()))
        .map(Method::getName);
  }

  private static List<String> blocks(String page) {
    return BLOCK.matcher(page).results().map(block -> block.group(1)).toList();
  }

  private static List<Path> files(String parent, String suffix) throws IOException {
    try (Stream<Path> entries = Files.walk(Path.of(parent))) {
      return entries.filter(entry -> entry.toString().endsWith(suffix)).sorted().toList();
    }
  }

  private Path write(String className, String source) throws IOException {
    return Files.writeString(directory.resolve(className + ".java"), source);
  }
}
