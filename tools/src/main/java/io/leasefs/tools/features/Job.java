package io.leasefs.tools.features;

import io.leasefs.tools.features.Input.Shape;
import java.io.IOException;
import java.util.EnumMap;
import java.util.Map;

/**
 * A task, and how each interface that can do it does it. Its methods return changed copies.
 *
 * @param setup runs before the clock starts
 * @param done holds after the work, and not before it
 */
record Job(String name, Shape shape, Work setup, Check done, Map<Interface, Work> work) {
  interface Work {
    void run(Run run) throws IOException, InterruptedException;
  }

  interface Check {
    boolean test(Run run) throws IOException, InterruptedException;
  }

  Job(String name, Shape shape, Work setup, Check done) {
    this(name, shape, setup, done, Map.of());
  }

  Job by(Work way, Interface... interfaces) {
    Map<Interface, Work> all = new EnumMap<>(Interface.class);
    all.putAll(work);
    for (Interface each : interfaces) {
      all.put(each, way);
    }
    return new Job(name, shape, setup, done, all);
  }

  /** Adds work that uses {@link Run#path}. */
  Job path(Work way) {
    return by(way, Interface.DISK, Interface.MOUNT, Interface.NIO);
  }

  /** Adds a line for {@link Run#shell} that works on the local disk and on the mount. */
  Job shell(String line) {
    return by(run -> run.shell(line), Interface.DISK, Interface.MOUNT);
  }

  Job cli(String line) {
    return by(run -> run.shell(line), Interface.CLI);
  }

  Job java(Work way) {
    return by(way, Interface.JAVA);
  }

  Job hadoop(Work way) {
    return by(way, Interface.HADOOP);
  }

  Job s3(Work way) {
    return by(way, Interface.S3);
  }

  /** The same job with another input. */
  Job variant(String suffix, Shape other) {
    return new Job(name + "-" + suffix, other, setup, done, work);
  }

  /** The same job after a further step of setup, which the local disk leaves out. */
  Job variant(String suffix, Work setting) {
    Work both =
        run -> {
          setup.run(run);
          if (run.via != Interface.DISK) {
            setting.run(run);
          }
        };
    return new Job(name + "-" + suffix, shape, both, done, work);
  }
}
