package io.leasefs.console;

import io.leasefs.server.admin.AdminAnswer;
import io.leasefs.server.admin.AdminPage;
import io.leasefs.server.admin.AdminRequest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Serves the files of the resource directory {@code web}. */
final class StaticFiles implements AdminPage {
  private static final Pattern NAME = Pattern.compile("/[a-z-]+\\.(html|css|js|svg)");

  /** The version must match pom.xml and package.json. */
  private static final String PREACT =
      "/META-INF/resources/webjars/preact/10.26.4/dist/preact.module.js";

  private static String resource(String path) {
    return path.equals("/preact.js") ? PREACT : "web" + path;
  }

  @Override
  public AdminAnswer answer(AdminRequest request) throws IOException {
    Matcher name = NAME.matcher(request.path().equals("/") ? "/index.html" : request.path());
    try (InputStream in =
        name.matches() ? StaticFiles.class.getResourceAsStream(resource(name.group())) : null) {
      if (in == null) {
        return AdminAnswer.text(404, "no such page: try /, /health or /metrics\n");
      }
      String type =
          switch (name.group(1)) {
            case "js" -> "text/javascript";
            case "svg" -> "image/svg+xml";
            default -> "text/" + name.group(1);
          };
      return new AdminAnswer(
          200, type + "; charset=utf-8", new String(in.readAllBytes(), StandardCharsets.UTF_8));
    }
  }
}
