/** The set-up of Jetty that the admin port and the S3 gateway share. */
@NullMarked
package io.leasefs.server.http;

import org.jspecify.annotations.NullMarked;
