package io.leasefs.tools.torture;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.component.LifeCycle;

/** The gateway's webhook, on a free loopback port. Thread-safe. */
final class WebhookReceiver implements AutoCloseable {
  static final String NAME = "torture";

  /** The keys of the events that it has accepted. */
  final Set<String> keys = ConcurrentHashMap.newKeySet();

  volatile boolean refusing;

  private final Server server =
      new Server(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));

  /** Starts it if need be. */
  synchronized String url() {
    if (!server.isStarted()) {
      server.setHandler(
          new Handler.Abstract() {
            @Override
            public boolean handle(Request request, Response response, Callback callback)
                throws IOException {
              response.setStatus(receive(Content.Source.asString(request)));
              callback.succeeded();
              return true;
            }
          });
      LifeCycle.start(server);
    }
    return server.getURI().toString();
  }

  private int receive(String message) {
    if (refusing) {
      return 503;
    }
    for (JsonElement event :
        JsonParser.parseString(message).getAsJsonObject().getAsJsonArray("Records")) {
      keys.add(
          event
              .getAsJsonObject()
              .getAsJsonObject("s3")
              .getAsJsonObject("object")
              .get("key")
              .getAsString());
    }
    return 200;
  }

  @Override
  public void close() {
    LifeCycle.stop(server);
  }
}
