package io.leasefs.client.delegation;

import io.leasefs.common.model.FilePath;

/**
 * What a delayed change concerns, for the report of its loss.
 *
 * @param delegation the root of the delegated tree
 * @param name of the changed file or directory
 */
record Subject(FilePath delegation, String name) {
  static Subject of(Node node) {
    return new Subject(node.root().path(), node.name);
  }

  @Override
  public String toString() {
    return "'" + name + "' within " + delegation;
  }
}
