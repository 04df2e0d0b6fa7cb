package io.leasefs.server.start;

import io.leasefs.server.rpc.GrpcProviders;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.SymbolLookup;
import java.net.JarURLConnection;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;

/**
 * Opens the files of the installation that a service would otherwise open at their first use. By
 * then, a package upgrade may have removed them, or replaced them with another version.
 */
public final class InstalledFiles {
  private static final List<String> RUNTIME_LIBRARIES =
      List.of("net", "nio", "zip", "extnet", "management", "management_ext", "syslookup", "verify");

  private InstalledFiles() {}

  /** The files stay open until the process ends. Call it before starting other threads. */
  public static void holdOpen() {
    try {
      holdJars(ClassLoader.getSystemClassLoader());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    holdRuntimeLibraries();
    Thread.currentThread()
        .setContextClassLoader(new OpenJarLoader(ClassLoader.getSystemClassLoader()));
    GrpcProviders.load();
  }

  /**
   * The search makes the loader open every jar for its classes. Resources, which include Netty's
   * native libraries, are read through the JDK's separate cache of jar connections.
   */
  static void holdJars(ClassLoader loader) throws IOException {
    for (URL manifest : Collections.list(loader.getResources("META-INF/MANIFEST.MF"))) {
      if (manifest.openConnection() instanceof JarURLConnection jar) {
        jar.connect();
      }
    }
  }

  /** When the JDK later loads the same path, the dynamic linker returns this copy. */
  @SuppressWarnings("restricted")
  private static void holdRuntimeLibraries() {
    for (String name : RUNTIME_LIBRARIES) {
      Path library = Path.of(System.getProperty("java.home"), "lib", "lib" + name + ".so");
      if (Files.exists(library)) {
        var _ = SymbolLookup.libraryLookup(library, Arena.global());
      }
    }
  }
}
