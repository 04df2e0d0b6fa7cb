package io.leasefs.master.log;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.leasefs.master.state.MetadataState;
import io.leasefs.master.state.upgrade.OldTagCodec;
import io.leasefs.proto.v1.OperationProto;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Pins the bytes of logged operations. A round trip cannot notice a change that is made to both the
 * encoder and the decoder, such as a renumbered field, but stored logs would no longer replay.
 */
class OperationBytesTest {
  private static final Path PINS = Path.of("src/test/resources/operation-bytes.tsv");
  private static final String HOW_TO_ADD =
      "generate them in RandomOperations, then run OperationBytesTest with -Dpins.update=true";

  /** An encoded operation and the values that it must decode to. */
  private record Pin(String type, String hex, List<String> values) {
    static Pin parse(String line) {
      List<String> columns = List.of(line.split("\t", -1));
      return new Pin(columns.get(0), columns.get(1), columns.subList(2, columns.size()));
    }

    static Pin of(Operation operation) throws ReflectiveOperationException {
      List<String> values = new ArrayList<>();
      flatten("", operation, values);
      String hex = HexFormat.of().formatHex(OperationCodec.encode(operation));
      return new Pin(operation.getClass().getSimpleName(), hex, values);
    }

    byte[] bytes() {
      return HexFormat.of().parseHex(hex);
    }

    String line() {
      List<String> columns = new ArrayList<>(List.of(type, hex));
      columns.addAll(values);
      return String.join("\t", columns);
    }
  }

  @Test
  void pinnedBytesDecodeToTheSameValuesAndEncodeToTheSameBytesUnderTheirCurrentTag()
      throws Exception {
    for (Pin pinned : pins()) {
      Pin now = Pin.of(OperationCodec.decode(pinned.bytes()));
      assertThat(now.type()).isEqualTo(pinned.type());
      OperationProto current = OldTagCodec.toCurrent(OperationProto.parseFrom(pinned.bytes()));
      assertThat(now.hex())
          .as(pinned.type())
          .isEqualTo(HexFormat.of().formatHex(current.toByteArray()));
      // A record may gain components without invalidating its pins.
      assertThat(pinned.values()).as(pinned.type()).isSubsetOf(now.values());
    }
  }

  @Test
  void everyOperationAndEveryGeneratedFieldIsPinned() throws Exception {
    Set<String> pinned = new TreeSet<>();
    for (Pin pin : pins()) {
      pinned.addAll(fields(pin.bytes()));
    }
    Map<Set<String>, Operation> examples = examplesByFields();
    if (Boolean.getBoolean("pins.update")) {
      addPins(examples, pinned);
    }
    Set<String> unpinned = new TreeSet<>();
    OperationProto.getDescriptor().getFields().forEach(field -> unpinned.add(field.getFullName()));
    examples.keySet().forEach(unpinned::addAll);
    unpinned.removeAll(pinned);
    assertThat(unpinned).as("fields without pinned bytes; " + HOW_TO_ADD).isEmpty();
  }

  private static List<Pin> pins() throws IOException {
    return Files.readAllLines(PINS).stream()
        .filter(line -> !line.startsWith("#"))
        .map(Pin::parse)
        .toList();
  }

  /** Appends examples that set unpinned fields, fullest first. Existing lines never change. */
  private static void addPins(Map<Set<String>, Operation> examples, Set<String> pinned)
      throws IOException, ReflectiveOperationException {
    List<Set<String>> candidates = new ArrayList<>(examples.keySet());
    candidates.sort(
        Comparator.<Set<String>>comparingInt(Set::size).reversed().thenComparing(Set::toString));
    List<String> lines = new ArrayList<>();
    for (Set<String> fields : candidates) {
      if (pinned.addAll(fields)) {
        lines.add(Pin.of(examples.get(fields)).line());
      }
    }
    Files.write(PINS, new TreeSet<>(lines), APPEND);
  }

  /** The shortest random operation for each combination of fields that occurs. */
  private static Map<Set<String>, Operation> examplesByFields() throws IOException {
    Map<Set<String>, Operation> examples = new HashMap<>();
    for (int seed = 100; seed < 106; seed++) {
      MetadataState state = new MetadataState();
      RandomOperations random = new RandomOperations(new Random(seed), state);
      for (int step = 1; step <= 1500; step++) {
        Operation operation = random.next();
        byte[] bytes = OperationCodec.encode(operation);
        examples.merge(
            fields(bytes),
            operation,
            (old, next) -> bytes.length < OperationCodec.encode(old).length ? next : old);
        state.apply(state.nextOrdinal(step), 3, operation);
      }
    }
    return examples;
  }

  /** The full names of the protobuf fields and enum values that the bytes set. */
  private static Set<String> fields(byte[] bytes) throws IOException {
    Set<String> names = new TreeSet<>();
    collectFields(OperationProto.parseFrom(bytes), names);
    return names;
  }

  private static void collectFields(Message message, Set<String> names) {
    message
        .getAllFields()
        .forEach((field, value) -> {
          names.add(field.getFullName());
          for (Object element : field.isRepeated() ? (List<?>) value : List.of(value)) {
            if (element instanceof Message nested) {
              collectFields(nested, names);
            } else if (field.getType() == FieldDescriptor.Type.ENUM) {
              names.add(field.getEnumType().getFullName() + "." + element);
            }
          }
        });
  }

  /** Adds {@code name=value} for each value inside records, lists, maps and optionals. */
  private static void flatten(String name, Object value, List<String> into)
      throws ReflectiveOperationException {
    switch (value) {
      case Record _ -> {
        for (RecordComponent component : value.getClass().getRecordComponents()) {
          String inner = (name.isEmpty() ? "" : name + ".") + component.getName();
          var accessor = component.getAccessor();
          accessor.setAccessible(true);
          flatten(inner, accessor.invoke(value), into);
        }
      }
      case Optional<?> optional when optional.isPresent() -> flatten(name, optional.get(), into);
      case List<?> list when !list.isEmpty() -> {
        for (int i = 0; i < list.size(); i++) {
          flatten(name + "[" + i + "]", list.get(i), into);
        }
      }
      case Map<?, ?> map when !map.isEmpty() -> {
        for (var entry : map.entrySet()) {
          flatten(name + "[" + entry.getKey() + "]", entry.getValue(), into);
        }
      }
      case byte[] bytes -> into.add(name + "=" + HexFormat.of().formatHex(bytes));
      default -> into.add(name + "=" + value);
    }
  }
}
