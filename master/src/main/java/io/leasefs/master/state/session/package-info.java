/** The logged state of servers, clients and their sessions. */
@NullMarked
package io.leasefs.master.state.session;

import org.jspecify.annotations.NullMarked;
