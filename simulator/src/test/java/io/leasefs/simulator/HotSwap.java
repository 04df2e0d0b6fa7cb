package io.leasefs.simulator;

import com.google.common.io.Resources;
import java.io.File;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFileVersion;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.MethodModel;
import java.lang.instrument.ClassDefinition;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import net.bytebuddy.agent.ByteBuddyAgent;

/**
 * Replaces the methods of loaded classes during one task, for all threads of this JVM. Other
 * classes keep their compiled code. Static initializers cannot run again.
 */
final class HotSwap {
  private static final String SUFFIX = ".class";

  private HotSwap() {}

  /** Returns the task's result, or empty if the directory's classes cannot be swapped in. */
  static <T> Optional<T> run(ClassLoader loader, Path classes, Supplier<Optional<T>> task)
      throws IOException, ClassNotFoundException, UnmodifiableClassException {
    Instrumentation jvm = ByteBuddyAgent.install();
    List<ClassDefinition> originals = new ArrayList<>();
    List<ClassDefinition> replacements = new ArrayList<>();
    try (Stream<Path> files = Files.walk(classes)) {
      for (Path file : files.filter(path -> path.toString().endsWith(SUFFIX)).toList()) {
        String resource = classes.relativize(file).toString().replace(File.separatorChar, '/');
        // This also initializes the class, which must happen with its original code.
        Class<?> type = Class.forName(resource.replace(SUFFIX, "").replace('/', '.'), true, loader);
        byte[] original = Resources.toByteArray(type.getResource("/" + resource));
        byte[] replacement = Files.readAllBytes(file);
        if (Arrays.equals(normalized(original), normalized(replacement))) {
          continue;
        }
        // The JVM may refuse to restore a record. A synthetic class holds the tables of switches.
        if (type.isRecord() || type.isSynthetic() || changesInitializer(original, replacement)) {
          return Optional.empty();
        }
        originals.add(new ClassDefinition(type, original));
        replacements.add(new ClassDefinition(type, replacement));
      }
      jvm.redefineClasses(replacements.toArray(ClassDefinition[]::new));
    } catch (ClassNotFoundException | UnsupportedOperationException otherMembers) {
      return Optional.empty();
    }
    try {
      return task.get();
    } finally {
      jvm.redefineClasses(originals.toArray(ClassDefinition[]::new));
    }
  }

  private static boolean changesInitializer(byte[] original, byte[] replacement) {
    return !Arrays.equals(initializer(original), initializer(replacement));
  }

  private static byte[] initializer(byte[] bytes) {
    ClassFile format = ClassFile.of();
    return normalized(
        format.transformClass(
            format.parse(bytes),
            ClassTransform.dropping(element ->
                !(element instanceof MethodModel method
                    && method.methodName().equalsString("<clinit>")))));
  }

  /** Removes the version and the debug information of a class file. */
  private static byte[] normalized(byte[] bytes) {
    ClassFile format =
        ClassFile.of(
            ClassFile.DebugElementsOption.DROP_DEBUG,
            ClassFile.LineNumbersOption.DROP_LINE_NUMBERS,
            ClassFile.StackMapsOption.DROP_STACK_MAPS,
            ClassFile.ConstantPoolSharingOption.NEW_POOL);
    return format.transformClass(
        format.parse(bytes),
        ClassTransform.dropping(ClassFileVersion.class::isInstance)
            .andThen(ClassTransform.transformingMethodBodies(CodeTransform.ACCEPT_ALL)));
  }
}
