package io.leasefs.tools.features;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A local tree that was drawn from a seed. Its paths are relative to {@code root}, and begin with a
 * slash. No two files have the same name.
 *
 * @param directories each after its parent; the first is the root itself, whose path is empty
 */
record Input(Path root, List<String> directories, List<String> files) {
  /** The number of files, as a share of {@code --files}, and the range of their sizes. */
  enum Shape {
    TREE(1, 100, 8 << 10),
    FLAT(1, 100, 8 << 10),
    FEW(0.1, 100, 8 << 10),
    MANY(10, 0, 0),
    MANY_FLAT(10, 0, 0),
    BELOW_256K(0.1, 240 << 10, 256 << 10),
    ABOVE_256K(0.1, 257 << 10, 273 << 10),
    AROUND_1M(0.1, 768 << 10, 1280 << 10),
    ONE_LARGE(0, 0, 0);

    private final double share;
    private final int minBytes;
    private final int maxBytes;

    Shape(double share, int minBytes, int maxBytes) {
      this.share = share;
      this.minBytes = minBytes;
      this.maxBytes = maxBytes;
    }
  }

  /** Writes a tree that has exactly {@code scale} times the bytes of the one with scale 1. */
  static Input draw(Path root, Shape shape, int scale, Plan plan) throws IOException {
    SplittableRandom random = new SplittableRandom(plan.seed() + shape.name().hashCode());
    boolean single = shape == Shape.ONE_LARGE;
    int count = (int) Math.max(1, Math.round(shape.share * plan.files()));
    int[] sizes = random.ints(count, shape.minBytes, shape.maxBytes + 1).toArray();
    boolean flat = single || shape == Shape.FLAT || shape == Shape.MANY_FLAT;
    int width = flat ? 1 : Math.ceilDiv(count, random.nextInt(5, 100)) * scale;

    List<String> directories = new ArrayList<>(List.of(""));
    Files.createDirectories(root);
    for (int i = 1; i < width; i++) {
      directories.add(directories.get(random.nextInt(i)) + "/d" + i);
      Files.createDirectory(Path.of(root + directories.getLast()));
    }
    List<String> files = new ArrayList<>();
    for (int i = 0; i < (single ? 1 : count * scale); i++) {
      byte[] content = new byte[single ? plan.bytes() * scale : sizes[i % count]];
      random.nextBytes(content);
      files.add(directories.get(i % width) + "/f" + i);
      Files.write(Path.of(root + files.getLast()), content);
    }
    return new Input(root, directories, files);
  }
}
