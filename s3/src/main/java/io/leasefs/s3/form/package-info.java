/** Parses HTML upload forms and checks them against their policies. */
@NullMarked
package io.leasefs.s3.form;

import org.jspecify.annotations.NullMarked;
