package io.leasefs.tools.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class CompilerTimeTest {
  @TempDir Path proc;

  private Path thread(int pid, int id, String name, int userTicks) throws IOException {
    Path directory = Files.createDirectories(proc.resolve(pid + "/task/" + id));
    Files.writeString(proc.resolve(pid + "/comm"), "java\n");
    return Files.writeString(
        directory.resolve("stat"),
        "%d (%s) S 1 2 3 0 -1 64 9 0 0 0 %d 1 7 7 20".formatted(id, name, userTicks));
  }

  @Test
  void onlyCompilersCountAlsoAfterTheyHaveEnded() throws IOException {
    thread(1, 1, "java", 500);
    Path ending = thread(1, 2, "C2 CompilerThre", 29);
    thread(10, 11, "C1 CompilerThre", 4);
    CompilerTime time = new CompilerTime(proc);
    assertThat(time.ofMachine()).hasMillis(350);

    Files.delete(ending);
    assertThat(time.ofProcess(1)).hasMillis(300);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void thisProcessHasCompiledSomething() {
    assertThat(CompilerTime.LOCAL.ofProcess(ProcessHandle.current().pid())).isPositive();
  }
}
