/** Examines a running cluster and judges what it finds. */
@NullMarked
package io.leasefs.cli.doctor;

import org.jspecify.annotations.NullMarked;
