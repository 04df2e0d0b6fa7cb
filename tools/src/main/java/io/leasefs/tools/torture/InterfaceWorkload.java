package io.leasefs.tools.torture;

import io.leasefs.client.LeaseFs;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Changes the same few files through the mounts, NIO, S3 and the client, and reads them back
 * through all of these after every step.
 */
record InterfaceWorkload(List<Step> steps, List<FileView> views) implements Workload {
  /** One workload would need minutes for a round of all steps. */
  private static final int WORKLOADS = 5;

  /** Deals the steps out in turn, so that each workload uses every interface. */
  static Map<String, Workload> all(Frontends frontends, LeaseFs admin) {
    List<FileInterface> mounts = frontends.mountInterfaces();
    FileInterface nio = frontends.nioInterface();
    S3Interface s3 = frontends.s3Interface();
    List<Step> steps = new ArrayList<>(new S3Steps(s3).steps());
    for (int i = 0; i < mounts.size(); i++) {
      FileSteps ofMount = new FileSteps(mounts.get(i), mounts.get((i + 1) % mounts.size()));
      steps.addAll(ofMount.steps());
      steps.addAll(ofMount.mountSteps());
      QuotaBurst burst = new QuotaBurst(mounts.get(i).withoutSyncs(), admin);
      steps.add(new Step(mounts.get(i).name() + "-quota", burst::run));
    }
    steps.addAll(new FileSteps(nio, mounts.isEmpty() ? nio : mounts.getFirst()).steps());
    List<FileView> views = new ArrayList<>(mounts);
    views.addAll(List.of(nio, s3));
    Map<String, Workload> workloads = new LinkedHashMap<>();
    for (int first = 0; first < WORKLOADS; first++) {
      List<Step> share = new ArrayList<>();
      for (int i = first; i < steps.size(); i += WORKLOADS) {
        share.add(steps.get(i));
      }
      workloads.put("interfaces-" + (first + 1), new InterfaceWorkload(share, views));
    }
    return workloads;
  }

  @Override
  public String user(String name) {
    return Frontends.USER;
  }
}
