import java.lang.classfile.AttributedElement;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.constantpool.ClassEntry;

// Prints the types of the Java API: the public types of a few packages, and every type that their
// signatures reach. What is marked @Internal does not count.
//
//   java ApiTypes.java CLASSES [TYPE...]    TYPE: the simple name of a type to leave out

static final List<String> PACKAGES = List.of("client", "client/nio", "testkit", "hadoop");
static final Pattern OWN_TYPE = Pattern.compile("io/leasefs/[\\w/$]+");
static final int VISIBLE = ClassFile.ACC_PUBLIC | ClassFile.ACC_PROTECTED;

Path classes;

void main(String[] arguments) throws IOException {
  classes = Path.of(arguments[0]);
  List<String> leftOut = List.of(arguments).subList(1, arguments.length);
  Set<String> api = new TreeSet<>();
  Deque<String> unread = new ArrayDeque<>(publicTypes());
  while (!unread.isEmpty()) {
    String name = unread.pop();
    if (api.contains(name) || leftOut.contains(name.substring(name.lastIndexOf('/') + 1))) {
      continue;
    }
    ClassModel type = read(name);
    if (!isInternal(type)) {
      api.add(name);
      OWN_TYPE.matcher(signatures(type)).results().forEach(found -> unread.add(found.group()));
    }
  }
  api.forEach(name -> IO.println(name.replace('/', '.')));
}

List<String> publicTypes() throws IOException {
  List<String> names = new ArrayList<>();
  for (String directory : PACKAGES) {
    try (var files = Files.newDirectoryStream(classes.resolve("io/leasefs", directory), "*.class")) {
      for (Path file : files) {
        String name = classes.relativize(file).toString().replace(".class", "");
        if (canBeNamed(name)) {
          names.add(name);
        }
      }
    }
  }
  return names;
}

boolean canBeNamed(String name) throws IOException {
  int nested = name.lastIndexOf('$');
  return read(name).flags().has(AccessFlag.PUBLIC)
      && (nested < 0 || canBeNamed(name.substring(0, nested)));
}

/** The supertypes, permitted subtypes and visible members, as the class file writes them. */
String signatures(ClassModel type) {
  List<ClassEntry> related = new ArrayList<>(type.interfaces());
  type.superclass().ifPresent(related::add);
  type.findAttribute(Attributes.permittedSubclasses())
      .ifPresent(permitted -> related.addAll(permitted.permittedSubclasses()));
  StringJoiner text = new StringJoiner(" ").add(genericSignature(type));
  related.forEach(entry -> text.add(entry.asInternalName()));
  for (var field : type.fields()) {
    if ((field.flags().flagsMask() & VISIBLE) != 0) {
      text.add(field.fieldType()).add(genericSignature(field));
    }
  }
  for (var method : type.methods()) {
    if ((method.flags().flagsMask() & VISIBLE) != 0 && !isInternal(method)) {
      text.add(method.methodType()).add(genericSignature(method));
    }
  }
  return text.toString();
}

String genericSignature(AttributedElement element) {
  return element.findAttribute(Attributes.signature()).map(it -> it.signature().toString()).orElse("");
}

boolean isInternal(AttributedElement element) {
  return element.findAttribute(Attributes.runtimeInvisibleAnnotations()).stream()
      .flatMap(attribute -> attribute.annotations().stream())
      .anyMatch(annotation -> annotation.className().toString().endsWith("/api/Internal;"));
}

ClassModel read(String name) throws IOException {
  return ClassFile.of().parse(classes.resolve(name + ".class"));
}
