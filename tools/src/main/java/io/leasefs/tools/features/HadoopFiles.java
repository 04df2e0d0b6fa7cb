package io.leasefs.tools.features;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.base.Splitter;
import com.google.common.collect.Lists;
import com.google.common.io.MoreFiles;
import io.leasefs.common.model.ServerAddress;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.InvocationTargetException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** The Hadoop connector, called by reflection because the distribution does not contain Hadoop. */
final class HadoopFiles implements Closeable {
  private static final String PACKAGE = "org.apache.hadoop.";

  private final URLClassLoader loader;
  private final Closeable files;

  /** Takes the connector from the distribution, unless the class path has one. */
  HadoopFiles(String classPath, ServerAddress master) throws IOException {
    List<URL> urls = new ArrayList<>();
    for (String entry : Splitter.on(File.pathSeparator).omitEmptyStrings().split(classPath)) {
      urls.add(Path.of(entry).toUri().toURL());
    }
    String home = System.getProperty("leasefs.home");
    for (Path jar : home == null ? List.<Path>of() : MoreFiles.listFiles(Path.of(home, "hadoop"))) {
      urls.add(jar.toUri().toURL());
    }
    loader = new URLClassLoader(urls.toArray(URL[]::new), HadoopFiles.class.getClassLoader());
    // Hadoop finds its default settings through the thread's class loader.
    ClassLoader previous = Thread.currentThread().getContextClassLoader();
    Thread.currentThread().setContextClassLoader(loader);
    try {
      Class<?> connector = loader.loadClass("io.leasefs.hadoop.LeaseFileSystem");
      files = (Closeable) connector.getConstructor().newInstance();
      URI uri = URI.create("leasefs://" + master + "/");
      invoke(files, "fs.FileSystem", "initialize", uri, create("conf.Configuration"));
    } catch (ReflectiveOperationException | LinkageError e) {
      throw invalid("--hadoop: " + e, "pass the output of 'hadoop classpath --glob'");
    } finally {
      Thread.currentThread().setContextClassLoader(previous);
    }
  }

  /** Calls a method of {@code FileSystem} whose first argument is a path. */
  Object call(String method, String path, Object... more) throws IOException {
    Object[] arguments = Lists.asList(create("fs.Path", path), more).toArray();
    return invoke(files, "fs.FileSystem", method, arguments);
  }

  /** Returns the paths that a recursive {@code listFiles} finds. */
  List<String> listFiles(String directory) throws IOException {
    List<String> paths = new ArrayList<>();
    Object entries = call("listFiles", directory, true);
    while ((boolean) invoke(entries, "fs.RemoteIterator", "hasNext")) {
      Object status = invoke(entries, "fs.RemoteIterator", "next");
      paths.add(invoke(status, "fs.FileStatus", "getPath").toString());
    }
    return paths;
  }

  /** Calls a constructor. The names of types begin after {@code org.apache.hadoop.}. */
  Object create(String type, Object... arguments) throws IOException {
    try {
      return loader
          .loadClass(PACKAGE + type)
          .getConstructor(types(arguments))
          .newInstance(arguments);
    } catch (ReflectiveOperationException e) {
      throw failure(e);
    }
  }

  /** Returns true if the method has no result. */
  Object invoke(Object target, String type, String name, Object... arguments) throws IOException {
    try {
      var method = loader.loadClass(PACKAGE + type).getMethod(name, types(arguments));
      return Objects.requireNonNullElse(method.invoke(target, arguments), true);
    } catch (ReflectiveOperationException e) {
      throw failure(e);
    }
  }

  private static Class<?>[] types(Object[] arguments) {
    List<Class<?>> boxed = Stream.of(arguments).<Class<?>>map(Object::getClass).toList();
    return MethodType.methodType(void.class, boxed).unwrap().parameterArray();
  }

  private static IOException failure(ReflectiveOperationException e) {
    return new IOException(e instanceof InvocationTargetException ? e.getCause() : e);
  }

  /** The class loader stays open, because Hadoop's shutdown hook needs it. */
  @Override
  public void close() throws IOException {
    files.close();
  }
}
