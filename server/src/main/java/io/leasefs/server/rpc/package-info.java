/** What every gRPC listener of a server offers: health, reflection and metrics. */
@NullMarked
package io.leasefs.server.rpc;

import org.jspecify.annotations.NullMarked;
