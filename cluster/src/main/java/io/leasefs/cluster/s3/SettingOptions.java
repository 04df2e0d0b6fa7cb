package io.leasefs.cluster.s3;

import io.leasefs.server.config.ConfigKey;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Spec;

/** Options of a command that stand for settings, and are passed on to the reader of those. */
final class SettingOptions {
  private final List<OptionSpec> options = new ArrayList<>();

  SettingOptions value(ConfigKey<?> key, String label, String description) {
    return add(OptionSpec.builder(key.flag()).type(String.class).paramLabel(label), description);
  }

  SettingOptions onOff(ConfigKey<Boolean> key, String description) {
    return add(OptionSpec.builder(key.flag()).type(Boolean.class), description);
  }

  private SettingOptions add(OptionSpec.Builder option, String description) {
    options.add(option.description(description).build());
    return this;
  }

  @Spec
  void declare(CommandSpec spec) {
    options.forEach(spec::addOption);
  }

  /** The options that were given, each as FLAG=VALUE. */
  List<String> flags() {
    return options.stream()
        .filter(option -> option.getValue() != null)
        .map(option -> option.longestName() + "=" + option.getValue())
        .toList();
  }
}
