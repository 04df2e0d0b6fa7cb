package io.leasefs.tools.bench.scale;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.Label;
import java.lang.classfile.MethodModel;
import java.lang.classfile.MethodTransform;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.util.HashSet;
import java.util.Set;

/**
 * Loads a second copy of the project's classes. In those that a master runs, each call and each
 * backward jump tells the {@link StepCounter}.
 */
final class CountingClassLoader extends ClassLoader {
  private static final ClassDesc COUNTER = ClassDesc.of(StepCounter.class.getName());
  private static final MethodTypeDesc STEP =
      MethodTypeDesc.of(ConstantDescs.CD_void, ConstantDescs.CD_int);

  /**
   * This class visits a fixed number of open chunks per second, which is more than the test's
   * clusters have. The loader lowers that number, so that the small cluster reaches it too.
   */
  private static final String BOUNDED_SCAN = "ChunkCloser.";

  private static final int SCAN_BOUND = 1024;

  private final ClassFile classFile =
      ClassFile.of(
          ClassFile.ClassHierarchyResolverOption.of(
              ClassHierarchyResolver.ofResourceParsing(getParent()).cached()));

  CountingClassLoader() {
    super(CountingClassLoader.class.getClassLoader());
  }

  @Override
  protected synchronized Class<?> loadClass(String name, boolean resolve)
      throws ClassNotFoundException {
    if (!name.startsWith("io.leasefs.") || name.equals(StepCounter.class.getName())) {
      return super.loadClass(name, resolve);
    }
    Class<?> loaded = findLoadedClass(name);
    return loaded != null ? loaded : findClass(name);
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    try (InputStream in = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
      if (in == null) {
        throw new ClassNotFoundException(name);
      }
      byte[] bytes = in.readAllBytes();
      if (name.matches("io\\.leasefs\\.(master|common|server)\\..*")) {
        bytes = instrument(name.substring(name.lastIndexOf('.') + 1), bytes);
      }
      return defineClass(name, bytes, 0, bytes.length);
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }

  private byte[] instrument(String className, byte[] bytes) {
    return classFile.transformClass(
        classFile.parse(bytes),
        (builder, element) -> {
          if (element instanceof MethodModel method) {
            String name = className + "." + method.methodName().stringValue();
            builder.transformMethod(
                method,
                MethodTransform.transformingCode(
                    CodeTransform.ofStateful(() -> new CountSteps(name))));
          } else {
            builder.with(element);
          }
        });
  }

  private static final class CountSteps implements CodeTransform {
    private final boolean boundedScan;
    private final int calls;
    private final int iterations;
    private final Set<Label> passed = new HashSet<>();

    CountSteps(String method) {
      boundedScan = method.startsWith(BOUNDED_SCAN);
      calls = StepCounter.register("calls of " + method);
      iterations = StepCounter.register("a loop in " + method);
    }

    @Override
    public void atStart(CodeBuilder code) {
      count(code, calls);
    }

    @Override
    public void accept(CodeBuilder code, CodeElement element) {
      if (boundedScan
          && element instanceof ConstantInstruction constant
          && constant.constantValue().equals(SCAN_BOUND)) {
        code.loadConstant(WorkPerOperationTest.SMALL);
        return;
      }
      if (element instanceof LabelTarget target) {
        passed.add(target.label());
      } else if (element instanceof BranchInstruction branch && passed.contains(branch.target())) {
        count(code, iterations);
      }
      code.with(element);
    }

    private static void count(CodeBuilder code, int counter) {
      code.loadConstant(counter).invokestatic(COUNTER, "step", STEP);
    }
  }
}
