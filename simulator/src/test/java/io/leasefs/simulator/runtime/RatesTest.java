package io.leasefs.simulator.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ServerAddress;
import io.leasefs.simulator.runtime.SimulatedNetwork.Direction;
import io.leasefs.simulator.runtime.SimulatedNetwork.Line;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Links and disks that carry one megabyte a second. */
class RatesTest {
  private static final long SECOND = 1_000_000_000;
  private static final int MEGABYTE = 1_000_000;
  private static final Rates RATES = new Rates(MEGABYTE, SECOND / 20, MEGABYTE, SECOND);

  private final EventLoop loop = new EventLoop(1, null);
  private final SimulatedNetwork network = new SimulatedNetwork(loop, 0);
  private final SimulatedProcess a = start("a");
  private final SimulatedProcess b = start("b");
  private final SimulatedProcess c = start("c");

  /** The whole second in which each thing happened, in their order. */
  private final Map<String, Integer> seconds = new LinkedHashMap<>();

  @Test
  void connectionsShareEachDirectionOfALink() {
    send(connect(a, c), "from a", MEGABYTE);
    send(connect(b, c), "from b", 2 * MEGABYTE);
    send(connect(c, a), "from c", MEGABYTE);
    pass(10);

    assertThat(seconds).isEqualTo(Map.of("from a", 2, "from b", 3, "from c", 1));
  }

  @Test
  void shareThatASlowReceiverCannotUseGoesToOthers() {
    b.host().setRates(RATES.withLink(MEGABYTE / 4));
    send(connect(a, b), "slow", 2 * MEGABYTE);
    send(connect(a, c), "fast", 3 * MEGABYTE);
    pass(10);

    assertThat(seconds).isEqualTo(Map.of("slow", 8, "fast", 4));
  }

  @Test
  void smallMessageWaitsOnlyForTheDataOfItsOwnConnection() {
    Line busy = connect(a, b);
    send(busy, "data", 3 * MEGABYTE);
    send(busy, "behind", 0);
    send(connect(a, b), "beside", 0);
    pass(10);

    assertThat(seconds)
        .containsExactly(Map.entry("beside", 0), Map.entry("data", 3), Map.entry("behind", 3));
  }

  @Test
  void receiverThatIsNotReadyStopsTheSender() {
    AtomicBoolean receives = new AtomicBoolean();
    Line line = connect(a, b);
    Direction direction = line.toServer();
    direction.deliverWhile(receives::get);
    send(line, "window", SendQueue.WINDOW_BYTES);
    send(line, "more", MEGABYTE);
    direction.onReady(() -> happened("ready"));
    pass(10);
    assertThat(direction.isReady()).isFalse();

    receives.set(true);
    direction.resume();
    pass(10);

    assertThat(seconds).isEqualTo(Map.of("window", 10, "more", 11, "ready", 11));
    assertThat(direction.isReady()).isTrue();
  }

  @Test
  void closedStreamFreesTheLink() {
    Line line = connect(a, b);
    line.toClient().put("part", 5 * MEGABYTE, () -> happened("part"));
    pass(1);
    line.close();
    pass(10);

    assertThat(seconds).isEmpty();
    assertThat(network.links().sentBytes().get("part")).isBetween(1_000_000L, 1_100_000L);
  }

  @Test
  void diskTaskWaitsForTheBytesAndFsyncsBeforeIt() {
    DiskQueue disk = a.diskQueue();
    disk.run(() -> disk.transferred(2 * MEGABYTE));
    disk.run(disk::forced);
    disk.run(() -> happened("third"));
    pass(10);

    assertThat(seconds).isEqualTo(Map.of("third", 3));
  }

  @Test
  void progressShowsWithinOneMessageAndOneDiskTask() {
    connect(a, b).toClient().put("part", 5 * MEGABYTE, () -> {});
    a.diskQueue().run(() -> a.diskQueue().transferred(5 * MEGABYTE));
    assertThat(a.diskQueue().completedRequests()).isZero();
    pass(1);

    assertThat(network.receivedBytes(a.host(), new ServerAddress("b", 1))).isEqualTo(MEGABYTE);
    assertThat(a.diskQueue().completedRequests()).isPositive();
  }

  private SimulatedProcess start(String name) {
    Host host = new Host(name, Host.Role.CHUNKSERVER, loop, 0, 0);
    host.setRates(RATES);
    network.add(host);
    SimulatedProcess process = host.begin();
    process.offer(name);
    return process;
  }

  private Line connect(SimulatedProcess from, SimulatedProcess to) {
    return network
        .open(
            from,
            new ServerAddress(to.host().name(), 1),
            String.class,
            "stream",
            this::happened,
            _ -> service -> new SimulatedNetwork.Accepted<>(service, () -> {}))
        .line();
  }

  private void send(Line line, String name, int bytes) {
    line.toServer().put(name, bytes, () -> happened(name));
  }

  private void happened(String what) {
    seconds.put(what, (int) (loop.sinceTheBeginning() / SECOND));
  }

  private void pass(int count) {
    long limit = loop.now() + count * SECOND;
    while (loop.step(limit)) {
      assertThat(loop.violation()).isNull();
    }
  }
}
