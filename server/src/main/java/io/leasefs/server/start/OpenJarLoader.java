package io.leasefs.server.start;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;

/**
 * Makes {@link java.util.ServiceLoader} read from the jars that are already open. By itself, it
 * turns off the JDK's cache of jar connections, and so fails once a jar has been removed.
 */
final class OpenJarLoader extends ClassLoader {
  private static final String SERVICES = "META-INF/services/";

  static {
    registerAsParallelCapable();
  }

  OpenJarLoader(ClassLoader parent) {
    super(parent);
  }

  @Override
  public Enumeration<URL> getResources(String name) throws IOException {
    if (!name.startsWith(SERVICES)) {
      return super.getResources(name);
    }
    List<URL> found = new ArrayList<>();
    for (URL resource : Collections.list(super.getResources(name))) {
      found.add(URL.of(URI.create("open-jar:" + found.size()), new CachedResource(resource)));
    }
    return Collections.enumeration(found);
  }

  private static final class CachedResource extends URLStreamHandler {
    private final URL resource;

    CachedResource(URL resource) {
      this.resource = resource;
    }

    @Override
    protected URLConnection openConnection(URL address) {
      return new URLConnection(address) {
        @Override
        public void connect() {}

        @Override
        public InputStream getInputStream() throws IOException {
          return resource.openStream();
        }
      };
    }
  }
}
