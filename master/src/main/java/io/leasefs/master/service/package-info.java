/** The client and admin APIs of the master. */
@NullMarked
package io.leasefs.master.service;

import org.jspecify.annotations.NullMarked;
